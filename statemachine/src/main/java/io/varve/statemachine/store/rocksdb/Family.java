package io.varve.statemachine.store.rocksdb;

import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;

/**
 * A column family of an open store.
 *
 * @param id its id in a write batch
 */
public record Family(RocksDB db, ColumnFamilyHandle handle, int id) {
  public Family(RocksDB db, ColumnFamilyHandle handle) {
    this(db, handle, handle.getID());
  }

  public void setOptions(MutableColumnFamilyOptions options) {
    Column.run(() -> db.setOptions(handle, options));
  }
}
