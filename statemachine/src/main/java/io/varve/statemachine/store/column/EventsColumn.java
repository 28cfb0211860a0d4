package io.varve.statemachine.store.column;

import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.KeyRange;
import io.varve.statemachine.store.rocksdb.Keys;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;

/** {@code events}: position → event record. This is the log itself, written in key order. */
public final class EventsColumn extends Column {

  public static final String NAME = "events";

  public EventsColumn(Family family, int log) {
    super(family, KeyRange.prefixed(log));
  }

  /** Starts a put. The caller writes {@code recordLength} bytes to the returned writer. */
  public ByteWriter put(Batch batch, long position, int recordLength) {
    put(batch, Long.BYTES).writeLong(position);
    return batch.value(recordLength);
  }

  public byte @Nullable [] find(long position) {
    return get(key(position));
  }

  /** Reads an event that must exist. */
  public StoredEvent get(long position) {
    return at(position, find(position));
  }

  /** Reads an event that must exist, with the given options. */
  public StoredEvent get(long position, ReadOptions options) {
    return at(position, get(options, key(position)));
  }

  /**
   * Reads records with one multi-get. An element is null if the options' byte limit was reached or
   * the record is unreadable; {@link #get} distinguishes the two.
   */
  public List<byte @Nullable []> findAll(List<Long> positions, ReadOptions options) {
    return getAll(options, positions.stream().map(EventsColumn::key).toList());
  }

  private static StoredEvent at(long position, byte @Nullable [] record) {
    if (record == null) {
      throw new StoreException("there is no event at position " + position);
    }
    return StoredEvent.at(position, record);
  }

  public static byte[] key(long position) {
    return Keys.of(position);
  }

  public static long position(byte[] key) {
    return Keys.first(key);
  }
}
