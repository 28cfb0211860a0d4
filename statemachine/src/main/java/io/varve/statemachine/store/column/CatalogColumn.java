package io.varve.statemachine.store.column;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.proto.v1.LogMove;
import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.KeyRange;
import io.varve.statemachine.store.rocksdb.Keys;
import io.varve.statemachine.store.rocksdb.PrefixScan;
import io.varve.statemachine.store.rocksdb.RowIterator;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.rocksdb.ReadOptions;

/** In {@code meta}: the non-default logs, and which of them have unwritten index tails. */
public final class CatalogColumn extends Column {
  private static final byte NAME = 5;
  private static final byte COUNTS = 6;
  private static final byte UNLISTED = 7;

  /**
   * Log counters.
   *
   * @param made the logs ever created, which is also the number of the newest
   * @param dropped how many of those numbers have no readable log
   */
  public record Counts(int made, int dropped) {}

  public CatalogColumn(Family meta) {
    super(meta, KeyRange.prefixed(0));
  }

  /** Whether a {@code meta} key of the default log belongs to the catalog. */
  static boolean has(byte[] key) {
    return key.length > 0 && key[0] >= NAME && key[0] <= UNLISTED;
  }

  public void put(Batch batch, CatalogEntry log) {
    byte[] key = key(log.name());
    put(batch, key.length).write(key);
    ByteString move =
        log.move().equals(CatalogEntry.NEVER_MOVED) ? ByteString.EMPTY : log.move().toByteString();
    ByteWriter value = batch.value(2 * Long.BYTES + 1 + move.size());
    value.writeLong(log.number());
    value.writeLong(log.createdMicros());
    value.writeByte(log.dropped() ? 1 : 0);
    value.write(move);
  }

  /** Replaces an entry, and updates the counts. At most once in a batch. */
  public void replace(Batch batch, CatalogEntry before, CatalogEntry after) {
    Counts counts = counts();
    int made = Math.max(counts.made(), after.number());
    int readable =
        counts.made()
            - counts.dropped()
            + (after.isReadable() ? 1 : 0)
            - (before.isReadable() ? 1 : 0);
    put(batch, after);
    put(batch, new Counts(made, made - readable));
  }

  public Optional<CatalogEntry> find(String name) {
    return Optional.ofNullable(get(key(name))).map(value -> decode(name, value));
  }

  public List<CatalogEntry> list(
      String prefix, String after, int max, Predicate<CatalogEntry> filter, ReadOptions options) {
    List<CatalogEntry> logs = new ArrayList<>();
    PrefixScan scan = new PrefixScan(key(prefix), key(after));
    try (RowIterator rows = rows(options)) {
      for (scan.start(rows); logs.size() < max && scan.contains(rows); rows.next()) {
        byte[] key = rows.key();
        CatalogEntry log =
            decode(new String(key, 1, key.length - 1, StandardCharsets.UTF_8), rows.value());
        if (filter.test(log)) {
          logs.add(log);
        }
      }
    }
    return logs;
  }

  private static byte[] key(String name) {
    return ((char) NAME + name).getBytes(StandardCharsets.UTF_8);
  }

  private static CatalogEntry decode(String name, byte[] value) {
    ByteReader in = new ByteReader(value);
    try {
      return new CatalogEntry(
          name,
          (int) in.readLong(),
          in.readLong(),
          in.readByte() != 0,
          in.remaining() == 0
              ? CatalogEntry.NEVER_MOVED
              : LogMove.parseFrom(in.readBytes(in.remaining())));
    } catch (InvalidProtocolBufferException e) {
      throw new StoreException("the catalog entry of the log " + name + " is malformed", e);
    }
  }

  public Counts counts() {
    long both = getLong(new byte[] {COUNTS});
    return new Counts((int) (both >>> Integer.SIZE), (int) both);
  }

  public void put(Batch batch, Counts counts) {
    put(batch, 1).writeByte(COUNTS);
    batch.value(Long.BYTES).writeLong((long) counts.made() << Integer.SIZE | counts.dropped());
  }

  /** Records that a log's index rows are complete only up to {@code listedUpTo}. */
  public void putUnlisted(Batch batch, int log, long listedUpTo) {
    putLong(batch, Keys.tagged(UNLISTED, log), listedUpTo);
  }

  public void deleteUnlisted(Batch batch, int log) {
    delete(batch, Keys.tagged(UNLISTED, log));
  }

  /** The positions recorded by {@link #putUnlisted}, by log number. */
  public Map<Integer, Long> unlisted(ReadOptions options) {
    Map<Integer, Long> logs = new TreeMap<>();
    PrefixScan scan = new PrefixScan(new byte[] {UNLISTED}, new byte[0]);
    try (RowIterator rows = rows(options)) {
      for (scan.start(rows); scan.contains(rows); rows.next()) {
        logs.put((int) ByteReader.longAt(rows.key(), 1), Keys.first(rows.value()));
      }
    }
    return logs;
  }
}
