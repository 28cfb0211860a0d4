package io.varve.statemachine.audit;

import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.StoredTimer;
import io.varve.statemachine.TimerSlot;
import io.varve.statemachine.TimerState;
import io.varve.statemachine.store.StoreContents;
import java.util.Optional;

/** Compares the index of pending timers with their records. */
final class TimerAudit {
  private final StoreContents contents;
  private final AuditProblems problems;
  private long recorded;
  private long indexed;

  TimerAudit(StoreContents contents, AuditProblems problems) {
    this.contents = contents;
    this.problems = problems;
  }

  /** Must see every event. */
  void count(StoredEvent event) {
    recorded += pending(event).isPresent() ? 1 : 0;
  }

  private Optional<TimerSlot> pending(StoredEvent event) {
    return StoredTimer.of(event)
        .filter(any ->
            contents.latest(contents.sourceNumber(event.source()), event.key()) == event.position())
        .map(StoredTimer::slot);
  }

  void finish() {
    TimerState state = contents.timerState().orElse(TimerState.NONE);
    contents.forEachTimer(slot -> {
      indexed++;
      if (!contents
          .event(slot.position())
          .flatMap(row -> pending(row.event()))
          .equals(Optional.of(slot))) {
        problems.add("meta: no pending timer is at " + slot);
      } else if (slot.compareTo(state.next()) < 0) {
        problems.add("meta: " + slot + " is before the next one to fire, " + state.next());
      }
    });
    if (indexed != recorded || state.pending() != recorded) {
      problems.add(
          "meta: "
              + recorded
              + " timers are pending, "
              + indexed
              + " are indexed, and the stored count is "
              + state.pending());
    }
  }
}
