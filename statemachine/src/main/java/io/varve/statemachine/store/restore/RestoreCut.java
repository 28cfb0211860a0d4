package io.varve.statemachine.store.restore;

import io.varve.sources.TimerRecords;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.StoredTimer;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.column.AppendRow;
import io.varve.statemachine.store.column.Hole;
import io.varve.statemachine.store.read.CommittedLog;
import java.util.Optional;

/** Decides where a restored log ends, so that no retained event is lost and no append is split. */
public final class RestoreCut {
  private final LogColumns log;

  RestoreCut(LogColumns log) {
    this.log = log;
  }

  /**
   * The last position to restore. Within a hole it moves forward to the hole's end, the only place
   * there whose chain hash is known.
   *
   * @throws RestoreException if the position is above the head, or between retained events of one
   *     append
   */
  public long position(RestorePoint until) {
    long head = log.state().head();
    if (until.position() != Long.MAX_VALUE && until.position() > head) {
      throw new RestoreException(
          "position " + until.position() + " is not in this backup, which ends at " + head);
    }
    long position = Math.min(until.position(), head);
    long byTime = new CommittedLog(log).positionAt(until.recordedMicros(), position);
    if (byTime < position) {
      // An append has one time, so this splits none. A hole that follows may begin before the time.
      return endOfHole(byTime + 1).orElse(byTime);
    }
    if (position > 0
        && position < head
        && log.event(position) instanceof StoredEvent event
        && StoredTimer.is(event, TimerRecords.FIRED)) {
      throw splits(position, position, position + 1);
    }
    Optional<AppendRow> append = appendAcross(position);
    if (append.isEmpty()) {
      return endOfHole(position).orElse(position);
    }
    long first = append.get().firstPosition();
    long last = append.get().lastPosition();
    return endOfHole(first)
        .filter(end -> end >= position)
        .or(() -> endOfHole(position + 1).filter(end -> end >= last))
        .orElseThrow(() -> splits(position, first, last));
  }

  private static RestoreException splits(long position, long first, long last) {
    return new RestoreException(
        "position "
            + position
            + " is in the middle of an append: use "
            + (first - 1)
            + " or "
            + last);
  }

  /**
   * Whether the events on both sides of a cut may be of one append that has no id, or a forgotten
   * one.
   */
  public boolean maySplitAppend(long position) {
    long before = log.hole(position).map(hole -> hole.first() - 1).orElse(position);
    long after = endOfHole(position + 1).orElse(position) + 1;
    return before > 0
        && after <= log.state().head()
        && appendAt(before).isEmpty()
        && appendAt(after).isEmpty()
        && log.events().get(before).recordedMicros() == log.events().get(after).recordedMicros();
  }

  /** The append that a position belongs to, while its id is remembered. */
  public Optional<AppendRow> appendAt(long position) {
    return log.appends().lastRowUpTo(position, log.store().listReads()).stream()
        .filter(append -> position <= append.lastPosition())
        .findFirst();
  }

  /** The append that has both a position and the next one. */
  Optional<AppendRow> appendAcross(long position) {
    return appendAt(position).filter(append -> position < append.lastPosition());
  }

  private Optional<Long> endOfHole(long position) {
    return log.hole(position).map(Hole::last);
  }
}
