package io.varve.statemachine.store;

import io.varve.statemachine.StoredEvent;

/** What an append's answer says of one of its events. */
public record Landing(String source, long version, long recordedMicros) {
  static Landing of(StoredEvent event) {
    return new Landing(event.source(), event.version(), event.recordedMicros());
  }
}
