package io.varve.statemachine.store;

import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;

/**
 * A column family of an open store.
 *
 * @param id its id in a write batch
 */
record Family(RocksDB db, ColumnFamilyHandle handle, int id) {
  Family(RocksDB db, ColumnFamilyHandle handle) {
    this(db, handle, handle.getID());
  }

  void setOptions(MutableColumnFamilyOptions options) {
    Column.run(() -> db.setOptions(handle, options));
  }
}
