package io.varve.statemachine.store;

/** {@code by_source}: source number, version → the positions of that version and the next ones. */
final class BySourceColumn extends ListColumn {
  static final String NAME = "by_source";

  BySourceColumn(Family family) {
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
}
