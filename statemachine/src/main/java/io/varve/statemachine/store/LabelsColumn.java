package io.varve.statemachine.store;

import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;

/** {@code labels}: label number, position → the next positions. One posting list per label. */
final class LabelsColumn extends ListColumn {
  static final String NAME = "labels";

  LabelsColumn(RocksDB db, ColumnFamilyHandle handle) {
    super(db, handle);
  }

  void add(long label, long position) {
    add(label, position, position);
  }

  @Override
  long place(ListBlock block, int index) {
    return block.get(index);
  }

  /** The key has it. */
  @Override
  void writeFirst(long position, ByteWriter row) {}

  @Override
  long readFirst(long start, ByteReader row) {
    return start;
  }
}
