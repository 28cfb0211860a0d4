package io.varve.statemachine.store.column;

import com.google.protobuf.ByteString;
import io.varve.proto.features.Capability;
import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.store.codec.ChainHasher;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.KeyRange;
import io.varve.statemachine.store.rocksdb.Keys;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;
import org.rocksdb.ReadOptions;

/**
 * {@code meta}: the format level, a log's state and settings, and the chain hash every {@value
 * #CHAIN_INTERVAL} positions.
 */
public final class MetaColumn extends Column {

  public static final String NAME = "meta";

  /** The number of positions between stored chain hashes. */
  public static final int CHAIN_INTERVAL = 1_024;

  private static final byte[] FORMAT_KEY = {0};
  private static final byte[] STATE_KEY = {1};
  private static final byte[] SETTINGS_KEY = {2};
  private static final int CHAIN_KEY_PREFIX = 3;
  private static final byte[] LISTED_KEY = {4};
  private static final byte[] SHARES_KEY = {14};
  private static final byte[] OMITTED_IDS_KEY = {18};
  private static final byte[] FIELDS_ERASED_KEY = {19};

  public MetaColumn(Family family, int log) {
    super(family, KeyRange.prefixed(log));
  }

  /** The store's format level; 0 for a new store. */
  public int formatLevel() {
    byte[] level = get(FORMAT_KEY);
    return level == null ? 0 : Byte.toUnsignedInt(level[0]);
  }

  /** Sets the format level. Releases that do not support it then refuse to open the store. */
  public void putFormatLevel(Batch batch, int level) {
    put(batch, FORMAT_KEY.length).write(FORMAT_KEY);
    batch.value(1).writeByte(level);
  }

  public StoreState state() {
    return findState().orElseGet(StoreState::empty);
  }

  /** The log's state; empty in a new store and for a dropped log. */
  public Optional<StoreState> findState() {
    return Optional.ofNullable(get(STATE_KEY)).map(ByteReader::new).map(MetaColumn::readState);
  }

  private static StoreState readState(ByteReader in) {
    return new StoreState(
        in.readLong(),
        in.readLong(),
        in.readLong(),
        in.readLong(),
        in.readLong(),
        in.readLong(),
        in.readBytes(ChainHasher.BYTES));
  }

  public void putState(Batch batch, StoreState state) {
    put(batch, STATE_KEY.length).write(STATE_KEY);
    ByteWriter value = batch.value(6 * Long.BYTES + ChainHasher.BYTES);
    value.writeLong(state.appliedTerm());
    value.writeLong(state.appliedIndex());
    value.writeLong(state.head());
    value.writeLong(state.recordedMicros());
    value.writeLong(state.nextSource());
    value.writeLong(state.nextLabel());
    value.write(state.chainHash());
  }

  /** The position up to which the index rows are complete; empty = always up to the head. */
  public OptionalLong listedUpTo() {
    return position(LISTED_KEY);
  }

  /** The position from which share records count; empty if the log has had none. */
  public OptionalLong sharesFrom() {
    return position(SHARES_KEY);
  }

  public void putSharesFrom(Batch batch, long position) {
    putLong(batch, SHARES_KEY, position);
  }

  /** The position from which append ids may lack their rows; empty if all have one. */
  public OptionalLong idRowsOmittedFrom() {
    return position(OMITTED_IDS_KEY);
  }

  public void putIdRowsOmittedFrom(Batch batch, long position) {
    putLong(batch, OMITTED_IDS_KEY, position);
  }

  /** Whether fields of the log's events were ever erased. */
  public boolean fieldsErased() {
    return get(FIELDS_ERASED_KEY) != null;
  }

  public void putFieldsErased(Batch batch) {
    putLong(batch, FIELDS_ERASED_KEY, 1);
  }

  private OptionalLong position(byte[] key) {
    byte[] value = get(key);
    return value == null ? OptionalLong.empty() : OptionalLong.of(new ByteReader(value).readLong());
  }

  public void putListedUpTo(Batch batch, long position) {
    putLong(batch, LISTED_KEY, position);
  }

  public Optional<LogSettings> settings() {
    byte[] value = get(SETTINGS_KEY);
    if (value == null) {
      return Optional.empty();
    }
    ByteReader in = new ByteReader(value);
    ByteString identity = in.readBytes();
    return Optional.of(new LogSettings(identity, in.readString(), in.readLong(), in.readLong()));
  }

