package io.varve.statemachine.store.index;

import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.store.rocksdb.Family;

/** {@code labels}: label number, position → the next positions. One posting list per label. */
public final class LabelsColumn extends ListColumn {
  public static final String NAME = "labels";

  public LabelsColumn(Family family) {
    super(family);
  }

  public void add(long label, long position) {
    add(label, position, position);
  }

  @Override
  long place(ListBlock block, int index) {
    return block.get(index);
  }

  /** Writes nothing: the first position is in the key. */
  @Override
  void writeFirst(long position, ByteWriter row) {}

  @Override
  long readFirst(long start, ByteReader row) {
    return start;
  }
}
