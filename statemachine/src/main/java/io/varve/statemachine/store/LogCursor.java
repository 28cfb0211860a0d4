package io.varve.statemachine.store;

import com.google.protobuf.ByteString;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoredEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksIterator;

/** Walks the whole log. Positions have no gaps, so the next one is always known. */
final class LogCursor extends StoreCursor {

  private final Direction direction;
  private final LogStore store;
  private @Nullable RocksIterator events;

  /** The position of the event that comes next. */
  private long position;

  private boolean started;

  LogCursor(LogStore store, long head, long fromPosition, Direction direction) {
    super(store, head);
    this.direction = direction;
    this.store = store;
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

    StoredEvent event = EventCodec.decode(record());
    EventCodec.requirePosition(position, event.position());
    position += direction == Direction.FORWARD ? 1 : -1;
    return Optional.of(event);
  }

  @Override
  public List<ByteString> nextEncoded(int mostEvents, int mostBytes) {
    requireOpen();
    List<ByteString> messages = new ArrayList<>();
    for (int bytes = 0;
        messages.size() < mostEvents
            && bytes < mostBytes
            && position >= 1
            && position <= head(); ) {
      ByteString message = EventMessage.of(record(), position);
      messages.add(message);
      bytes += message.size();
      position += direction == Direction.FORWARD ? 1 : -1;
    }
    return messages;
  }

  private byte[] record() {
    if (!started) {
      // Many want one event only, for which an iterator costs several times as much.
      started = true;
      return store.events().get(position);
    }
    if (events == null) {
      events = store.events().iterator(store.scanReads());
      events.seek(EventsColumn.key(position));
    } else if (direction == Direction.FORWARD) {
      events.next();
    } else {
      events.prev();
    }
    if (!Column.isValid(events)) {
      throw new StoreException("there is no event at position " + position);
    }
    return events.value();
  }

  @Override
  void closeReads() {
    if (events != null) {
      events.close();
    }
  }
}
