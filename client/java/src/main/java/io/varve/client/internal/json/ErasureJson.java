package io.varve.client.internal.json;

import com.fasterxml.jackson.core.JsonGenerator;
import io.varve.client.Erasures;
import java.io.IOException;
import java.util.Locale;
import java.util.Map;

/** The JSON form of erasure results, shared by the command line and the gateway. */
public final class ErasureJson {
  private ErasureJson() {}

  /** Writes a report's fields into the current object. */
  public static void writeFields(JsonGenerator out, Erasures.Report report, boolean dryRun)
      throws IOException {
    out.writeStringField("outcome", dryRun ? "would-erase" : "erased");
    out.writeNumberField("events", report.events());
    out.writeNumberField("unprovable", report.unprovable());
    out.writeNumberField("sources", report.sources());
    Json.writeTexts(out, "examples", report.examples());
    if (report.expired() != Erasures.Expired.NONE) {
      out.writeStringField(
          "expired", report.expired().name().toLowerCase(Locale.ROOT).replace('_', '-'));
    }
    if (report.unindexable() > 0) {
      out.writeNumberField("unindexable", report.unindexable());
    }
    if (!report.blockedGroups().isEmpty()) {
      Json.writeTexts(out, "blockedGroups", report.blockedGroups());
    }
    if (!report.relatedLogs().isEmpty()) {
      Json.writeTexts(out, "relatedLogs", report.relatedLogs());
    }
  }

  /** Writes the fields of a field erasure's report into the current object. */
  public static void writeFields(JsonGenerator out, Erasures.FieldReport report, boolean dryRun)
      throws IOException {
    writeFields(out, report.summary(), dryRun);
    out.writeObjectFieldStart("matches");
    writeCounts(out, "data", report.dataMatches());
    writeCounts(out, "metadata", report.metadataMatches());
    writeCounts(out, "tagNames", report.tagMatches());
    out.writeEndObject();
    if (report.timerRecords() > 0) {
      out.writeNumberField("timerRecords", report.timerRecords());
    }
  }

  private static void writeCounts(JsonGenerator out, String name, Map<String, Long> counts)
      throws IOException {
    out.writeObjectFieldStart(name);
    for (Map.Entry<String, Long> count : counts.entrySet()) {
      out.writeNumberField(count.getKey(), count.getValue());
    }
    out.writeEndObject();
  }

  /** Writes a status's fields into the current object. */
  public static void writeFields(JsonGenerator out, Erasures.Status status) throws IOException {
    out.writeBooleanField("gone", status.gone());
    if (status.newest().isPresent()) {
      out.writeStringField("newest", Json.time(status.newest().get()));
    }
    out.writeArrayFieldStart("pending");
    for (Erasures.Pending member : status.pending()) {
      out.writeStartObject();
      out.writeStringField("id", member.id());
      out.writeBooleanField("reachable", member.reachable());
      out.writeStringField("state", member.state());
      out.writeEndObject();
    }
    out.writeEndArray();
    Json.writeTexts(out, "removedMembers", status.removedMembers());
    out.writeBooleanField("backedUp", status.backedUp());
    if (status.mayMatchExpired()) {
      out.writeBooleanField("mayMatchExpired", true);
    }
    if (!status.copies().isEmpty()) {
      Json.writeTexts(out, "copies", status.copies());
    }
    if (!status.formerClusters().isEmpty()) {
      out.writeArrayFieldStart("formerClusters");
      for (Erasures.FormerCluster former : status.formerClusters()) {
        out.writeStartObject();
        out.writeStringField("log", former.log());
        out.writeStringField("clusterId", former.clusterId());
        out.writeBooleanField("hasCopy", former.hasCopy());
        out.writeEndObject();
      }
      out.writeEndArray();
    }
  }
}
