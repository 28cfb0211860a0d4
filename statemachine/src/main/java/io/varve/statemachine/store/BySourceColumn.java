package io.varve.statemachine.store;

import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;

/** {@code by_source}: source number, version → the positions of that version and the next ones. */
final class BySourceColumn extends ListColumn {
  static final String NAME = "by_source";

  BySourceColumn(RocksDB db, ColumnFamilyHandle handle) {
    super(db, handle);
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
