package io.varve.gateway.sse;

import com.linecorp.armeria.common.HttpData;
import io.varve.client.Bytes;
import io.varve.client.Event;
import io.varve.client.internal.json.EventJson;
import io.varve.client.internal.json.Json;
import io.varve.gateway.http.Problem;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * An encoded Server-Sent Events message (WHATWG HTML, section 9.2), shared by all streams that send
 * it.
 *
 * @param position the event's position, or 0 for a control frame
 * @param recorded the event's recorded time; empty for a control frame
 * @param subject the attributes that {@link Omissions} tests; only for application events
 * @param data the encoded bytes; on the heap, so they need no release
 */
record Frame(long position, Optional<Instant> recorded, Optional<Subject> subject, HttpData data) {

  /** An event's source, key, origin and payload size. */
  record Subject(
      String source,
      String key,
      String clientId,
      String bufferId,
      long clientSeq,
      int payloadBytes) {}

  static final Frame HEARTBEAT = of(": heartbeat\n\n");

  /** A frame's memory use in addition to its data. */
  private static final int OVERHEAD_BYTES = 64;

  /** Encodes an event. Its JSON fits on one line, since line breaks in strings are escaped. */
  static Frame of(Event event) {
    boolean reportsRemoval = event.isErased() || event.isErasureNotice() || event.isMissing();
    return new Frame(
        event.position(),
        Optional.of(event.recorded()),
        reportsRemoval
            ? Optional.empty()
            : Optional.of(
                new Subject(
                    event.source(),
                    event.key(),
                    event.clientId(),
                    event.bufferId(),
                    event.clientSequence(),
                    event.data().size())),
        bytes("id: " + event.position() + "\ndata: " + EventJson.write(event) + "\n\n"));
  }

  /**
   * Returns a copy for the device that pushed the event, which omits the payload and names the
   * omitted field.
   */
  Frame withoutPayload() {
    String text = data.toStringUtf8();
    Event event = EventJson.readRecorded(text.substring(text.indexOf('{')));
    String field =
        EventJson.json(event.data(), event.contentType()).isPresent() ? "data" : "dataBase64";
    Event bare =
        event.toNewEvent().toBuilder()
            .data(Bytes.empty())
            .build()
            .recordedAt(
                position,
                event.version(),
                event.recorded(),
                event.clientId(),
                event.bufferId(),
                event.clientSequence());
    String json = "{\"omitted\":\"" + field + "\"," + EventJson.write(bare).substring(1);
    return new Frame(
        position,
        recorded,
        subject,
        bytes("event: own\nid: " + position + "\ndata: " + json + "\n\n"));
  }

  static Frame retry(long millis) {
    return of("retry: " + millis + "\n\n");
  }

  static Frame hello(UUID logIdentity, long head) {
    return named(
        "hello",
        Json.object(out -> {
          out.writeStringProperty("logIdentity", logIdentity.toString());
          out.writeNumberProperty("head", head);
        }));
  }

  static Frame caughtUp(long position) {
    return positioned("caught-up", position);
  }

  static Frame checkpoint(long position) {
    return positioned("checkpoint", position);
  }

  static Frame confirmed(long position, long sinceOpenedMillis) {
    return of(
        "event: confirmed\nid: %s\ndata: {\"position\":%s,\"sinceOpenedMs\":%s}\n\n"
            .formatted(position, position, sinceOpenedMillis));
  }

  static Frame reset(Optional<UUID> logIdentity, String reason) {
    return named(
        "reset",
        Json.object(out -> {
          if (logIdentity.isPresent()) {
            out.writeStringProperty("logIdentity", logIdentity.get().toString());
          } else {
            out.writeNullProperty("logIdentity");
          }
          out.writeStringProperty("reason", reason);
        }));
  }

  static Frame reauthenticate(Instant expires) {
    return named(
        "reauthenticate",
        Json.object(out -> out.writeStringProperty("expires", expires.toString())));
  }

  static Frame renew(Instant expires) {
    return named(
        "renew", Json.object(out -> out.writeStringProperty("expires", expires.toString())));
  }

  static Frame grants(String tag) {
    return named("grants", Json.object(out -> out.writeStringProperty("tag", tag)));
  }

  static Frame reconnect(String reason) {
    return named("reconnect", Json.object(out -> out.writeStringProperty("reason", reason)));
  }

  static Frame problem(Problem problem) {
    return named("problem", problem.toJson());
  }

  /** Returns the memory use in bytes. */
  int size() {
    return data.length() + OVERHEAD_BYTES;
  }

  private static Frame positioned(String name, long position) {
    return of(
        "event: " + name + "\nid: " + position + "\ndata: {\"position\":" + position + "}\n\n");
  }

  private static Frame named(String name, String json) {
    return of("event: " + name + "\ndata: " + json + "\n\n");
  }

  private static Frame of(String text) {
    return new Frame(0, Optional.empty(), Optional.empty(), bytes(text));
  }

  private static HttpData bytes(String text) {
    return HttpData.wrap(text.getBytes(StandardCharsets.UTF_8));
  }
}
