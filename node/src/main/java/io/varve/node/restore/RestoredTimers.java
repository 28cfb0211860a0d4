package io.varve.node.restore;

import io.varve.statemachine.LogReader;
import io.varve.statemachine.TimerSlot;
import io.varve.statemachine.TimerState;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/**
 * The pending timers of restored logs.
 *
 * @param overdue how many of them fire as soon as their log is served and not paused
 * @param anyCut whether a log that has had timers was cut
 * @param pausedLogs how many logs start with their timers paused
 */
public record RestoredTimers(long pending, long overdue, boolean anyCut, int pausedLogs) {
  public static final RestoredTimers NONE = new RestoredTimers(0, 0, false, 0);
  private static final int PAGE = 10_000;

  /** Counts the timers of one log. */
  public static RestoredTimers of(LogReader log, boolean cut) {
    long now = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    long overdue = 0;
    for (List<TimerSlot> page = log.timers("", TimerSlot.FIRST, PAGE);
        !page.isEmpty() && page.get(0).dueMicros() <= now;
        page = log.timers("", page.get(page.size() - 1), PAGE)) {
      overdue += page.stream().filter(slot -> slot.dueMicros() <= now).count();
    }
    Optional<TimerState> state = log.timerState();
    return new RestoredTimers(
        state.map(TimerState::pending).orElse(0L),
        overdue,
        cut && state.isPresent(),
        log.timersPaused() ? 1 : 0);
  }

  RestoredTimers plus(RestoredTimers other) {
    return new RestoredTimers(
        pending + other.pending,
        overdue + other.overdue,
        anyCut || other.anyCut,
        pausedLogs + other.pausedLogs);
  }
}
