package io.varve.statemachine.store;

import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoredEvent;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksIterator;

/** Walks the whole log. Positions have no gaps, so the next one is always known. */
final class LogCursor extends StoreCursor {

  private final Direction direction;
  private final LogColumns log;
  private @Nullable RocksIterator rows;

  /** The position of the event that comes next. */
  private long position;

  private boolean started;

  LogCursor(LogColumns log, long head, long fromPosition, Direction direction) {
    super(log, head);
    this.direction = direction;
    this.log = log;
    this.position =
        direction == Direction.FORWARD
            ? Math.max(1, fromPosition)
            : Math.max(0, Math.min(head, fromPosition));
  }

  @Override
  Optional<StoredEvent> advance() {
    if (position < 1 || position > head()) {
      return Optional.empty();
    }

    StoredEvent event = read();
    position += direction == Direction.FORWARD ? 1 : -1;
    return Optional.of(event);
  }

  private StoredEvent read() {
    if (!started) {
      // Many want one event only, for which an iterator costs several times as much.
      started = true;
      return events().get(position);
    }
    if (rows == null) {
      rows = events().scan();
      rows.seek(log.events().range().whole(EventsColumn.key(position)));
    } else if (direction == Direction.FORWARD) {
      rows.next();
    } else {
      rows.prev();
    }
    if (!Column.isValid(rows)) {
      throw new StoreException("there is no event at position " + position);
    }
    return StoredEvent.at(position, rows.value());
  }

  @Override
  void closeReads() {
    if (rows != null) {
      rows.close();
    }
  }
}
