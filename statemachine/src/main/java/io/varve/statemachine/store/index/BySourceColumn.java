package io.varve.statemachine.store.index;

import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.Keys;

/**
 * {@code by_source}: source number, version → the positions of that version and the next ones; or
 * the {@link Gap} that ends with that version.
 */
public final class BySourceColumn extends ListColumn {
  public static final String NAME = "by_source";

  public BySourceColumn(Family family) {
    super(family);
  }

  @Override
  long place(ListBlock block, int index) {
    return block.start() + index;
  }

  @Override
  void writeFirst(long position, ByteWriter row) {
    row.writeLong(position);
  }

  @Override
  long readFirst(long start, ByteReader row) {
    return row.readLong();
  }

  public void put(Batch batch, long list, Gap gap) {
    put(batch, 2 * Long.BYTES).write(Keys.of(list, gap.lastVersion()));
    ByteWriter value = batch.value(3 * Long.BYTES);
    // The sign marks a gap, since positions are never negative.
    value.writeLong(-gap.firstVersion());
    value.writeLong(gap.firstPosition());
    value.writeLong(gap.lastPosition());
  }

  @Override
  public ListBlock decode(byte[] key, byte[] row) {
    if (row.length == 0 || row[0] >= 0) {
      return super.decode(key, row);
    }
    ByteReader in = new ByteReader(row);
    return ListBlock.of(new Gap(-in.readLong(), Keys.second(key), in.readLong(), in.readLong()));
  }

  /** Keeps all versions of a gap that spans the bound, since their positions are unknown. */
  @Override
  public void cut(Batch batch, byte[] key, byte[] row, long bound) {
    Gap gap = decode(key, row).gap();
    if (gap == null || gap.firstPosition() > bound) {
      super.cut(batch, key, row, bound);
    } else if (gap.lastPosition() > bound) {
      put(
          batch,
          Keys.first(key),
          new Gap(gap.firstVersion(), gap.lastVersion(), gap.firstPosition(), bound));
    }
  }
}
