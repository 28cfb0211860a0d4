package io.varve.client.localfirst;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.LongStream;

/** An intent's JSON representation in the buffer file. Store thread only. */
@JsonAutoDetect(
    fieldVisibility = JsonAutoDetect.Visibility.ANY,
    getterVisibility = JsonAutoDetect.Visibility.NONE,
    isGetterVisibility = JsonAutoDetect.Visibility.NONE)
@JsonIgnoreProperties(ignoreUnknown = true)
final class StoredIntent {
  String id = "";
  String type = "";
  long createdMillis;
  String buildsOn = "";

  /** The application's event; empty once the intent is decided and has left the overlay. */
  String wish = "";

  /** The intent's log position; 0 until it has committed. */
  long position;

  /** Whether a resulting event has been pulled in the optimistic event's source. */
  boolean replaced;

  LocalIntent.State state = LocalIntent.State.PENDING;
  String reason = "";
  String details = "";
  long verdictPosition;
  int events;

  boolean isPending() {
    return state == LocalIntent.State.PENDING;
  }

  LocalIntent snapshot() {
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
