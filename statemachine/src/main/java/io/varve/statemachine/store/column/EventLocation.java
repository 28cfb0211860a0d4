package io.varve.statemachine.store.column;

import io.varve.statemachine.StoredEvent;

/** The fields of an event that are needed to rebuild its append's response. */
public record EventLocation(String source, long version, long recordedMicros) {
  public static EventLocation of(StoredEvent event) {
    return new EventLocation(event.source(), event.version(), event.recordedMicros());
  }
}
