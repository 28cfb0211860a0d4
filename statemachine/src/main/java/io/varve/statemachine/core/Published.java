package io.varve.statemachine.core;

import io.varve.statemachine.store.LogSettings;
import io.varve.statemachine.store.StoreState;
import java.util.Optional;

/** The state visible to readers, as of one applied entry. */
record Published(StoreState state, Optional<LogSettings> settings, int formatLevel) {

  long head() {
    return state.head();
  }

  long recordedMicros() {
    return state.recordedMicros();
  }

  long appliedIndex() {
    return state.appliedIndex();
  }
}