  public void putSettings(Batch batch, LogSettings settings) {
    ByteWriter value = new ByteWriter(64);
    value.writeBytes(settings.logIdentity());
    value.writeString(settings.log());
    value.writeLong(settings.dedupWindow());
    value.writeLong(settings.scopeStepLimit());
    put(batch, SETTINGS_KEY.length).write(SETTINGS_KEY);
    batch.value(value.size()).write(value.array(), 0, value.size());
  }

  public void putChainHash(Batch batch, long position, byte[] hash) {
    put(batch, 1 + Long.BYTES).write(Keys.tagged(CHAIN_KEY_PREFIX, position));
    batch.value(hash.length).write(hash);
  }

  /** Deletes the chain hashes kept above a position. */
  public void deleteChainHashes(Batch batch, long position) {
    deleteRange(
        batch, Keys.tagged(CHAIN_KEY_PREFIX, position + 1), new byte[] {CHAIN_KEY_PREFIX + 1});
  }

  /** Deletes the chain hashes in an inclusive range of positions. */
  public void deleteChainHashes(Batch batch, long first, long last) {
    for (long at = last - last % CHAIN_INTERVAL; at >= first; at -= CHAIN_INTERVAL) {
      delete(batch, Keys.tagged(CHAIN_KEY_PREFIX, at));
    }
  }

  /** Reads a stored chain hash that must exist. */
  public ByteString chainHash(long position, ReadOptions options) {
    byte[] hash = get(options, Keys.tagged(CHAIN_KEY_PREFIX, position));
    if (hash == null) {
      throw new StoreException("no chain hash is kept at position " + position);
    }
    return ByteString.copyFrom(hash);
  }

  /** The chain hash stored at a position, if any. */
  public Optional<ByteString> chainHash(long position) {
    byte[] hash = get(Keys.tagged(CHAIN_KEY_PREFIX, position));
    return hash == null ? Optional.empty() : Optional.of(ByteString.copyFrom(hash));
  }

  /** Whether a {@code meta} key is valid in a log with this head. */
  public static boolean isExpected(byte[] key, long head) {
    if (CatalogColumn.has(key)
        || RemovalsColumn.has(key)
        || MarksColumn.has(key)
        || IndexesColumn.has(key)
        || TimersColumn.has(key)) {
      return true;
    }
    if (key.length == 1) {
      return key[0] == FORMAT_KEY[0]
          || key[0] == STATE_KEY[0]
          || key[0] == SETTINGS_KEY[0]
          || key[0] == LISTED_KEY[0]
          || key[0] == SHARES_KEY[0]
          || key[0] == OMITTED_IDS_KEY[0]
          || key[0] == FIELDS_ERASED_KEY[0];
    }
    if (key.length != 1 + Long.BYTES || key[0] != CHAIN_KEY_PREFIX) {
      return false;
    }
    long position = ByteReader.longAt(key, 1);
    return position > 0 && position <= head && position % CHAIN_INTERVAL == 0;
  }

  /**
   * Whether a row is well-formed for a non-default log. May throw if it is not. Settings are
   * decoded when read.
   */
  public static boolean isWellFormed(byte[] key, byte[] value, int formatLevel) {
    if (MarksColumn.has(key)) {
      return value.length == Long.BYTES && MarksColumn.decode(key, value).getVersion() >= 0;
    }
    return RemovalsColumn.isWellFormed(key, value)
        || TimersColumn.isWellFormed(key, value)
        || IndexesColumn.isWellFormed(key, value)
        || Arrays.equals(key, SETTINGS_KEY)
        || (Arrays.equals(key, SHARES_KEY) && value.length == Long.BYTES)
        || (Arrays.equals(key, OMITTED_IDS_KEY)
            && value.length == Long.BYTES
            && Capability.POSITION_IDS.isIn(formatLevel))
        || (Arrays.equals(key, FIELDS_ERASED_KEY) && Capability.FIELD_ERASURE.isIn(formatLevel))
        || (Arrays.equals(key, STATE_KEY) && readState(new ByteReader(value)).head() >= 0)
        || (key[0] == CHAIN_KEY_PREFIX
            && isExpected(key, Long.MAX_VALUE)
            && value.length == ChainHasher.BYTES);
  }
}
