package io.varve.statemachine.store.index;

import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.KeyRange;
import io.varve.statemachine.store.rocksdb.Keys;
import java.util.Optional;

/**
 * A column family of numbered posting lists. A row holds one block of a list. Its key is the list
 * number and the <em>place</em> of the block's first position. The place is the search key: the
 * version in a source's list, the position in a label's.
 *
 * <p>All logs share one instance and use distinct list numbers.
 *
 * <p>The newest part of each list, its <em>tail</em>, stays in memory until {@code ListTails}
 * writes it. One thread adds; any thread may read through {@link ListReads}.
 */
public abstract class ListColumn extends Column {
  /** Replaced, never cleared, so that a reader keeps the table that matches its snapshot. */
  private volatile TailTable tails = new TailTable();

  private final ByteWriter value = new ByteWriter(1 << 10);

  ListColumn(Family family) {
    super(family, KeyRange.lists(0));
  }

  /** The place of one of a block's positions. */
  abstract long place(ListBlock block, int index);

  /** Encodes a block's first position into the row's value. */
  abstract void writeFirst(long position, ByteWriter row);

  /** Reads the first position of the block that starts at a place. */
  abstract long readFirst(long start, ByteReader row);

  /** Adds a position to a list's tail. */
  public final void add(long list, long place, long position) {
    tails.add(list, place, position);
  }

  /** The tails by list number. They may include positions of the entry being applied. */
  public final TailTable tails() {
    return tails;
  }

  /** Puts all tails into a batch, in key order, in which RocksDB inserts fastest. */
  public final void putTails(Batch batch, int positionsPerRow) {
    tails.forEach((list, tail) -> putRows(batch, list, tail, positionsPerRow));
  }

  public final void putRows(Batch batch, long list, ListBlock block, int positionsPerRow) {
    for (int from = 0; from < block.size(); from += positionsPerRow) {
      put(batch, list, block, from, Math.min(block.size(), from + positionsPerRow));
    }
  }

  /** Drops the tails, after the batch of {@link #putTails} is written. */
  public final void forgetTails() {
    tails = tails.successor();
  }

  public final void put(Batch batch, long list, ListBlock block, int from, int to) {
    value.clear();
    encode(block, from, to, value);
    ByteWriter key = put(batch, 2 * Long.BYTES);
    key.writeLong(list);
    key.writeLong(place(block, from));
    batch.value(value.size()).write(value.array(), 0, value.size());
  }

  private void encode(ListBlock block, int from, int to, ByteWriter row) {
    writeFirst(block.get(from), row);
    for (int i = from + 1; i < to; i++) {
      row.writeVarint(block.get(i) - block.get(i - 1));
    }
  }

  /**
   * The value of a row for the part of a block from one of its places on; empty if it has no such
   * place.
   */
  public final Optional<byte[]> rest(ListBlock block, long place) {
    for (int from = 0; from < block.size(); from++) {
      if (place(block, from) == place) {
        ByteWriter row = new ByteWriter(1 << 10);
        encode(block, from, block.size(), row);
        return Optional.of(row.toByteArray());
      }
    }
    return Optional.empty();
  }

  public final void delete(Batch batch, long list, ListBlock block) {
    batch.delete(id(), Keys.of(list, block.start()));
  }

  public ListBlock decode(byte[] key, byte[] row) {
    ByteReader in = new ByteReader(row);
    long start = Keys.second(key);
    long position = readFirst(start, in);
    // Each further position takes a byte at least.
    long[] positions = new long[1 + in.remaining()];
    positions[0] = position;
    int size = 1;
    while (in.remaining() > 0) {
      position += in.readVarint();
      positions[size++] = position;
    }
    return new ListBlock(start, positions, 0, size);
  }

  /** Removes the positions above a bound from a row. */
  public void cut(Batch batch, byte[] key, byte[] row, long bound) {
    ListBlock block = decode(key, row);
    int staying = block.countUpTo(bound);
    if (staying == 0) {
      batch.delete(id(), key);
    } else if (staying < block.size()) {
      put(batch, Keys.first(key), block, 0, staying);
    }
  }
}
