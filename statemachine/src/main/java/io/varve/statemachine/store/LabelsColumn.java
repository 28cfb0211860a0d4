package io.varve.statemachine.store;

import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;

/** {@code labels}: label number, position → the next positions. One posting list per label. */
final class LabelsColumn extends ListColumn {
  static final String NAME = "labels";

  LabelsColumn(Family family) {
    super(family);
  }

  void add(long label, long position) {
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
