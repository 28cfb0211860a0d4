package io.varve.statemachine.store.read;

import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.store.column.EventsColumn;
import io.varve.statemachine.store.rocksdb.Column;
import java.util.Arrays;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksIterator;

/**
 * Reads mostly adjacent events through an iterator, without filling the block cache. Not
 * thread-safe; holds native resources until closed.
 */
final class EventScan implements AutoCloseable {

  /** After this many steps forward in a row, the scan reads many blocks per system call. */
  private static final int LONG_RUN = 300;

  private static final int READAHEAD_BYTES = 128 << 10;

  private final EventsColumn events;
  private final ReadOptions options;

  /** Copying a small record from here costs less than having JNI allocate its array. */
  private final byte[] buffer = new byte[1 << 10];

  private RocksIterator rows;
  private boolean readsAhead;
  private int run;

  /** The iterator's position; negative before the first seek. */
  private long current = -1;

  EventScan(EventsColumn events, ReadOptions cursorOptions) {
    this.events = events;
    this.options = new ReadOptions(cursorOptions).setFillCache(false);
    this.rows = events.iterator(options);
  }

  /** Reads an event that must exist. */
  StoredEvent get(long position) {
    run = position == current + 1 ? run + 1 : 0;
    if (run == LONG_RUN && !readsAhead) {
      readsAhead = true;
      rows.close();
      rows = events.iterator(options.setReadaheadSize(READAHEAD_BYTES));
      current = -1;
    }
    if (position == current + 1) {
      rows.next();
    } else if (position == current - 1) {
      rows.prev();
    } else {
      rows.seek(events.range().whole(EventsColumn.key(position)));
    }
    current = position;
    if (!Column.isValid(rows)) {
      throw new StoreException("there is no event at position " + position);
    }
    int length = rows.value(buffer);
    return StoredEvent.at(
        position, length <= buffer.length ? Arrays.copyOf(buffer, length) : rows.value());
  }

  @Override
  public void close() {
    rows.close();
    options.close();
  }
}
