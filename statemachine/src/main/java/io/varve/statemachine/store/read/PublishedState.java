package io.varve.statemachine.store.read;

import io.varve.statemachine.store.column.LogSettings;
import io.varve.statemachine.store.column.StoreState;
import java.util.Optional;

/** The state visible to readers, as of one applied entry. */
public record PublishedState(StoreState state, Optional<LogSettings> settings, int formatLevel) {

  long head() {
    return state.head();
  }

  long recordedMicros() {
    return state.recordedMicros();
  }

  public long appliedIndex() {
    return state.appliedIndex();
  }
}
