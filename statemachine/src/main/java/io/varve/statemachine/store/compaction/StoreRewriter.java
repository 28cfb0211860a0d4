package io.varve.statemachine.store.compaction;

import io.varve.statemachine.StoreDiskException;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.store.LogStore;
import io.varve.statemachine.store.column.EventsColumn;
import io.varve.statemachine.store.column.MetaColumn;
import io.varve.statemachine.store.rocksdb.Column;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Compacts a store's SST files so that none contains data deleted or overwritten earlier. Not
 * thread-safe, except for {@link #cancel}. Keeps the store open until closed.
 */
public final class StoreRewriter implements AutoCloseable {
  /** RocksDB's default: 25 tables of 64 MiB. */
  private static final long DEFAULT_COMPACTION_BYTES = 1_600L << 20;

  private static final long NARROW_COMPACTION_BYTES = 16L << 20;

  private final long narrowCompactionBytes;
  private final LogStore store;
  private final RocksDB db;
  private final long sequence;
  private final CompactRangeOptions options;

  // Guarded by this.
  private boolean closed;

  public StoreRewriter(LogStore store) {
    this(store, NARROW_COMPACTION_BYTES);
  }

  StoreRewriter(LogStore store, long narrowCompactionBytes) {
    store.retain();
    this.narrowCompactionBytes = narrowCompactionBytes;
    this.store = store;
    this.db = store.families().get(MetaColumn.NAME).db();
    this.sequence = db.getLatestSequenceNumber();
    this.options =
        new CompactRangeOptions()
            .setExclusiveManualCompaction(false)
            .setCanceled(false)
            .setBottommostLevelCompaction(
                CompactRangeOptions.BottommostLevelCompaction.kForceOptimized);
  }

  /** Whether an older cursor is still open. Compaction would keep the data visible to it. */
  public boolean isHeldByReaders() {
    try {
      return db.getLongProperty("rocksdb.num-snapshots") > 0
          && db.getLongProperty("rocksdb.oldest-snapshot-sequence") < sequence;
    } catch (RocksDBException e) {
      throw Column.failed(e);
    }
  }

  /**
   * Deletes the obsolete files that nobody reads. If a lookup is the last to release a table,
   * RocksDB keeps it until its next flush or compaction. Enabling deletions makes it check now.
   *
   * @param unused an earlier result of {@link #unusedFiles}
   * @return whether each of those files has since been deleted or become live
   */
  public boolean deleteObsoleteFiles(Set<Path> unused) {
    Column.run(db::disableFileDeletions);
    Column.run(db::enableFileDeletions);
    return Collections.disjoint(unused, unusedFiles());
  }

  /** The SST files and manifests that are obsolete but not yet deleted, or not yet live. */
  public Set<Path> unusedFiles() {
    List<Path> files;
    try (Stream<Path> listed = Files.list(Path.of(db.getName()))) {
      files = listed.toList();
    } catch (IOException e) {
      throw new StoreDiskException("cannot list the store's files: " + e, e);
    }
    Set<Path> unused = new HashSet<>();
    files.stream().filter(file -> file.toString().endsWith(".sst")).forEach(unused::add);
    store.files().forEach(table -> unused.remove(table.path()));
    // Sort by length first: manifest numbers can outgrow their zero padding.
    files.stream()
        .filter(file -> file.getFileName().toString().startsWith("MANIFEST-"))
        .sorted(
            Comparator.comparingInt((Path file) -> file.toString().length())
                .thenComparing(Comparator.naturalOrder())
                .reversed())
        .skip(1)
        .forEach(unused::add);
    return unused;
  }

  /** Rewrites all tables, without regard to disk space. */
  public void everything() {
    store.flush();
    allRanges().forEach(this::compact);
  }

  /** Every column family; events come first, since they free the most space. */
  public List<TableRange> allRanges() {
    return Stream.concat(Stream.of(EventsColumn.NAME), store.families().keySet().stream())
        .distinct()
        .map(TableRange::whole)
        .toList();
  }

  /** The next slice of a range: one within {@code budgetBytes}, or else the cheapest. */
  public RewriteSlice plan(TableRange range, long budgetBytes) {
    store.flush();
    boolean leveled =
        store.statistics().columnFamilies().stream()
            .noneMatch(family -> family.name().equals(range.family) && family.mergedWhole());
    return new SlicePlanner(store.families().get(range.family), leveled, narrowCompactionBytes)
        .plan(range, budgetBytes);
  }

  /** Rewrites the tables of a slice that was just planned. */
  public void rewrite(RewriteSlice slice) {
    if (!slice.narrow()) {
      compact(slice.range());
      return;
    }
    // Without the limit, a small table with two distant keys pulls in all tables between them.
    limitCompactions(slice.range(), narrowCompactionBytes);
    try {
      compact(slice.range());
    } finally {
      limitCompactions(slice.range(), DEFAULT_COMPACTION_BYTES);
    }
  }

  private void limitCompactions(TableRange range, long bytes) {
    store
        .families()
        .get(range.family)
        .setOptions(MutableColumnFamilyOptions.builder().setMaxCompactionBytes(bytes).build());
  }

  /** The disk space that {@link #manifest} takes. */
  public long manifestBytes() {
    return plan(TableRange.whole(MetaColumn.NAME), Long.MAX_VALUE).bytes();
  }

  /** Starts a new manifest, since the old one holds the first and last keys of deleted tables. */
  public void manifest() {
    synchronized (store.manifestLock()) {
      Column.run(() -> db.setDBOptions(store.internals().rollManifest()));
      try {
        compact(TableRange.whole(MetaColumn.NAME));
      } finally {
        Column.run(() -> db.setDBOptions(store.internals().keepManifest()));
      }
    }
  }

  private void compact(TableRange range) {
    Column.run(() ->
        db.compactRange(
            store.families().get(range.family).handle(), range.first, range.last, options));
  }

  /** Aborts the running compaction, which then throws a {@link StoreException}. */
  public synchronized void cancel() {
    if (!closed) {
      options.setCanceled(true);
    }
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      options.close();
      store.release();
    }
  }
}
