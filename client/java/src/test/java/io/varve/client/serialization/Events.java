package io.varve.client.serialization;

import io.varve.client.Event;
import io.varve.client.NewEvent;
import java.time.Instant;

/** Builds recorded events without a log. */
final class Events {

  private Events() {}

  /** Returns the event as recorded at position 7, version 3. */
  static Event recorded(NewEvent event) {
    return event.recordedAt(7, 3, Instant.EPOCH);
  }
}
