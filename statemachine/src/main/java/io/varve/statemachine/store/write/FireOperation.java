package io.varve.statemachine.store.write;

import io.varve.proto.replicated.v1.FireTimers;
import io.varve.statemachine.AppendOutcome.Appended;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.StoredTimer;
import io.varve.statemachine.TimerSlot;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.codec.EncodedEvents;
import java.util.List;

/** Applies a {@link FireTimers} to its logs, each at most once. The entry changes nothing else. */
public final class FireOperation {
  /** No further timer fires once the command's events have this size. */
  private static final long MAX_BYTES = 4 << 20;

  private final FireTimers command;
  private final EncodedEvents encoded;
  private long bytes;

  /** Of the current log. */
  private int fired;

  public FireOperation(FireTimers command, EncodedEvents encoded) {
    this.command = command;
    this.encoded = encoded;
  }

  /** Fires a log's due timers, and returns the positions written: two for each. */
  public Appended apply(StagedLog log) {
    long first = log.head() + 1;
    TimerSlot from = log.timers().state().next();
    if (from.dueMicros() <= command.getDueMicros() && !log.columns().timers().isPaused()) {
      fired = 0;
      LogColumns columns = log.columns();
      TimerSlot next =
          columns.timers().scan(from, columns.store().listReads(), slot -> fire(log, slot));
      log.timers().fired(fired, next);
    }
    return new Appended(first, log.head(), List.of(), log.recordedMicros(), false);
  }

  private boolean fire(StagedLog log, TimerSlot slot) {
    if (slot.dueMicros() > command.getDueMicros()
        || fired >= command.getMaxPerLog()
        || bytes >= MAX_BYTES
        || log.fields().isEntryFull()) {
      return false;
    }
    StoredEvent record = log.event(slot.position());
    StoredTimer timer =
        StoredTimer.of(record)
            .orElseThrow(
                () -> new StoreException("no timer is set at position " + slot.position()));
    encoded.encode(List.of(timer.firedRecord(), timer.event()));
    var _ =
        log.append(
            encoded, Math.max(command.getStamped().getRecordedMicros(), log.recordedMicros()));
    log.columns().timers().delete(log.batch(), slot);
    bytes += record.data().size();
    fired++;
    return true;
  }
}
