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

/**
 * Fetches a cursor's events in batches, from the cursor's snapshot. Not thread-safe.
 *
 * <p>Many callers need only one event, so the batch size starts at one and doubles.
 */
final class EventFetch implements AutoCloseable {
  private static final int MAX_EVENTS = 128;

  /** Smaller batches do not repay an iterator. */
  private static final int MIN_SCANNED = 8;

  private final LogColumns log;
  private final ReadOptions options;

  // The positions of the current batch.
  private final List<Long> positions = new ArrayList<>();
  private List<byte @Nullable []> records = List.of();
  private int taken;

  private int batchSize = 1;
  private boolean dense;
  private @Nullable EventScan scan;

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
      dense = isDense();
      records = positions.size() > 1 && !dense ? findAll() : List.of();
    }
    if (!hasNext()) {
      return Optional.empty();
    }
    long position = positions.get(taken);
    byte[] record = records.isEmpty() ? null : records.get(taken);
    taken++;
    if (dense) {
      return Optional.of(scanTo(position));
    }
    return Optional.of(record == null ? get(position) : StoredEvent.at(position, record));
  }

  /** Whether the batch has at least half of the positions that it spans. */
  private boolean isDense() {
    int size = positions.size();
    return size >= MIN_SCANNED && Math.abs(positions.get(size - 1) - positions.get(0)) < 2L * size;
  }

  private List<byte @Nullable []> findAll() {
    options.setFillCache(log.store().samplesBlocks());
    try {
      return log.events().findAll(positions, options);
    } finally {
      options.setFillCache(true);
    }
  }

  /** Reads an event that must exist. */
  private StoredEvent get(long position) {
    return log.events().get(position, options);
  }

  /** The record at a position; null if there is none. */
  byte @Nullable [] find(long position) {
    return log.events().get(options, EventsColumn.key(position));
  }

  /** Reads an event that must exist through an iterator, which is cheap next to the last one. */
  StoredEvent scanTo(long position) {
    if (scan == null) {
      scan = new EventScan(log.events(), options);
    }
    return scan.get(position);
  }

  @Override
  public void close() {
    if (scan != null) {
      scan.close();
    }
  }
}
