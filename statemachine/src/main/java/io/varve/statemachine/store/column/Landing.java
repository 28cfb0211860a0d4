package io.varve.statemachine.store.column;

import io.varve.statemachine.StoredEvent;

/** The fields of an event that are needed to rebuild its append's response. */
public record Landing(String source, long version, long recordedMicros) {
  public static Landing of(StoredEvent event) {
    return new Landing(event.source(), event.version(), event.recordedMicros());
  }
}
