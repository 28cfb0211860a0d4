package io.varve.client.localfirst;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.LongStream;

/** An intent as the buffer's file keeps it, as JSON. For the store thread only. */
@JsonAutoDetect(
    fieldVisibility = JsonAutoDetect.Visibility.ANY,
    getterVisibility = JsonAutoDetect.Visibility.NONE,
    isGetterVisibility = JsonAutoDetect.Visibility.NONE)
@JsonIgnoreProperties(ignoreUnknown = true)
final class KeptIntent {
  String id = "";
  String type = "";
  long createdMillis;
  String buildsOn = "";

  /** The event as the application gave it; empty once it is decided and shows no more. */
  String wish = "";

  /** 0 until it has landed. */
  long position;

  /** Whether an event that was decided for it has come in the source where it shows. */
  boolean replaced;

  LocalIntent.State state = LocalIntent.State.PENDING;
  String reason = "";
  String details = "";
  long verdictPosition;
  int events;

  boolean isPending() {
    return state == LocalIntent.State.PENDING;
  }

  LocalIntent told() {
    return new LocalIntent(
        id,
        type,
        Instant.ofEpochMilli(createdMillis),
        state,
        reason,
        Optional.of(details).filter(json -> !json.isEmpty()),
        LongStream.range(verdictPosition - events, verdictPosition).boxed().toList());
  }
}
