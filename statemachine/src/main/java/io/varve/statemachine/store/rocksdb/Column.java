package io.varve.statemachine.store.rocksdb;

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

/** One log's key range of a column family. Subclasses define the key and value encoding. */
public abstract class Column {

  private final RocksDB db;
  private final ColumnFamilyHandle handle;
  private final int id;

  private final KeyRange range;

  protected Column(Family family, KeyRange range) {
    this.db = family.db();
    this.handle = family.handle();
    this.id = family.id();
    this.range = range;
  }

  /** Starts a put: the caller writes the key, then {@link Batch#value}, then the value. */
  protected final ByteWriter put(Batch batch, int keyLength) {
    ByteWriter key = batch.put(id, range.prefix().length + keyLength);
    key.write(range.prefix());
    return key;
  }

  /** Puts a row with an eight-byte value. */
  protected final void putLong(Batch batch, byte[] key, long value) {
    put(batch, key.length).write(key);
    batch.value(Long.BYTES).writeLong(value);
  }

  /** Puts a row that is already encoded. */
  public final void putEncoded(Batch batch, byte[] key, byte[] value) {
    put(batch, key.length).write(key);
    batch.value(value.length).write(value);
  }

  public final void delete(Batch batch, byte[] key) {
    batch.delete(id, range.whole(key));
  }

  /** Deletes the keys from one (inclusive) to another (exclusive). */
  public final void deleteRange(Batch batch, byte[] from, byte[] to) {
    batch.deleteRange(id, range.whole(from), range.whole(to));
  }

  /** Deletes all rows in a range of this column family. */
  public final void deleteAll(Batch batch, KeyRange part) {
    batch.deleteRange(id, part.first(), part.end());
  }

  public final KeyRange range() {
    return range;
  }

  /** The approximate size of its rows in table files. */
  public final long tableBytes() {
    try (Slice first = new Slice(range.first());
        Slice end = new Slice(range.end())) {
      return db.getApproximateSizes(
              handle, List.of(new Range(first, end)), SizeApproximationFlag.INCLUDE_FILES)[0];
    }
  }

  /** A number that changes whenever the column family's memtables or tables are replaced. */
  public final long layoutVersion() {
    try {
      return db.getLongProperty(handle, "rocksdb.current-super-version-number");
    } catch (RocksDBException e) {
      throw failed(e);
    }
  }

  /** The column family id, as used in a batch. */
  protected final int id() {
    return id;
  }

  protected final byte @Nullable [] get(byte[] key) {
    try {
      return db.get(handle, range.whole(key));
    } catch (RocksDBException e) {
      throw failed(e);
    }
  }

  public final byte @Nullable [] get(ReadOptions options, byte[] key) {
    try {
      return db.get(handle, options, range.whole(key));
    } catch (RocksDBException e) {
      throw failed(e);
    }
  }

  protected final List<byte @Nullable []> getAll(ReadOptions options, List<byte[]> keys) {
    try {
      return db.multiGetAsList(
          options,
          Collections.nCopies(keys.size(), handle),
          keys.stream().map(range::whole).toList());
    } catch (RocksDBException e) {
      throw failed(e);
    }
  }

  /** Reads an eight-byte value; 0 if the key is absent. */
  protected final long getLong(byte[] key) {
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

  /** Opens an iterator over the whole column family. Its keys include the log prefix. */
  public final RocksIterator iterator(ReadOptions options) {
    return db.newIterator(handle, options);
  }

  public final RowIterator rows(ReadOptions options) {
    return rows(range, options);
  }

  public final RowIterator rows(KeyRange part, ReadOptions options) {
    return new RowIterator(iterator(options), part);
  }

  /** Visits every row, in key order. */
  public final void forEach(ReadOptions options, BiConsumer<byte[], byte[]> row) {
    forEach(range, options, row);
  }

  /** Visits every row in a range of this column family, in key order. */
  public final void forEach(KeyRange part, ReadOptions options, BiConsumer<byte[], byte[]> row) {
    try (RowIterator rows = rows(part, options)) {
      for (rows.seekToFirst(); rows.isValid(); rows.next()) {
        row.accept(rows.key(), rows.value());
      }
    }
  }

  /** Returns false at the end of the data, and throws if the iterator stopped on an error. */
  public static boolean isValid(RocksIterator iterator) {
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

  /** A RocksDB call without a result. */
  public interface Call {
    void run() throws RocksDBException;
  }

  /** Runs a call, and translates its failure to a {@link StoreException}. */
  public static void run(Call call) {
    try {
      call.run();
    } catch (RocksDBException e) {
      throw failed(e);
    }
  }

  public static StoreException failed(RocksDBException e) {
    return failed("the store could not be read or written", e);
  }

  public static StoreException failed(String what, RocksDBException e) {
    String message = what + ": " + e.getMessage();
    if (isDamage(e)) {
      return new CorruptStoreException(message, e);
    }
    return is(e, Status.Code.IOError)
        ? new StoreDiskException(message, e)
        : new StoreException(message, e);
  }

  /**
   * Whether an error means corrupt or unreadable data. RocksDB reports every failed system call as
   * {@code IOError}; only the message distinguishes a failed read from a failed open, such as for
   * lack of file descriptors.
   */
  public static boolean isDamage(RocksDBException e) {
    String message = String.valueOf(e.getMessage());
    boolean failedRead =
        message.contains("While pread offset ")
            || message.contains("While reading file sequentially: ");
    return is(e, Status.Code.Corruption) || (is(e, Status.Code.IOError) && failedRead);
  }

  public static boolean is(RocksDBException e, Status.Code code) {
    return e.getStatus() != null && e.getStatus().getCode() == code;
  }
}
