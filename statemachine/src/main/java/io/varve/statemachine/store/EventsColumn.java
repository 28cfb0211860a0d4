package io.varve.statemachine.store;

import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoredEvent;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;

/** {@code events}: position → event record. The log itself; keys only grow. */
final class EventsColumn extends Column {

  static final String NAME = "events";

  EventsColumn(Family family, int log) {
    super(family, KeyRange.prefixed(log));
  }

  /** Starts a put; the caller writes the record, so many bytes, to what is returned. */
  ByteWriter put(Batch batch, long position, int recordLength) {
    put(batch, Long.BYTES).writeLong(position);
    return batch.value(recordLength);
  }

  byte @Nullable [] find(long position) {
    return get(key(position));
  }

  /** The event at a position that must be there. */
  StoredEvent get(long position) {
    return at(position, find(position));
  }

  /** The same, as some options see it. */
  StoredEvent get(long position, ReadOptions options) {
    return at(position, get(options, key(position)));
  }

  /**
   * The records at some positions, in one call. One is null if the options' limit of bytes was
   * reached, or if it cannot be read: {@link #get} then says which.
   */
  List<byte @Nullable []> findAll(List<Long> positions, ReadOptions options) {
    return getAll(options, positions.stream().map(EventsColumn::key).toList());
  }

  private static StoredEvent at(long position, byte @Nullable [] record) {
    if (record == null) {
      throw new StoreException("there is no event at position " + position);
    }
    return StoredEvent.at(position, record);
  }

  static byte[] key(long position) {
    return Keys.of(position);
  }

  static long position(byte[] key) {
    return Keys.first(key);
  }
}
