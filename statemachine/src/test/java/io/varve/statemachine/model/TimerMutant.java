package io.varve.statemachine.model;

import io.varve.statemachine.StoredEvent;

/** Seeded bugs in the model's timers. */
enum TimerMutant {
  FIRES_TWICE,
  FIRES_AFTER_CANCELLATION,
  FIRES_EARLY;

  LogModel model() {
    TimerMutant bug = this;
    return new LogModel() {
      @Override
      protected boolean endsTimer(StoredEvent record) {
        return !(bug == FIRES_TWICE && record.type().equals(ModelTimers.FIRED))
            && !(bug == FIRES_AFTER_CANCELLATION && record.type().equals(ModelTimers.CANCELLED));
      }

      @Override
      protected boolean isDue(ModelTimers.Pending timer, long micros) {
        return super.isDue(timer, bug == FIRES_EARLY ? micros + 1 : micros);
      }
    };
  }
}
