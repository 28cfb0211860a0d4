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
 * In {@code appends}: last position → the {@link EventLocation}s of adjacent expired events, for as
 * long as their appends are remembered.
 */
public final class ExpiredLocationsColumn extends Column {
  private static final int PER_ROW = 128;

  public ExpiredLocationsColumn(Family appends, int log) {
    super(appends, KeyRange.appendIds(log));
  }

  /** Puts the landings of consecutive positions that end at {@code last}. */
  public void put(Batch batch, long last, List<EventLocation> locations) {
    ByteWriter value = new ByteWriter(1 << 10);
    for (int to = locations.size(); to > 0; to -= PER_ROW) {
      value.clear();
      long recorded = 0;
      for (int i = to - 1; i >= Math.max(0, to - PER_ROW); i--) {
        EventLocation location = locations.get(i);
        value.writeString(location.source());
        value.writeVarint(location.version());
        value.writeSignedVarint(location.recordedMicros() - recorded);
        recorded = location.recordedMicros();
      }
      put(batch, Long.BYTES).writeLong(last - (locations.size() - to));
      batch.value(value.size()).write(value.array(), 0, value.size());
    }
  }

  public Optional<EventLocation> find(long position, ReadOptions options) {
    try (RowIterator rows = rows(options)) {
      rows.seek(Keys.of(position));
      if (rows.isValid()) {
        return decode(rows.value()).stream().skip(Keys.first(rows.key()) - position).findFirst();
      }
      return Optional.empty();
    }
  }

  /** The landings of a row, the newest first. */
  public static List<EventLocation> decode(byte[] row) {
    List<EventLocation> locations = new ArrayList<>();
    long recorded = 0;
    for (ByteReader in = new ByteReader(row); in.remaining() > 0; ) {
      EventLocation location =
          new EventLocation(in.readString(), in.readVarint(), recorded + in.readSignedVarint());
      locations.add(location);
      recorded = location.recordedMicros();
    }
    return locations;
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
