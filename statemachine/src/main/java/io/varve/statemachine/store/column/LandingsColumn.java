package io.varve.statemachine.store.column;

import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.KeyRange;
import io.varve.statemachine.store.rocksdb.Keys;
import io.varve.statemachine.store.rocksdb.RowIterator;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.rocksdb.ReadOptions;

/**
 * In {@code appends}: last position → the {@link Landing}s of adjacent expired events, for as long
 * as their appends are remembered.
 */
public final class LandingsColumn extends Column {
  private static final int PER_ROW = 128;

  public LandingsColumn(Family appends, int log) {
    super(appends, KeyRange.appendIds(log));
  }

  /** Puts the landings of consecutive positions that end at {@code last}. */
  public void put(Batch batch, long last, List<Landing> landings) {
    ByteWriter value = new ByteWriter(1 << 10);
    for (int to = landings.size(); to > 0; to -= PER_ROW) {
      value.clear();
      long recorded = 0;
      for (int i = to - 1; i >= Math.max(0, to - PER_ROW); i--) {
        Landing landing = landings.get(i);
        value.writeString(landing.source());
        value.writeVarint(landing.version());
        value.writeSignedVarint(landing.recordedMicros() - recorded);
        recorded = landing.recordedMicros();
      }
      put(batch, Long.BYTES).writeLong(last - (landings.size() - to));
      batch.value(value.size()).write(value.array(), 0, value.size());
    }
  }

  public Optional<Landing> find(long position, ReadOptions options) {
    try (RowIterator rows = rows(options)) {
      rows.seek(Keys.of(position));
      if (rows.isValid()) {
        return decode(rows.value()).stream().skip(Keys.first(rows.key()) - position).findFirst();
      }
      return Optional.empty();
    }
  }

  /** The landings of a row, the newest first. */
  public static List<Landing> decode(byte[] row) {
    List<Landing> landings = new ArrayList<>();
    long recorded = 0;
    for (ByteReader in = new ByteReader(row); in.remaining() > 0; ) {
      Landing landing =
          new Landing(in.readString(), in.readVarint(), recorded + in.readSignedVarint());
      landings.add(landing);
      recorded = landing.recordedMicros();
    }
    return landings;
  }

  /** Deletes the rows that end at or below a position. */
  public void forgetUpTo(Batch batch, long position, ReadOptions options) {
    try (RowIterator rows = rows(options)) {
      rows.seekToFirst();
      if (rows.isValid() && Keys.first(rows.key()) <= position) {
        deleteRange(batch, rows.key(), Keys.of(position + 1));
      }
    }
  }
}
