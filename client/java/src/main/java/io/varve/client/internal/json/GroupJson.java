package io.varve.client.internal.json;

import io.varve.client.Delivery;
import io.varve.client.Event;
import io.varve.client.Group;
import io.varve.client.GroupSettings;
import io.varve.client.GroupStatus;
import io.varve.client.Reaction;
import java.time.Duration;
import java.time.Instant;
import tools.jackson.core.JsonGenerator;

/**
 * The JSON form of consumer groups, for the gateway and the command line. Methods write into the
 * current object.
 */
public final class GroupJson {
  private GroupJson() {}

  /** Writes a group's name and settings. */
  public static void writeFields(JsonGenerator out, Group group) {
    GroupSettings settings = group.settings();
    out.writeStringProperty("group", group.name());
    out.writeStringProperty(group.isPrefix() ? "logPrefix" : "log", group.logs());
    if (settings.filter().isPresent()) {
      out.writeName("filter");
      FilterJson.write(out, settings.filter().get());
    }
    out.writeNumberProperty("timeToAnswerMillis", settings.timeToAnswer().toMillis());
    out.writeNumberProperty("attempts", settings.attempts());
    out.writeNumberProperty("backoffMillis", settings.backoff().toMillis());
    out.writeNumberProperty("maxBackoffMillis", settings.maxBackoff().toMillis());
    out.writeNumberProperty("maxBehind", settings.maxBehind());
    if (!settings.retryParked().isZero()) {
      out.writeNumberProperty("retryParkedMillis", settings.retryParked().toMillis());
    }
  }

  /** Writes a group and its status, with ages relative to {@code now}. */
  public static void writeFields(JsonGenerator out, GroupStatus status, Instant now) {
    writeFields(out, status.group());
    out.writeNumberProperty("waiting", status.waiting());
    out.writeBooleanProperty("atLeast", status.atLeast());
    if (status.oldest().isPresent()) {
      out.writeStringProperty("oldest", Json.time(status.oldest().get()));
      out.writeNumberProperty(
          "oldestSeconds", Math.max(0, Duration.between(status.oldest().get(), now).toSeconds()));
    }
    if (status.checkpoint().isPresent()) {
      out.writeNumberProperty("checkpoint", status.checkpoint().getAsLong());
    }
    out.writeArrayPropertyStart("consumers");
    for (GroupStatus.Consumer consumer : status.consumers()) {
      out.writeStartObject();
      out.writeStringProperty("name", consumer.name());
      out.writeNumberProperty("open", consumer.open());
      out.writeEndObject();
    }
    out.writeEndArray();
    out.writeNumberProperty("parkedSources", status.parkedSources());
    out.writeNumberProperty("parkedEvents", status.parkedEvents());
    out.writeArrayPropertyStart("parked");
    for (GroupStatus.Parked parked : status.parked()) {
      out.writeStartObject();
      writeFields(out, parked);
      out.writeEndObject();
    }
    out.writeEndArray();
    out.writeName("stalledLogs");
    out.writeArray(status.stalledLogs().toArray(String[]::new), 0, status.stalledLogs().size());
    out.writeNumberProperty("failingSources", status.failingSources());
    out.writeArrayPropertyStart("failing");
    for (GroupStatus.Failing failing : status.failing()) {
      out.writeStartObject();
      out.writeStringProperty("log", failing.log());
      out.writeStringProperty("source", failing.source());
      out.writeNumberProperty("version", failing.version());
      out.writeNumberProperty("position", failing.position());
      out.writeNumberProperty("attempts", failing.attempts());
      out.writeStringProperty("error", failing.error());
      out.writeEndObject();
    }
    out.writeEndArray();
  }

  /** Writes a parked source. */
  public static void writeFields(JsonGenerator out, GroupStatus.Parked parked) {
    out.writeStringProperty("log", parked.log());
    out.writeStringProperty("source", parked.source());
    out.writeNumberProperty("version", parked.version());
    out.writeNumberProperty("position", parked.position());
    out.writeNumberProperty("attempts", parked.attempts());
    out.writeStringProperty("error", parked.error());
    out.writeStringProperty("since", Json.time(parked.since()));
    out.writeNumberProperty("events", parked.events());
  }

  /** Writes a delivery. Each event has its {@link Reaction#text} as {@code reaction}. */
  public static void writeFields(JsonGenerator out, Delivery delivery) {
    out.writeNumberProperty("delivery", delivery.number());
    out.writeStringProperty("log", delivery.log());
    out.writeNumberProperty("attempt", delivery.attempt());
    out.writeArrayPropertyStart("events");
    for (Event event : delivery.events()) {
      out.writeStartObject();
      EventJson.writeFields(out, event, false);
      Json.label(out, "reaction", delivery.reactionTo(event).map(Reaction::text).orElse(""));
      out.writeEndObject();
    }
    out.writeEndArray();
  }
}
