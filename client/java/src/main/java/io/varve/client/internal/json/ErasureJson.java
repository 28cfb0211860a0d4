package io.varve.client.internal.json;

import io.varve.client.Erasures;
import java.util.Locale;
import java.util.Map;
import tools.jackson.core.JsonGenerator;

/** The JSON form of erasure results, shared by the command line and the gateway. */
public final class ErasureJson {
  private ErasureJson() {}

  /** Writes a report's fields into the current object. */
  public static void writeFields(JsonGenerator out, Erasures.Report report, boolean dryRun) {
    out.writeStringProperty("outcome", dryRun ? "would-erase" : "erased");
    out.writeNumberProperty("events", report.events());
    out.writeNumberProperty("unprovable", report.unprovable());
    out.writeNumberProperty("sources", report.sources());
    Json.writeTexts(out, "examples", report.examples());
    if (report.expired() != Erasures.Expired.NONE) {
      out.writeStringProperty(
          "expired", report.expired().name().toLowerCase(Locale.ROOT).replace('_', '-'));
    }
    if (report.unindexable() > 0) {
      out.writeNumberProperty("unindexable", report.unindexable());
    }
    if (!report.blockedGroups().isEmpty()) {
      Json.writeTexts(out, "blockedGroups", report.blockedGroups());
    }
    if (!report.relatedLogs().isEmpty()) {
      Json.writeTexts(out, "relatedLogs", report.relatedLogs());
    }
  }

  /** Writes the fields of a field erasure's report into the current object. */
  public static void writeFields(JsonGenerator out, Erasures.FieldReport report, boolean dryRun) {
    writeFields(out, report.summary(), dryRun);
    out.writeObjectPropertyStart("matches");
    writeCounts(out, "data", report.dataMatches());
    writeCounts(out, "metadata", report.metadataMatches());
    writeCounts(out, "tagNames", report.tagMatches());
    out.writeEndObject();
    if (report.timerRecords() > 0) {
      out.writeNumberProperty("timerRecords", report.timerRecords());
    }
  }

  private static void writeCounts(JsonGenerator out, String name, Map<String, Long> counts) {
    out.writeObjectPropertyStart(name);
    for (Map.Entry<String, Long> count : counts.entrySet()) {
      out.writeNumberProperty(count.getKey(), count.getValue());
    }
    out.writeEndObject();
  }

  /** Writes a status's fields into the current object. */
  public static void writeFields(JsonGenerator out, Erasures.Status status) {
    out.writeBooleanProperty("gone", status.gone());
    if (status.newest().isPresent()) {
      out.writeStringProperty("newest", Json.time(status.newest().get()));
    }
    out.writeArrayPropertyStart("pending");
    for (Erasures.Pending member : status.pending()) {
      out.writeStartObject();
      out.writeStringProperty("id", member.id());
      out.writeBooleanProperty("reachable", member.reachable());
      out.writeStringProperty("state", member.state());
      out.writeEndObject();
    }
    out.writeEndArray();
    Json.writeTexts(out, "removedMembers", status.removedMembers());
    out.writeBooleanProperty("backedUp", status.backedUp());
    if (status.mayMatchExpired()) {
      out.writeBooleanProperty("mayMatchExpired", true);
    }
    if (!status.copies().isEmpty()) {
      Json.writeTexts(out, "copies", status.copies());
    }
    if (!status.formerClusters().isEmpty()) {
      out.writeArrayPropertyStart("formerClusters");
      for (Erasures.FormerCluster former : status.formerClusters()) {
        out.writeStartObject();
        out.writeStringProperty("log", former.log());
        out.writeStringProperty("clusterId", former.clusterId());
        out.writeBooleanProperty("hasCopy", former.hasCopy());
        out.writeEndObject();
      }
      out.writeEndArray();
    }
  }
}
