package io.varve.statemachine.store.column;

import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.store.codec.ChainHasher;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.KeyRange;
import io.varve.statemachine.store.rocksdb.Keys;
import io.varve.statemachine.store.rocksdb.PrefixScan;
import io.varve.statemachine.store.rocksdb.RowIterator;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.rocksdb.ReadOptions;

/**
 * In {@code meta}: a log's holes, its totals of erased and expired events, and its {@linkplain
 * ExpiryMark expiry marks}.
 */
public final class RemovalsColumn extends Column {
  private static final byte HOLE = 8;
  private static final byte MARK = 9;
  private static final byte TOTALS = 10;

  public RemovalsColumn(Family meta, int log) {
    super(meta, KeyRange.prefixed(log));
  }

  /** Whether a log's {@code meta} key belongs to this column. */
  static boolean has(byte[] key) {
    return key.length > 0 && key[0] >= HOLE && key[0] <= TOTALS;
  }

  static boolean isWellFormed(byte[] key, byte[] value) {
    return switch (key[0]) {
      case HOLE ->
          key.length == 1 + Long.BYTES && value.length == 2 * Long.BYTES + 2 * ChainHasher.BYTES;
      case MARK -> value.length == Long.BYTES;
      case TOTALS -> key.length == 1 && value.length == 5 * Long.BYTES;
      default -> false;
    };
  }

  public RemovalTotals totals(ReadOptions options) {
    byte[] value = get(options, new byte[] {TOTALS});
    if (value == null) {
      return RemovalTotals.NOTHING;
    }
    ByteReader in = new ByteReader(value);
    return new RemovalTotals(
        in.readLong(), in.readLong(), in.readLong(), in.readLong(), in.readLong());
  }

  public void put(Batch batch, RemovalTotals totals) {
    put(batch, 1).writeByte(TOTALS);
    ByteWriter value = batch.value(5 * Long.BYTES);
    value.writeLong(totals.expired());
    value.writeLong(totals.newestExpired());
    value.writeLong(totals.erased());
    value.writeLong(totals.newestErased());
    value.writeLong(totals.newestUnprovable());
  }

  public void put(Batch batch, Hole hole) {
    put(batch, 1 + Long.BYTES).write(Keys.tagged(HOLE, hole.first()));
    ByteWriter value = batch.value(2 * Long.BYTES + 2 * ChainHasher.BYTES);
    value.writeLong(hole.last());
    value.writeLong(hole.recordedMicros());
    value.write(hole.hashBefore());
    value.write(hole.hashAfter());
  }

  public void delete(Batch batch, Hole hole) {
    delete(batch, Keys.tagged(HOLE, hole.first()));
  }

  public Holes holes(ReadOptions options) {
    return new Holes(rows(options));
  }

  /** Finds holes. Not thread-safe; holds native resources until closed. */
  public static final class Holes implements AutoCloseable {
    private final RowIterator rows;

    private Holes(RowIterator rows) {
      this.rows = rows;
    }

    /** The last hole that starts at or before a position. */
    public Optional<Hole> atOrBefore(long position) {
      rows.seekForPrev(Keys.tagged(HOLE, position));
      return current();
    }

    public Optional<Hole> holding(long position) {
      return atOrBefore(position).filter(hole -> hole.last() >= position);
    }

    /** The first hole that ends at or after a position. */
    public Optional<Hole> atOrAfter(long position) {
      return holding(position).or(() -> after(position));
    }

    /** The first hole that starts after a position. */
    public Optional<Hole> after(long position) {
      rows.seek(Keys.tagged(HOLE, position + 1));
      return current();
    }

    private Optional<Hole> current() {
      if (!rows.isValid() || rows.key().length != 1 + Long.BYTES || rows.key()[0] != HOLE) {
        return Optional.empty();
      }
      ByteReader in = new ByteReader(rows.value());
      return Optional.of(
          new Hole(
              ByteReader.longAt(rows.key(), 1),
              in.readLong(),
              in.readLong(),
              in.readBytes(ChainHasher.BYTES),
              in.readBytes(ChainHasher.BYTES)));
    }

    @Override
    public void close() {
      rows.close();
    }
  }

  /** A mark's position; 0 = none. */
  public long mark(ExpiryMark mark, ReadOptions options) {
    return findMark(mark, options).orElse(0);
  }

  public OptionalLong findMark(ExpiryMark mark, ReadOptions options) {
    byte[] value = get(options, markKey(mark));
    return value == null ? OptionalLong.empty() : OptionalLong.of(Keys.first(value));
  }

  /**
   * Whether the log marks tags and stream labels, which it does from its first expiry at level 8.
   */
  public boolean hasLabelMarks(ReadOptions options) {
    return findMark(ExpiryMark.Owner.APPLICATION.floor(), options).isPresent();
  }

  public void putMark(Batch batch, ExpiryMark mark, long position) {
    putLong(batch, markKey(mark), position);
  }

  public void deleteMark(Batch batch, ExpiryMark mark) {
    delete(batch, markKey(mark));
  }

  /** Caps all marks at a position. A mark above the head would report new events as missing. */
  public void lowerMarks(
      Batch batch, long position, ReadOptions options, Consumer<Batch> afterPut) {
    try (RowIterator rows = rows(options)) {
      for (rows.seek(new byte[] {MARK}); rows.isValid() && rows.key()[0] == MARK; rows.next()) {
        if (Keys.first(rows.value()) > position) {
          putLong(batch, rows.key(), position);
          afterPut.accept(batch);
        }
      }
    }
  }

  /** Selects the marks of the sources of a prefix, after a name. */
  public static PrefixScan sourceMarks(String prefix, String afterSource) {
    return new PrefixScan(
        markKey(ExpiryMark.source(prefix)), markKey(ExpiryMark.source(afterSource)));
  }

  public static String markName(byte[] key) {
    return new String(key, 2, key.length - 2, StandardCharsets.UTF_8);
  }

  public static byte[] markKey(ExpiryMark mark) {
    return ((char) MARK + mark.key()).getBytes(StandardCharsets.UTF_8);
  }
}
