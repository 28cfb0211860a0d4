package io.varve.statemachine.store.read;

import io.varve.statemachine.GapMarkers;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.column.Hole;
import io.varve.statemachine.store.column.RemovalsColumn;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A cursor over the whole log. Every position either has an event or lies in a hole. */
final class LogCursor extends StoreCursor {

  private final Direction direction;
  private final LogColumns log;
  private final boolean allGaps;

  /** The position of the event that comes next. */
  private long position;

  private boolean started;
  private boolean scanning;

  // Opened only if the log has holes, to seek past them instead of scanning their tombstones.
  private RemovalsColumn.@Nullable Holes holes;
  private Optional<Hole> nextHole = Optional.empty();
  private @Nullable ExpiryBounds expired;

  LogCursor(LogColumns log, long head, long fromPosition, Direction direction, boolean allGaps) {
    super(log, head);
    this.allGaps = allGaps;
    this.direction = direction;
    this.log = log;
    this.position = start(fromPosition, head, direction);
  }

  @Override
  Optional<StoredEvent> advance() {
    while (position >= 1 && position <= head()) {
      StoredEvent event = started ? read() : readFirst();
      position = event.position() + direction.step();
      if (allGaps || !event.isMissing() || concernsApplication(event)) {
        return Optional.of(event);
      }
    }
    return Optional.empty();
  }

  private boolean concernsApplication(StoredEvent marker) {
    if (expired == null) {
      expired = new ExpiryBounds(log, view().reads());
    }
    return GapMarkers.firstPosition(marker) <= expired.ofApplication();
  }

  /** Uses a point lookup: many callers need one event, and an iterator costs several times more. */
  private StoredEvent readFirst() {
    started = true;
    byte[] record = events().find(position);
    return record == null ? read() : StoredEvent.at(position, record);
  }

  private StoredEvent read() {
    if (!scanning) {
      scanning = true;
      if (log.gone().totals(view().reads()).expired() > 0) {
        holes = log.gone().holes(view().reads());
        findHole(position);
      }
    }
    if (nextHole.isPresent()
        && nextHole.get().first() <= position
        && position <= nextHole.get().last()) {
      return pass(nextHole.get());
    }
    return events().scanTo(position);
  }

  private StoredEvent pass(Hole hole) {
    if (direction == Direction.FORWARD) {
      findHole(hole.last() + 1);
      return GapMarkers.ofPositions(position, Math.min(head(), hole.last()), direction);
    }
    findHole(hole.first() - 1);
    return GapMarkers.ofPositions(hole.first(), position, direction);
  }

  private void findHole(long from) {
    if (holes != null) {
      nextHole = direction == Direction.FORWARD ? holes.atOrAfter(from) : holes.atOrBefore(from);
    }
  }

  @Override
  void closeReads() {
    if (holes != null) {
      holes.close();
    }
  }
}
