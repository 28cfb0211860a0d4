package io.varve.statemachine.store.column;

import io.varve.statemachine.ByteReader;
import io.varve.statemachine.TimerSlot;
import io.varve.statemachine.TimerState;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.KeyRange;
import io.varve.statemachine.store.rocksdb.Keys;
import io.varve.statemachine.store.rocksdb.RowIterator;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Predicate;
import org.rocksdb.ReadOptions;

/**
 * In {@code meta}: a log's {@link TimerState}, and one row for each pending timer. The state sorts
 * first, so that scans of other rows stop before the tombstones of fired timers.
 */
public final class TimersColumn extends Column {
  private static final byte[] STATE_KEY = {12};
  private static final byte SLOT = 13;
  private static final byte[] PAUSED_KEY = {15};
  private static final int SLOT_BYTES = 1 + 2 * Long.BYTES;
  private static final int STATE_BYTES = 3 * Long.BYTES;

  public TimersColumn(Family meta, int log) {
    super(meta, KeyRange.prefixed(log));
  }

  /** Whether a log's {@code meta} key belongs to this column. */
  static boolean has(byte[] key) {
    return key.length == 1 ? key[0] == STATE_KEY[0] || key[0] == PAUSED_KEY[0] : isSlot(key);
  }

  private static boolean isSlot(byte[] key) {
    return key.length == SLOT_BYTES && key[0] == SLOT;
  }

  static boolean isWellFormed(byte[] key, byte[] value) {
    return has(key) && value.length == (key[0] == STATE_KEY[0] ? STATE_BYTES : 0);
  }

  /** The state; empty if the log has never had a timer record. */
  public Optional<TimerState> state() {
    return Optional.ofNullable(get(STATE_KEY))
        .map(ByteReader::new)
        .map(in -> new TimerState(in.readLong(), new TimerSlot(in.readLong(), in.readLong())));
  }

  public void put(Batch batch, TimerState state) {
    ByteBuffer value = ByteBuffer.allocate(STATE_BYTES).putLong(state.pending());
    value.putLong(state.next().dueMicros()).putLong(state.next().position());
    putEncoded(batch, STATE_KEY, value.array());
  }

  public void put(Batch batch, TimerSlot slot) {
    putEncoded(batch, key(slot), new byte[0]);
  }

  public void delete(Batch batch, TimerSlot slot) {
    delete(batch, key(slot));
  }

  public boolean isPaused() {
    return get(PAUSED_KEY) != null;
  }

  public void putPaused(Batch batch, boolean paused) {
    if (paused) {
      putEncoded(batch, PAUSED_KEY, new byte[0]);
    } else {
      delete(batch, PAUSED_KEY);
    }
  }

  /** Deletes the state and all slots. */
  public void clear(Batch batch) {
    deleteRange(batch, STATE_KEY, new byte[] {SLOT + 1});
  }

  /**
   * Visits the slots from one on, in order, until the visitor returns false.
   *
   * @return the slot for which it did, or {@link TimerSlot#NEVER}
   */
  public TimerSlot scan(TimerSlot from, ReadOptions options, Predicate<TimerSlot> visitor) {
    try (RowIterator rows = rows(options)) {
      for (rows.seek(key(from)); rows.isValid() && isSlot(rows.key()); rows.next()) {
        byte[] key = rows.key();
        TimerSlot slot =
            new TimerSlot(ByteReader.longAt(key, 1), ByteReader.longAt(key, 1 + Long.BYTES));
        if (!visitor.test(slot)) {
          return slot;
        }
      }
    }
    return TimerSlot.NEVER;
  }

  private static byte[] key(TimerSlot slot) {
    return ByteBuffer.allocate(SLOT_BYTES)
        .put(SLOT)
        .put(Keys.of(slot.dueMicros(), slot.position()))
        .array();
  }
}
