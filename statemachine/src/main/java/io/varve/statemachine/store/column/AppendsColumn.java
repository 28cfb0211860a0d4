package io.varve.statemachine.store.column;

import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.store.index.LongList;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.KeyRange;
import io.varve.statemachine.store.rocksdb.Keys;
import io.varve.statemachine.store.rocksdb.RowIterator;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.rocksdb.ReadOptions;

/**
 * {@code appends}: first position → id, event digest and event count of one or more consecutive
 * appends. Keys are written in ascending order.
 */
public final class AppendsColumn extends Column {

  public static final String NAME = "appends";

  /**
   * All appends of a row start within one aligned range of this many positions, counted from 1.
   * Trimming up to a multiple of it therefore deletes whole rows.
   */
  public static final int STRETCH = 128;

  public AppendsColumn(Family family, int log) {
    super(family, KeyRange.prefixed(log));
  }

  /** Puts appends, which are in log order; with {@code blocks}, several to a row. */
  public void put(Batch batch, List<AppendRow> appends, boolean blocks) {
    int from = 0;
    for (int to = 1; to <= appends.size(); to++) {
      if (!blocks
          || to == appends.size()
          || stretch(appends.get(to)) != stretch(appends.get(from))) {
        putRow(batch, appends.subList(from, to));
        from = to;
      }
    }
  }

  private static long stretch(AppendRow append) {
    return (append.firstPosition() - 1) / STRETCH;
  }

  private void putRow(Batch batch, List<AppendRow> appends) {
    long first = appends.get(0).firstPosition();
    ByteWriter value = new ByteWriter(48 * appends.size());
    for (AppendRow append : appends) {
      if (append.firstPosition() != first) {
        value.writeVarint(append.firstPosition() - first);
      }
      value.writeLong(append.idHigh());
      value.writeLong(append.idLow());
      value.writeLong(append.digestHigh());
      value.writeLong(append.digestLow());
      value.writeVarint(append.count());
    }
    put(batch, Long.BYTES).writeLong(first);
    batch.value(value.size()).write(value.array(), 0, value.size());
  }

  /** Deletes the rows of positions above {@code after}, up to {@code upTo} inclusive. */
  public void trim(Batch batch, long after, long upTo) {
    deleteRange(batch, Keys.of(after + 1), Keys.of(upTo + 1));
  }

  /** Like {@link #trim}, but row by row, reporting each append. For short ranges. */
  public void remove(
      Batch batch, long after, long upTo, ReadOptions options, Consumer<AppendRow> removed) {
    try (RowIterator rows = rows(options)) {
      for (rows.seek(Keys.of(after + 1));
          rows.isValid() && Keys.first(rows.key()) <= upTo;
          rows.next()) {
        delete(batch, rows.key());
        decode(rows.key(), rows.value()).forEach(removed);
      }
    }
  }

  /** Clears the digest of every append that contains one of the ascending positions. */
  public void forgetDigests(Batch batch, LongList positions, ReadOptions options) {
    try (RowIterator rows = rows(options)) {
      int next = 0;
      while (next < positions.size()) {
        rows.seekForPrev(Keys.of(positions.get(next)));
        if (rows.isValid()) {
          List<AppendRow> before = decode(rows.key(), rows.value());
          List<AppendRow> after =
              before.stream()
                  .map(one ->
                      positions.hasAny(one.firstPosition(), one.lastPosition())
                          ? one.withoutDigest()
                          : one)
                  .toList();
          if (!after.equals(before)) {
            putRow(batch, after);
          }
          rows.next();
        } else {
          rows.seek(Keys.of(positions.get(next)));
        }
        next = rows.isValid() ? positions.countBelow(Keys.first(rows.key())) : positions.size();
      }
    }
  }

  public Optional<AppendRow> find(long firstPosition, ReadOptions options) {
    return AppendRow.startingAt(firstPosition, lastRowUpTo(firstPosition, options));
  }

  /** The appends of the last row that begins at or below a position, without those above it. */
  public List<AppendRow> lastRowUpTo(long position, ReadOptions options) {
    try (RowIterator rows = rows(options)) {
      rows.seekForPrev(Keys.of(position));
      return rows.isValid()
          ? decode(rows.key(), rows.value()).stream()
              .filter(append -> append.firstPosition() <= position)
              .toList()
          : List.of();
    }
  }

  /**
   * The oldest append with an id that starts above {@code after}. Stops at the append that reaches
   * {@code upTo}, since even one more row may cost a block read.
   */
  public Optional<AppendRow> search(
      long idHigh, long idLow, long after, long upTo, ReadOptions options) {
    try (RowIterator rows = rows(options)) {
      rows.seekForPrev(Keys.of(after + 1));
      if (!rows.isValid()) {
        rows.seek(Keys.of(after + 1));
      }
      for (; rows.isValid(); rows.next()) {
        for (AppendRow append : decode(rows.key(), rows.value())) {
          if (append.hasId(idHigh, idLow) && append.firstPosition() > after) {
            return Optional.of(append);
          }
          if (append.lastPosition() >= upTo) {
            return Optional.empty();
          }
        }
      }
      return Optional.empty();
    }
  }

  /** Visits every append that starts above {@code after} and up to {@code upTo}, in log order. */
  public void forEachBetween(
      long after, long upTo, ReadOptions options, Consumer<AppendRow> action) {
    try (RowIterator rows = rows(options)) {
      for (rows.seek(Keys.of(after - after % STRETCH + 1));
          rows.isValid() && Keys.first(rows.key()) <= upTo;
          rows.next()) {
        for (AppendRow append : decode(rows.key(), rows.value())) {
          if (append.firstPosition() > after && append.firstPosition() <= upTo) {
            action.accept(append);
          }
        }
      }
    }
  }

  public static List<AppendRow> decode(byte[] key, byte[] row) {
    long first = Keys.first(key);
    ByteReader in = new ByteReader(row);
    List<AppendRow> appends = new ArrayList<>();
    appends.add(read(first, in));
    while (in.remaining() > 0) {
      appends.add(read(first + in.readVarint(), in));
    }
    return appends;
  }

  private static AppendRow read(long firstPosition, ByteReader in) {
    long idHigh = in.readLong();
    long idLow = in.readLong();
    long digestHigh = in.readLong();
    long digestLow = in.readLong();
    return new AppendRow(
        firstPosition, idHigh, idLow, (int) in.readVarint(), digestHigh, digestLow);
  }
}
