package io.varve.client.serialization;

import io.varve.client.Event;
import io.varve.client.NewEvent;
import java.time.Instant;

/** Events as if they had been read. */
final class Events {

  private Events() {}

  /** What reading gives once this was appended. */
  static Event recorded(NewEvent event) {
    return event.recordedAt(7, 3, Instant.EPOCH);
  }
}
