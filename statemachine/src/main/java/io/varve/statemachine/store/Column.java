package io.varve.statemachine.store;

import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.StoreDiskException;
import io.varve.statemachine.StoreException;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Range;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.Status;

/** One log's part of a column family. Subclasses know its keys and values; nobody else does. */
abstract class Column {

  private final RocksDB db;
  private final ColumnFamilyHandle handle;
  private final int id;

  private final KeyRange range;

  Column(Family family, KeyRange range) {
    this.db = family.db();
    this.handle = family.handle();
    this.id = family.id();
    this.range = range;
  }

  /** Starts a put: the caller writes the key, then {@link Batch#value}, then the value. */
  final ByteWriter put(Batch batch, int keyLength) {
    ByteWriter key = batch.put(id, range.prefix().length + keyLength);
    key.write(range.prefix());
    return key;
  }

  final void delete(Batch batch, byte[] key) {
    batch.delete(id, range.whole(key));
  }

  /** Deletes the keys from one (inclusive) to another (exclusive). */
  final void deleteRange(Batch batch, byte[] from, byte[] to) {
    batch.deleteRange(id, range.whole(from), range.whole(to));
  }

  /** Deletes all rows in a range of this column family. */
  final void deleteAll(Batch batch, KeyRange part) {
    batch.deleteRange(id, part.first(), part.end());
  }

  final KeyRange range() {
    return range;
  }

  /** About how many bytes its rows take, in files and in memory. */
  final long approximateBytes() {
    try (Slice first = new Slice(range.first());
        Slice end = new Slice(range.end())) {
      return db.getApproximateSizes(
              handle,
              List.of(new Range(first, end)),
              SizeApproximationFlag.INCLUDE_FILES,
              SizeApproximationFlag.INCLUDE_MEMTABLES)[0];
    }
  }

  /** The id that stands for this column family in a batch. */
  final int id() {
    return id;
  }

  final byte @Nullable [] get(byte[] key) {
    try {
      return db.get(handle, range.whole(key));
    } catch (RocksDBException e) {
      throw failed(e);
    }
  }

  final byte @Nullable [] get(ReadOptions options, byte[] key) {
    try {
      return db.get(handle, options, range.whole(key));
    } catch (RocksDBException e) {
      throw failed(e);
    }
  }

  final List<byte @Nullable []> getAll(ReadOptions options, List<byte[]> keys) {
    try {
      return db.multiGetAsList(
          options,
          Collections.nCopies(keys.size(), handle),
          keys.stream().map(range::whole).toList());
    } catch (RocksDBException e) {
      throw failed(e);
    }
  }

  /** The eight-byte value of a key as a number; 0 if the key is not there. */
  final long getLong(byte[] key) {
    byte[] value = new byte[Long.BYTES];
    try {
      int length = db.get(handle, range.whole(key), value);
      if (length == RocksDB.NOT_FOUND) {
        return 0;
      }
      if (length != Long.BYTES) {
        throw new StoreException("a value of " + length + " bytes, not " + Long.BYTES);
      }
      return ByteReader.longAt(value, 0);
    } catch (RocksDBException e) {
      throw failed(e);
    }
  }

  /** Over the whole column family, with whole keys. */
  final RocksIterator iterator(ReadOptions options) {
    return db.newIterator(handle, options);
  }

  final Rows rows(ReadOptions options) {
    return new Rows(iterator(options), range);
  }

  /** Visits every row, in key order. */
  final void forEach(ReadOptions options, BiConsumer<byte[], byte[]> row) {
    forEach(range, options, row);
  }

  /** The same in a range of this column family. */
  final void forEach(KeyRange part, ReadOptions options, BiConsumer<byte[], byte[]> row) {
    try (Rows rows = new Rows(iterator(options), part)) {
      for (rows.seekToFirst(); rows.isValid(); rows.next()) {
        row.accept(rows.key(), rows.value());
      }
    }
  }

  /** Tells the end of the data from a failure to read it. */
  static boolean isValid(RocksIterator iterator) {
    if (iterator.isValid()) {
      return true;
    }
    try {
      iterator.status();
      return false;
    } catch (RocksDBException e) {
      throw failed(e);
    }
  }

  static StoreException failed(RocksDBException e) {
    return failed("the store could not be read or written", e);
  }

  static StoreException failed(String what, RocksDBException e) {
    String message = what + ": " + e.getMessage();
    if (isDamage(e)) {
      return new CorruptStoreException(message, e);
    }
    return is(e, Status.Code.IOError)
        ? new StoreDiskException(message, e)
        : new StoreException(message, e);
  }

  /**
   * Whether what is on the disk is not what was written, or the disk cannot give it back. RocksDB
   * has one status for whatever the system refuses; only its words tell a failed read from a file
   * that cannot be opened, for want of descriptors, say.
   */
  static boolean isDamage(RocksDBException e) {
    String message = String.valueOf(e.getMessage());
    boolean failedRead =
        message.contains("While pread offset ")
            || message.contains("While reading file sequentially: ");
    return is(e, Status.Code.Corruption) || (is(e, Status.Code.IOError) && failedRead);
  }

  static boolean is(RocksDBException e, Status.Code code) {
    return e.getStatus() != null && e.getStatus().getCode() == code;
  }
}
