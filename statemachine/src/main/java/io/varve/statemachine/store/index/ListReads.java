package io.varve.statemachine.store.index;

import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Keys;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksIterator;

/**
 * Finds blocks of a {@link ListColumn}, in the tails or the store. Sees at least the state at its
 * creation, and steps to nearby blocks instead of seeking. Not thread-safe; holds native resources
 * until closed.
 */
public class ListReads implements AutoCloseable {
  /** How many positions to step over before falling back to a seek, which costs about as much. */
  private static final int NEAR = 4;

  private final ListColumn column;
  private final ReadOptions options;

  /** Captured before any row is read, so every position is either here or in the rows. */
  private final TailTable tails;

  private final byte[] key = new byte[2 * Long.BYTES];
  private @Nullable RocksIterator rows;

  // The list of the iterator's current row.
  private long currentList;
  private @Nullable ListBlock current;

  protected ListReads(ListColumn column, ReadOptions options, TailTable tails) {
    this.column = column;
    this.options = options;
    this.tails = tails;
  }

  /** A list's last block that starts at or before a place. */
  public final @Nullable ListBlock atOrBefore(long list, long place) {
    ListBlock tail = tails.get(list);
    if (tail != null && tail.start() <= place) {
      return tail;
    }
    ListBlock block = currentList == list ? current : null;
    if (block != null && holds(block, place)) {
      return block;
    }
    for (int passed = 0; block != null && block.start() > place && passed < NEAR; ) {
      passed += block.size();
      rows().prev();
      block = read(list);
      if (block == null || block.start() <= place) {
        return block;
      }
    }
    return seekBack(list, place);
  }

  /** A list's first block that ends at or after a place. */
  protected final @Nullable ListBlock atOrAfter(long list, long place) {
    ListBlock tail = tails.get(list);
    if (tail != null && tail.start() <= place) {
      return end(tail) >= place ? tail : null;
    }
    ListBlock stored = storedAtOrAfter(list, place);
    return stored == null ? tail : stored;
  }

  /** The block that holds a place, if one does. */
  public final @Nullable ListBlock holding(long list, long place) {
    boolean ahead = currentList == list && current != null && end(current) < place;
    ListBlock block = ahead ? atOrAfter(list, place) : atOrBefore(list, place);
    return block != null && holds(block, place) ? block : null;
  }

  /**
   * The block that starts exactly at a place. A point lookup, which stops at the newest table with
   * the key, whereas a seek visits all.
   */
  public final @Nullable ListBlock startingAt(long list, long place) {
    ListBlock tail = tails.get(list);
    if (tail != null && tail.start() == place) {
      return tail;
    }
    byte[] rowKey = Keys.of(list, place);
    byte[] row = column.get(options, rowKey);
    return row == null ? null : column.decode(rowKey, row);
  }

  /** Like {@link #holding}, for a place that is probably the first of its block. */
  public final @Nullable ListBlock holdingOldest(long list, long place) {
    ListBlock block = startingAt(list, place);
    return block == null ? holding(list, place) : block;
  }

  private @Nullable ListBlock storedAtOrAfter(long list, long place) {
    ListBlock block = currentList == list ? current : null;
    if (block != null && holds(block, place)) {
      return block;
    }
    for (int passed = 0; block != null && end(block) < place && passed < NEAR; ) {
      passed += block.size();
      rows().next();
      block = read(list);
      if (block == null || end(block) >= place) {
        return block;
      }
    }
    // No block starts before the first place.
    block = place <= 1 ? null : seekBack(list, place);
    if (block != null && end(block) >= place) {
      return block;
    }
    rows().seek(Keys.of(list, place));
    return read(list);
  }

  private @Nullable ListBlock seekBack(long list, long place) {
    rows().seekForPrev(Keys.of(list, place));
    return read(list);
  }

  private boolean holds(ListBlock block, long place) {
    return block.start() <= place && place <= end(block);
  }

  private long end(ListBlock block) {
    return column.place(block, block.size() - 1);
  }

  private @Nullable ListBlock read(long list) {
    currentList = list;
    current = null;
    RocksIterator row = rows();
    if (Column.isValid(row)) {
      row.key(key);
      if (Keys.first(key) == list) {
        current = column.decode(key, row.value());
      }
    }
    return current;
  }

  private RocksIterator rows() {
    if (rows == null) {
      rows = column.iterator(options);
    }
    return rows;
  }

  @Override
  public final void close() {
    if (rows != null) {
      rows.close();
    }
  }
}
