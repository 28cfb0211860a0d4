package io.varve.client.internal.json;

import com.fasterxml.jackson.core.JsonGenerator;
import io.varve.client.Delivery;
import io.varve.client.Event;
import io.varve.client.Group;
import io.varve.client.GroupSettings;
import io.varve.client.GroupStatus;
import io.varve.client.Reaction;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;

/**
 * The JSON form of consumer groups, for the gateway and the command line. Methods write into the
 * current object.
 */
public final class GroupJson {
  private GroupJson() {}

  /** Writes a group's name and settings. */
  public static void writeFields(JsonGenerator out, Group group) throws IOException {
    GroupSettings settings = group.settings();
    out.writeStringField("group", group.name());
    out.writeStringField(group.isPrefix() ? "logPrefix" : "log", group.logs());
    if (settings.filter().isPresent()) {
      out.writeFieldName("filter");
      FilterJson.write(out, settings.filter().get());
    }
    out.writeNumberField("timeToAnswerMillis", settings.timeToAnswer().toMillis());
    out.writeNumberField("attempts", settings.attempts());
    out.writeNumberField("backoffMillis", settings.backoff().toMillis());
    out.writeNumberField("maxBackoffMillis", settings.maxBackoff().toMillis());
    out.writeNumberField("maxBehind", settings.maxBehind());
    if (!settings.retryParked().isZero()) {
      out.writeNumberField("retryParkedMillis", settings.retryParked().toMillis());
    }
  }

  /** Writes a group and its status, with ages relative to {@code now}. */
  public static void writeFields(JsonGenerator out, GroupStatus status, Instant now)
      throws IOException {
    writeFields(out, status.group());
    out.writeNumberField("waiting", status.waiting());
    out.writeBooleanField("atLeast", status.atLeast());
    if (status.oldest().isPresent()) {
      out.writeStringField("oldest", Json.time(status.oldest().get()));
      out.writeNumberField(
          "oldestSeconds", Math.max(0, Duration.between(status.oldest().get(), now).toSeconds()));
    }
    if (status.checkpoint().isPresent()) {
      out.writeNumberField("checkpoint", status.checkpoint().getAsLong());
    }
    out.writeArrayFieldStart("consumers");
    for (GroupStatus.Consumer consumer : status.consumers()) {
      out.writeStartObject();
      out.writeStringField("name", consumer.name());
      out.writeNumberField("open", consumer.open());
      out.writeEndObject();
    }
    out.writeEndArray();
    out.writeNumberField("parkedSources", status.parkedSources());
    out.writeNumberField("parkedEvents", status.parkedEvents());
    out.writeArrayFieldStart("parked");
    for (GroupStatus.Parked parked : status.parked()) {
      out.writeStartObject();
      writeFields(out, parked);
      out.writeEndObject();
    }
    out.writeEndArray();
    out.writeFieldName("stalledLogs");
    out.writeArray(status.stalledLogs().toArray(String[]::new), 0, status.stalledLogs().size());
    out.writeNumberField("failingSources", status.failingSources());
    out.writeArrayFieldStart("failing");
    for (GroupStatus.Failing failing : status.failing()) {
      out.writeStartObject();
      out.writeStringField("log", failing.log());
      out.writeStringField("source", failing.source());
      out.writeNumberField("version", failing.version());
      out.writeNumberField("position", failing.position());
      out.writeNumberField("attempts", failing.attempts());
      out.writeStringField("error", failing.error());
      out.writeEndObject();
    }
    out.writeEndArray();
  }

  /** Writes a parked source. */
  public static void writeFields(JsonGenerator out, GroupStatus.Parked parked) throws IOException {
    out.writeStringField("log", parked.log());
    out.writeStringField("source", parked.source());
    out.writeNumberField("version", parked.version());
    out.writeNumberField("position", parked.position());
    out.writeNumberField("attempts", parked.attempts());
    out.writeStringField("error", parked.error());
    out.writeStringField("since", Json.time(parked.since()));
    out.writeNumberField("events", parked.events());
  }

  /** Writes a delivery. Each event has its {@link Reaction#text} as {@code reaction}. */
  public static void writeFields(JsonGenerator out, Delivery delivery) throws IOException {
    out.writeNumberField("delivery", delivery.number());
    out.writeStringField("log", delivery.log());
    out.writeNumberField("attempt", delivery.attempt());
    out.writeArrayFieldStart("events");
    for (Event event : delivery.events()) {
      out.writeStartObject();
      EventJson.writeFields(out, event, false);
      Json.label(out, "reaction", delivery.reactionTo(event).map(Reaction::text).orElse(""));
      out.writeEndObject();
    }
    out.writeEndArray();
  }
}
