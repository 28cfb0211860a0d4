package io.varve.statemachine.store;

import com.google.protobuf.ByteString;
import io.varve.statemachine.FormatLevel;
import io.varve.statemachine.StoreOptions;

/**
 * The store as its one writer sees it: the format level, and the one batch in which the entry being
 * applied is written. Not thread-safe.
 */
public final class StagedStore implements AutoCloseable {
  private final LogStore store;
  private final Batch batch = new Batch();
  private final Salts salts = new Salts();
  private final ListTails tails;
  private final StagedLog log;
  private int formatLevel;

  public StagedStore(LogStore store, StoreOptions options) {
    this.store = store;
    this.formatLevel = store.formatLevel();
    this.tails = new ListTails(store, options);
    this.log = new StagedLog(this, store, options);
  }

  public StagedLog log() {
    return log;
  }

  Batch batch() {
    return batch;
  }

  Salts salts() {
    return salts;
  }

  /** The number of the active {@link FormatLevel}. */
  public int formatLevel() {
    return formatLevel;
  }

  /** Raises the format level; a lower one changes nothing. */
  public void activate(int level) {
    if (level > formatLevel) {
      if (!FormatLevel.BLOCKS.isIn(formatLevel) && FormatLevel.BLOCKS.isIn(level)) {
        store.meta().putListedUpTo(batch, log.head());
      }
      formatLevel = level;
      store.meta().putFormatLevel(batch, level);
    }
  }

  /** Derives the salts of events appended from now on from this seed. */
  public void seedSalts(ByteString seed) {
    salts.seed(seed);
  }

  /** Puts everything into the store, as of an applied entry, and returns where it stands then. */
  public StoreState commit(long term, long index) {
    StoreState state = log.stage(term, index);
    tails.write(batch, formatLevel, log.head());
    batch.clear();
    log.written();
    return state;
  }

  /** Writes what is kept in memory, between entries, so that the next opening recovers nothing. */
  public void writeTails() {
    tails.writeNow();
  }

  /** Leaves out what is not committed, and closes what reading it opened. */
  @Override
  public void close() {
    log.close();
  }
}
