package io.varve.statemachine.store;

import io.varve.statemachine.store.index.TailTable;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.Snapshot;

/**
 * A RocksDB snapshot and the index tails that match it. Not thread-safe; holds native resources
 * until closed.
 */
public final class StoreView implements AutoCloseable {
  /** The soft limit of the bytes that one multi-get returns. */
  private static final long MAX_BYTES = 256 << 10;

  private final LogStore store;
  private final Snapshot snapshot;
  private final TailTable sourceTails;
  private final TailTable labelTails;
  private final ReadOptions reads;
  private @Nullable ReadOptions listReads;

  @SuppressWarnings("ReferenceEquality") // tails are replaced when they are written
  public StoreView(LogStore store) {
    this.store = store;
    TailTable ofSources;
    TailTable ofLabels;
    Snapshot taken;
    while (true) {
      ofSources = store.bySource().tails();
      ofLabels = store.labels().tails();
      taken = store.snapshot();
      // Retry if the tails were written meanwhile: they may list events that the snapshot lacks.
      if (ofSources == store.bySource().tails() && ofLabels == store.labels().tails()) {
        break;
      }
      store.release(taken);
    }
    this.sourceTails = ofSources;
    this.labelTails = ofLabels;
    this.snapshot = taken;
    this.reads = new ReadOptions().setSnapshot(taken).setValueSizeSoftLimit(MAX_BYTES);
  }

  public ReadOptions reads() {
    return reads;
  }

  /** Options for iterating within one list. */
  ReadOptions listReads() {
    if (listReads == null) {
      listReads = new ReadOptions().setSnapshot(snapshot).setPrefixSameAsStart(true);
    }
    return listReads;
  }

  TailTable sourceTails() {
    return sourceTails;
  }

  TailTable labelTails() {
    return labelTails;
  }

  @Override
  public void close() {
    reads.close();
    if (listReads != null) {
      listReads.close();
    }
    store.release(snapshot);
  }
}
