package io.varve.statemachine.store.read;

import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.StoreView;
import io.varve.statemachine.store.column.EventsColumn;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksIterator;

/**
 * Fetches a cursor's events in batches, from the cursor's snapshot. Not thread-safe.
 *
 * <p>Many callers need only one event, so the batch size starts at one and doubles.
 */
final class EventFetch {
  private static final int MAX_EVENTS = 128;

  private final LogColumns log;
  private final ReadOptions options;

  // The positions of the current batch.
  private final List<Long> positions = new ArrayList<>();
  private List<byte @Nullable []> records = List.of();
  private int taken;

  private int batchSize = 1;

  EventFetch(LogColumns log, StoreView view) {
    this.log = log;
    this.options = view.reads();
  }

  /** Whether the current batch has events left. */
  boolean hasNext() {
    return taken < positions.size();
  }

  /**
   * Returns the next event, fetching a new batch if necessary.
   *
   * @param next supplies positions; 0 = none is available now
   * @return empty if no position was available
   */
  Optional<StoredEvent> next(LongSupplier next) {
    if (!hasNext()) {
      positions.clear();
      taken = 0;
      for (long position; positions.size() < batchSize && (position = next.getAsLong()) != 0; ) {
        positions.add(position);
      }
      batchSize = Math.min(MAX_EVENTS, 2 * batchSize);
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

  /** Reads an event that must exist. */
  StoredEvent get(long position) {
    return log.events().get(position, options);
  }

  /** The record at a position; null if there is none. */
  byte @Nullable [] find(long position) {
    return log.events().get(options, EventsColumn.key(position));
  }

  /** Opens an iterator for a long scan, which does not fill the block cache. */
  RocksIterator scan() {
    return log.events().iterator(options.setFillCache(false));
  }
}
