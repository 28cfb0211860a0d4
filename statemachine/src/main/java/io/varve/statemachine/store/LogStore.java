package io.varve.statemachine.store;

import io.varve.proto.features.Capability;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.EmptyStoreException;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.StoreDiskException;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.StoreStatistics;
import io.varve.statemachine.scrub.FileChecksum;
import io.varve.statemachine.store.column.AppendsColumn;
import io.varve.statemachine.store.column.ByOriginColumn;
import io.varve.statemachine.store.column.CatalogColumn;
import io.varve.statemachine.store.column.EventsColumn;
import io.varve.statemachine.store.column.LatestColumn;
import io.varve.statemachine.store.column.MetaColumn;
import io.varve.statemachine.store.column.NamesColumn;
import io.varve.statemachine.store.column.OriginsColumn;
import io.varve.statemachine.store.column.SourcesColumn;
import io.varve.statemachine.store.index.BySourceColumn;
import io.varve.statemachine.store.index.LabelsColumn;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.ColumnOptions;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.NativeLibrary;
import io.varve.statemachine.store.rocksdb.NativeResources;
import io.varve.statemachine.store.rocksdb.RocksDbInternals;
import io.varve.statemachine.store.rocksdb.StoreFiles;
import io.varve.statemachine.store.rocksdb.StoreMeter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rocksdb.Cache;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactionStyle;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.HistogramType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;
import org.rocksdb.Statistics;
import org.rocksdb.StatsLevel;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * An open RocksDB database and its column families.
 *
 * <p>The store is reference-counted so that native memory is not freed during a read: {@link
 * #close} refuses new references, and the last release closes the database. Any thread that holds a
 * reference may read; only one thread may write.
 */
public final class LogStore implements AutoCloseable {

  private static final String UNUSED_DEFAULT =
      new String(RocksDB.DEFAULT_COLUMN_FAMILY, StandardCharsets.UTF_8);

  private static final long INFO_LOG_BYTES = 4 << 20;
  private static final long SYNC_BYTES = 1 << 20;

  /** A read-only store opens files on demand, and keeps at most this many open. */
  private static final int OPEN_FILES_TO_READ = 1_000;

  private static final long READERS_WRITE_BUFFER_BYTES = 1 << 20;

  /** The manifest's preallocation. RocksDB's default is 4 MiB at each start, for a few KiB. */
  private static final long MANIFEST_BYTES = 64 << 10;

  private static final int MAX_OPENING_THREADS = 16;
  private static final int FILES_PER_OPENING_THREAD = 16;

  private final NativeResources natives;
  private final RocksDbInternals internals;
  private final RocksDB db;
  private final StoreMeter meter;
  private final boolean flushOnClose;
  private final WriteOptions writeOptions;
  private final FlushOptions flushOptions;
  private final ReadOptions listReads;
  private final ReadOptions scanReads;
  private final ReadOptions wholeReads;
  private final List<ColumnFamilyHandle> handles;

  private final Map<String, Family> families = new HashMap<>();
  private final BySourceColumn bySource;
  private final LabelsColumn labels;
  private final CatalogColumn catalog;
  private final LogColumns defaultLog;

  private final Object manifestLock = new Object();
  private boolean compactionsPaused;
  private final RecentErasures recentErasures = new RecentErasures();
  private final RecentChanges recentChanges;
  private final RecentIds recentIds;
  private final AtomicLong multiGets = new AtomicLong();
  private final AtomicBoolean closed = new AtomicBoolean();

  /** The reference count, including one until {@link #close}; 0 = the database is closed. */
  private final AtomicLong references = new AtomicLong(1);

  private LogStore(
      NativeResources natives,
      RocksDbInternals internals,
      RocksDB db,
      Map<String, ColumnFamilyHandle> columns,
      StoreMeter meter,
      StoreOptions options) {
    this.natives = natives;
    this.internals = internals;
    this.db = db;
    this.meter = meter;
    this.flushOnClose = options.flushOnClose();
    this.recentChanges = new RecentChanges(options);
    this.recentIds = new RecentIds(options);
    this.handles = List.copyOf(columns.values());
    this.writeOptions = natives.keep(new WriteOptions()).setDisableWAL(true);
    this.flushOptions = natives.keep(new FlushOptions()).setWaitForFlush(true);
    this.listReads = natives.keep(new ReadOptions()).setPrefixSameAsStart(true);
    this.scanReads = natives.keep(new ReadOptions()).setFillCache(false);
    this.wholeReads = natives.keep(new ReadOptions()).setFillCache(false).setTotalOrderSeek(true);
    columns.forEach((name, handle) -> families.put(name, new Family(db, handle)));
    this.bySource = new BySourceColumn(families.get(BySourceColumn.NAME));
    this.labels = new LabelsColumn(families.get(LabelsColumn.NAME));
    this.catalog = new CatalogColumn(families.get(MetaColumn.NAME));
    this.defaultLog = new LogColumns(this, 0, families);
  }

  /**
   * Opens the store in a directory, creating it if missing.
   *
   * @throws CorruptStoreException if it is corrupt
   * @throws StoreDiskException on an I/O error that may be temporary, such as a held lock
   * @throws StoreException if it has an unknown format
   */
  public static LogStore open(Path directory, StoreOptions options) {
    NativeResources natives = new NativeResources();
    try {
      Files.createDirectories(directory);
      NativeLibrary.load(directory);
      LogStore store = open(directory, options, natives, RocksDB::open);
      store.requireKnownFormat(options.formatLevel());
      if (store.formatLevel() == 0) {
        store.writeFirstFormat();
      }
      return store;
    } catch (RocksDBException | IOException e) {
      natives.close();
      throw cannotOpen(directory, e);
    } catch (RuntimeException e) {
      natives.close();
      throw e;
    }
  }

  /**
   * Opens the flushed state of a store without a writer: a checkpoint, or a stopped node's store.
   *
   * @throws EmptyStoreException if nothing was ever flushed to it
   * @throws StoreException if it is missing, unreadable or of an unknown format
   */
  static LogStore openReadOnly(Path directory) {
    NativeLibrary.load();
    NativeResources natives = new NativeResources();
    try {
      StoreOptions options =
          StoreOptions.builder()
              .flushOnClose(false)
              .writeBufferBytes(READERS_WRITE_BUFFER_BYTES)
              .build();
      LogStore store =
          open(
              directory,
              options,
              natives,
              (database, path, columns, handles) ->
                  RocksDB.openReadOnly(
                      database.setCreateIfMissing(false).setMaxOpenFiles(OPEN_FILES_TO_READ),
                      path,
                      columns,
                      handles));
      store.requireKnownFormat(options.formatLevel());
      if (store.formatLevel() == 0) {
        throw new EmptyStoreException("nothing was ever flushed to the store in " + directory);
      }
      return store;
    } catch (RocksDBException e) {
      natives.close();
      throw cannotOpen(directory, e);
    } catch (RuntimeException e) {
      natives.close();
      throw e;
    }
  }

  /**
   * Lists a checkpoint's SST files with the checksums recorded when they were written. This also
   * verifies that the checkpoint can be opened.
   *
   * @throws CorruptStoreException if the checkpoint, and hence its store, is corrupt
   */
  public static List<FileChecksum> tables(Path checkpoint) {
    try (StoreContents store = StoreContents.open(checkpoint, row -> {})) {
      return store.tables();
    }
  }

  private static StoreException cannotOpen(Path directory, Exception cause) {
    String message = "cannot open the store in " + directory + ": " + cause.getMessage();
    if (cause instanceof RocksDBException e) {
      if (Column.isDamage(e) || namesNoManifest(directory)) {
        return new CorruptStoreException(message, cause);
      }
      if (!Column.is(e, Status.Code.IOError)) {
        return new StoreException(message, cause);
      }
    }
    return new StoreDiskException(message, cause);
  }

  /** Whether CURRENT names a missing manifest, which RocksDB reports as a plain I/O error. */
  private static boolean namesNoManifest(Path directory) {
    try {
      String name = Files.readString(directory.resolve("CURRENT"), StandardCharsets.ISO_8859_1);
      return !Files.exists(directory.resolve(name.strip()));
    } catch (IOException | InvalidPathException e) {
      return false;
    }
  }

  /** Opens RocksDB, either read-write or read-only. */
  private interface Opening {
    RocksDB open(
        DBOptions options,
        String path,
        List<ColumnFamilyDescriptor> columns,
        List<ColumnFamilyHandle> handles)
        throws RocksDBException;
  }

  private static LogStore open(
      Path directory, StoreOptions options, NativeResources natives, Opening opening)
      throws RocksDBException {
    RocksDbInternals internals = RocksDbInternals.resolve();
    Cache cache = natives.keep(ColumnOptions.blockCache(options.blockCacheBytes()));
    Map<String, ColumnFamilyOptions> columns =
        columns(new ColumnOptions(natives, cache, options.writeBufferBytes()));
    List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
    columns.forEach((name, columnOptions) ->
        descriptors.add(
            new ColumnFamilyDescriptor(name.getBytes(StandardCharsets.UTF_8), columnOptions)));
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    // Counters only: without histograms, RocksDB does not read the clock for each operation.
    Statistics counters = natives.keep(new Statistics(EnumSet.allOf(HistogramType.class)));
    counters.setStatsLevel(StatsLevel.EXCEPT_DETAILED_TIMERS);
    RocksDB db =
        natives.keep(
            opening.open(
                databaseOptions(options, natives)
                    .setStatistics(counters)
                    .setMaxFileOpeningThreads(openingThreads(directory)),
                directory.toString(),
                descriptors,
                handles));
    Map<String, ColumnFamilyHandle> opened = new LinkedHashMap<>();
    int i = 0;
    for (String name : columns.keySet()) {
      opened.put(name, natives.keep(handles.get(i++)));
    }
    Map<String, ColumnFamilyHandle> metered = new LinkedHashMap<>(opened);
    metered.remove(UNUSED_DEFAULT);
    Set<String> mergedWhole =
        columns.entrySet().stream()
            .filter(column -> column.getValue().compactionStyle() == CompactionStyle.UNIVERSAL)
            .map(Map.Entry::getKey)
            .collect(Collectors.toUnmodifiableSet());
    StoreMeter meter = new StoreMeter(db, metered, cache, counters, options, mergedWhole);
    return new LogStore(natives, internals, db, opened, meter, options);
  }

  private static Map<String, ColumnFamilyOptions> columns(ColumnOptions options) {
    Map<String, ColumnFamilyOptions> columns = new LinkedHashMap<>();
    columns.put(UNUSED_DEFAULT, options.scanned());
    columns.put(EventsColumn.NAME, options.events());
    columns.put(AppendsColumn.NAME, options.byPosition());
    columns.put(SourcesColumn.NAME, options.lookedUp());
    columns.put(BySourceColumn.NAME, options.manyLists());
    columns.put(NamesColumn.NAME, options.lookedUp());
    columns.put(LabelsColumn.NAME, options.appendedLists());
    columns.put(LatestColumn.NAME, options.listed());
    columns.put(OriginsColumn.NAME, options.lookedUp());
    columns.put(ByOriginColumn.NAME, options.appendedLists());
    columns.put(MetaColumn.NAME, options.byPosition());
    return columns;
  }

  private static DBOptions databaseOptions(StoreOptions options, NativeResources natives) {
    // The Java API has no setter for whole-file checksums.
    Properties checksums = new Properties();
    checksums.setProperty("file_checksum_gen_factory", "FileChecksumGenCrc32cFactory");
    return natives
        .keep(DBOptions.getDBOptionsFromProps(checksums))
        .setCreateIfMissing(true)
        .setCreateMissingColumnFamilies(true)
        // Without a write-ahead log, only atomic flushes keep all column families at one Raft
        // index.
        .setAtomicFlush(true)
        .setAvoidFlushDuringShutdown(true)
        .setDbWriteBufferSize(options.writeBufferBytes())
        // There is only one writer.
        .setAllowConcurrentMemtableWrite(false)
        .setBytesPerSync(SYNC_BYTES)
        .setManifestPreallocationSize(MANIFEST_BYTES)
        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
        .setMaxLogFileSize(INFO_LOG_BYTES)
        .setKeepLogFileNum(2)
        .setStatsDumpPeriodSec(0)
        .setStatsPersistPeriodSec(0);
  }

  /**
   * The number of threads that open SST files. RocksDB starts that many for every column family,
   * however small, which dominates the time to open a small store.
   */
  private static int openingThreads(Path directory) {
    String[] tables = directory.toFile().list((parent, name) -> name.endsWith(".sst"));
    int files = tables == null ? 0 : tables.length;
    return Math.min(MAX_OPENING_THREADS, 1 + files / FILES_PER_OPENING_THREAD);
  }

  private void requireKnownFormat(int known) {
    if (formatLevel() > known) {
      throw new StoreException(
          "the store has format " + formatLevel() + "; this version of Varve reads " + known);
    }
  }

  private void writeFirstFormat() {
    Batch batch = new Batch();
    defaultLog.meta().putFormatLevel(batch, Capability.FIRST_LEVEL);
    write(batch);
  }

  /** The store's active format level. */
  public int formatLevel() {
    return defaultLog.meta().formatLevel();
  }

  /** The default log, whose state also holds the store's applied index. */
  public LogColumns defaultLog() {
    return defaultLog;
  }

  /** The log with a number; 0 = the default log. */
  public LogColumns log(int number) {
    return number == 0 ? defaultLog : new LogColumns(this, number, families);
  }

  /** The non-default logs that the store has completely, in name order. */
  public List<CatalogEntry> otherLogs() {
    return otherLogs(CatalogEntry::isComplete);
  }

  public List<CatalogEntry> otherLogs(Predicate<CatalogEntry> filter) {
    return catalog.list("", "", Integer.MAX_VALUE, filter, scanReads);
  }

  /** The default log, followed by the {@link #otherLogs}. */
  public List<LogColumns> allLogs() {
    return Stream.concat(Stream.of(defaultLog), otherLogs().stream().map(log -> log(log.number())))
        .toList();
  }

  /** The number of lookups and iterator moves since the store was opened. */
  long entriesRead() {
    return meter.entriesRead();
  }

  public StoreStatistics statistics() {
    return meter.read();
  }

  /**
   * Pauses or resumes RocksDB's own compactions of leveled column families; running ones finish.
   * They ignore disk space, and free none while snapshots pin their input.
   */
  public synchronized void pauseCompactions(boolean pause) {
    if (pause == compactionsPaused) {
      return;
    }
    retain();
    try {
      for (StoreStatistics.ColumnFamily family : statistics().columnFamilies()) {
        // Every snapshot adds a small table to meta.
        if (!family.mergedWhole() && !family.name().equals(MetaColumn.NAME)) {
          families
              .get(family.name())
              .setOptions(
                  MutableColumnFamilyOptions.builder().setDisableAutoCompactions(pause).build());
        }
      }
      compactionsPaused = pause;
    } finally {
      release();
    }
  }

  /** The size of the SST files of {@code events}. */
  public long eventBytes() {
    return reading(
        () -> db.getColumnFamilyMetaData(families.get(EventsColumn.NAME).handle()).size());
  }

  /** The live SST files. Compactions may replace them at any time. */
  public List<CheckedFile> files() {
    return StoreFiles.of(db);
  }

  public RocksDbInternals internals() {
    return internals;
  }

  public BySourceColumn bySource() {
    return bySource;
  }

  public LabelsColumn labels() {
    return labels;
  }

  public CatalogColumn catalog() {
    return catalog;
  }

  /** Runs a read while holding a reference to the store. */
  public <T> T reading(Supplier<T> read) {
    retain();
    try {
      return read.get();
    } finally {
      release();
    }
  }

  /**
   * Options for short reads, which fill the block cache. In a {@link ColumnOptions#listed} column
   * family an iterator stays within one list.
   */
  public ReadOptions listReads() {
    return listReads;
  }

  /**
   * Whether a multi-get of events should fill the block cache; true for one in sixteen. Their
   * blocks are rarely read again, and would evict the indexes. Those that are read often still get
   * in.
   */
  public boolean samplesBlocks() {
    return multiGets.getAndIncrement() % 16 == 0;
  }

  public RecentErasures recentErasures() {
    return recentErasures;
  }

  public RecentIds recentIds() {
    return recentIds;
  }

  public RecentChanges recentChanges() {
    return recentChanges;
  }

  /** Options for long scans, which do not fill the block cache. */
  public ReadOptions scanReads() {
    return scanReads;
  }

  /** The column families by name. */
  public Map<String, Family> families() {
    return Collections.unmodifiableMap(families);
  }

  /** Held while listing files or replacing the manifest, so that CURRENT names the listed one. */
  public Object manifestLock() {
    return manifestLock;
  }

  /** Options for scans of a whole column family, across lists. */
  public ReadOptions wholeReads() {
    return wholeReads;
  }

  /** Takes a RocksDB snapshot, which the caller must {@linkplain #release(Snapshot) release}. */
  Snapshot snapshot() {
    return db.getSnapshot();
  }

  void release(Snapshot snapshot) {
    db.releaseSnapshot(snapshot);
  }

  /** Applies a batch atomically. It is durable after the next flush. */
  public void write(Batch batch) {
    try (WriteBatch writes = batch.toWriteBatch()) {
      db.write(writeOptions, writes);
    } catch (RocksDBException e) {
      throw Column.failed(e);
    }
  }

  public void writeAndClear(Batch batch) {
    write(batch);
    batch.clear();
  }

  /** Writes and clears a batch that {@linkplain Batch#isLarge is large}. */
  public void writeIfLarge(Batch batch) {
    if (batch.isLarge()) {
      writeAndClear(batch);
    }
  }

  /** Blocks until all writes are durable. */
  public void flush() {
    Column.run(() -> db.flush(flushOptions, handles));
  }

  /**
   * Flushes from any thread, concurrently with writes.
   *
   * @throws LogClosedException if the store is closed
   */
  public void flushConcurrently() {
    retain();
    try {
      flush();
    } finally {
      release();
    }
  }

  /**
   * Flushes, and copies the store (hard links where possible) to a directory that must not exist.
   */
  public void checkpoint(Path target) {
    flush();
    try (Checkpoint checkpoint = Checkpoint.create(db)) {
      checkpoint.createCheckpoint(target.toString());
    } catch (RocksDBException e) {
      throw Column.failed("cannot write a checkpoint to " + target, e);
    }
  }

  /** Receives the files of a store. */
  public interface FileSink {
    /**
     * Receives one file.
     *
     * @param bytes the valid length of the file, which may still be growing
     * @throws IOException if it cannot be copied
     */
    void accept(Path file, long bytes) throws IOException;
  }

  /**
   * Visits the files of the flushed state, none of which is deleted until this returns. Writes
   * nothing, so it also works after a write failure. Thread-safe.
   *
   * @throws LogClosedException if the store is closed
   */
  public void forEachFlushedFile(FileSink sink) {
    synchronized (manifestLock) {
      nameFlushedFiles(sink);
    }
  }

  private void nameFlushedFiles(FileSink sink) {
    retain();
    try {
      db.disableFileDeletions();
      try {
        RocksDB.LiveFiles live = db.getLiveFiles(false);
        Path directory = Path.of(db.getName());
        for (String name : live.files) {
          // RocksDB returns the names with a leading slash.
          Path file = directory.resolve(name.substring(name.lastIndexOf('/') + 1));
          boolean manifest = name.contains("MANIFEST");
          sink.accept(file, manifest ? live.manifestFileSize : Files.size(file));
        }
      } finally {
        db.enableFileDeletions();
      }
    } catch (RocksDBException e) {
      throw Column.failed("cannot list the store's files", e);
    } catch (IOException e) {
      throw new StoreDiskException("cannot copy the store's files: " + e, e);
    } finally {
      release();
    }
  }

  /**
   * Keeps the native store open until {@link #release}.
   *
   * @throws LogClosedException if it was closed
   */
  public void retain() {
    while (true) {
      long held = references.get();
      if (closed.get() || held == 0) {
        throw new LogClosedException();
      }
      if (references.compareAndSet(held, held + 1)) {
        return;
      }
    }
  }

  public void release() {
    if (references.decrementAndGet() == 0) {
      natives.close();
    }
  }

  /** Whether {@link #close} was called. */
  public boolean isClosed() {
    return closed.get();
  }

  /**
   * Refuses new references, flushes if the options say so, and closes the database once the last
   * reference is released.
   */
  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      try {
        if (flushOnClose) {
          flush();
        }
      } finally {
        release();
      }
    }
  }
}
