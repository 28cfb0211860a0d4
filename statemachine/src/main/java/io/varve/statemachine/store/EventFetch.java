package io.varve.statemachine.store;

import io.varve.statemachine.StoredEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksIterator;

/**
 * Fetches the events of one cursor, as the store was when the cursor was opened. Not thread-safe.
 *
 * <p>Many callers want one event only, so batches begin with one and double.
 */
final class EventFetch {
  private static final int MOST_EVENTS = 128;

  private final LogColumns log;
  private final ReadOptions options;

  // The batch, and how much of it was handed out.
  private final List<Long> positions = new ArrayList<>();
  private List<byte @Nullable []> records = List.of();
  private int taken;

  private int batchSize = 1;

  EventFetch(LogColumns log, StoreView view) {
    this.log = log;
    this.options = view.reads();
  }

  /** Whether the last batch has events left. */
  boolean hasNext() {
    return taken < positions.size();
  }

  /**
   * The next event of the batch, or of a new one.
   *
   * @param next gives the positions one by one; 0 = it has none now
   * @return empty if a new batch got no position
   */
  Optional<StoredEvent> next(LongSupplier next) {
    if (!hasNext()) {
      positions.clear();
      taken = 0;
      for (long position; positions.size() < batchSize && (position = next.getAsLong()) != 0; ) {
        positions.add(position);
      }
      batchSize = Math.min(MOST_EVENTS, 2 * batchSize);
      records = positions.size() > 1 ? log.events().findAll(positions, options) : List.of();
    }
    if (!hasNext()) {
      return Optional.empty();
    }
    long position = positions.get(taken);
    byte[] record = records.isEmpty() ? null : records.get(taken);
    taken++;
    return Optional.of(record == null ? get(position) : StoredEvent.at(position, record));
  }

  /** The event at a position that must be there. */
  StoredEvent get(long position) {
    return log.events().get(position, options);
  }

  /** The record at a position; null if there is none. */
  byte @Nullable [] find(long position) {
    return log.events().get(options, EventsColumn.key(position));
  }

  /** An iterator for a long stretch, which does not drive out what is cached. */
  RocksIterator scan() {
    return log.events().iterator(options.setFillCache(false));
  }
}
