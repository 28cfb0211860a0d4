package io.varve.statemachine.snapshot;

import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.DamageListener;
import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.snapshot.StoreSnapshot.SnapshotFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's store, with a reader that stays valid when a snapshot replaces the store.
 *
 * <p>On disk it is a directory of generations {@code 1}, {@code 2}, …, of which the highest is
 * live. A snapshot is prepared as {@code N.tmp}, synced, and renamed to {@code N}. The rename is
 * atomic, so a crash leaves either the old store or the new one. The old generation is deleted
 * after its last cursor is closed.
 *
 * <p>Call {@link #replace}, {@link #close} and the single-threaded methods of {@link #core} on the
 * apply thread, or while it is not running. {@link #reader} is thread-safe.
 */
public final class LiveStore implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(LiveStore.class);
  private static final Pattern GENERATION = Pattern.compile("\\d{1,18}");
  private static final String PREPARING = ".tmp";

  private final Path directory;
  private final StoreOptions options;
  private final DamageListener damage;
  private final Generations generations;
  private final LogReader reader;
  private volatile long generation;
  private volatile StoreCore core;

  /** The generation that readers see until the live one catches up; null = the live one. */
  private volatile @Nullable Path shown;

  private LiveStore(
      Path directory,
      StoreOptions options,
      DamageListener damage,
      long generation,
      StoreCore core) {
    this.directory = directory;
    this.options = options;
    this.damage = damage;
    this.generation = generation;
    this.core = core;
    this.generations = new Generations(core, damage);
    this.reader = new SwitchingReader(generations, StoreCore::reader);
  }

  /**
   * Opens the store in a directory, creating it if missing.
   *
   * @param damage notified of every read that fails because of corruption
   * @throws CorruptStoreException if corruption prevents opening the store
   */
  public static LiveStore open(Path directory, StoreOptions options, DamageListener damage) {
    FileTrees.createDirectories(directory);
    long generation = liveGeneration(directory).orElse(1L);
    for (Path path : FileTrees.children(directory)) {
      if (!path.getFileName().toString().equals(Long.toString(generation))) {
        LOG.info("deleting {}, left over from a store replacement", path);
        FileTrees.delete(path);
      }
    }
    StoreCore core = StoreCore.open(directory.resolve(Long.toString(generation)), options);
    FileTrees.syncDirectory(directory);
    return new LiveStore(directory, options, damage, generation, core);
  }

  /** Opens the store with a damage listener that only logs. */
  public static LiveStore open(Path directory, StoreOptions options) {
    return open(directory, options, (what, cause) -> LOG.error("Damaged: {}", what, cause));
  }

  /** The live generation's directory, if any, for tools that inspect a stopped node's store. */
  public static Optional<Path> locate(Path directory) {
    return liveGeneration(directory).map(number -> directory.resolve(Long.toString(number)));
  }

  private static Optional<Long> liveGeneration(Path directory) {
    return FileTrees.children(directory).stream()
        .filter(Files::isDirectory)
        .map(path -> path.getFileName().toString())
        .filter(name -> GENERATION.matcher(name).matches())
        .map(Long::valueOf)
        .max(Long::compare);
  }

  /** The live generation's directory. Thread-safe. */
  public Path liveDirectory() {
    return directory.resolve(Long.toString(generation));
  }

  /** The live core. */
  public StoreCore core() {
    return core;
  }

  /** The store's damage listener, to which other components may also report corruption. */
  public DamageListener damage() {
    return damage;
  }

  /** The default log's reader, which is the same object across generations. */
  public LogReader reader() {
    return reader;
  }

  /** All logs, valid across generations. */
  public LogCatalog logs() {
    return new SwitchingLogs(generations, reader);
  }

  /**
   * Makes a snapshot the live store. Cursors that are open keep reading the old one.
   *
   * @throws CorruptSnapshotException if the snapshot's files are not what they should be; the store
   *     is unchanged
   * @throws UncheckedIOException if files cannot be opened or written; the store is unchanged
   */
  public void replace(StoreSnapshot snapshot) {
    SnapshotDirectory.verify(snapshot);
    next(preparing -> {
      for (SnapshotFile file : snapshot.files()) {
        adopt(snapshot.directory().resolve(file.name()), preparing, file.bytes());
      }
    });
  }

  /**
   * Reopens the store from its last flush, after a disk failure. Readers see the old generation
   * until the new one catches up, so reads never go backward.
   *
   * @throws RuntimeException if the disk still fails; the store is unchanged
   */
  public void reopen() {
    next(preparing -> core.forEachFlushedFile((file, bytes) -> adopt(file, preparing, bytes)));
  }

  /**
   * Replaces a corrupt store with an empty one. Readers see the old generation until the new one
   * catches up; its corruption is no longer reported.
   */
  public void clear() {
    generations.giveUp();
    next(preparing -> {});
  }

  /**
   * Copies the applied state to a directory that must not exist, with hard links where possible.
   * Thread-safe, and does not block apply.
   *
   * @throws LogClosedException if the store is closed or being replaced
   */
  public void copyTo(Path copy) {
    StoreCore copied = core;
    copied.flush();
    FileTrees.createDirectories(copy);
    copied.forEachFlushedFile((file, bytes) -> adopt(file, copy, bytes));
  }

  private static void adopt(Path file, Path directory, long bytes) {
    Path target = directory.resolve(file.getFileName());
    if (target.toString().endsWith(".sst")) {
      // SST files are immutable, so they can be shared.
      FileTrees.linkOrCopy(file, target);
    } else {
      FileTrees.copyStart(file, target, bytes);
    }
  }

  /** Makes the next generation the live one. */
  private void next(Consumer<Path> contents) {
    long next = generation + 1;
    Path preparing = directory.resolve(next + PREPARING);
    FileTrees.delete(preparing);
    FileTrees.createDirectories(preparing);
    contents.accept(preparing);
    FileTrees.sync(preparing);
    Path target = directory.resolve(Long.toString(next));
    // Left over if the last attempt failed to open it.
    FileTrees.delete(target);
    FileTrees.rename(preparing, target);

    Path replaced = directory.resolve(Long.toString(generation));
    StoreCore old = core;
    StoreCore opened = StoreCore.open(target, options);
    generation = next;
    core = opened;
    if (shown == null) {
      shown = replaced;
    } else {
      // Readers never saw this generation.
      Generations.close(old);
      FileTrees.delete(replaced);
    }
    switchReadersIfCaughtUp();
  }

  /**
   * Switches readers to the live core once it has caught up. Call on the apply thread after each
   * change.
   */
  public void switchReadersIfCaughtUp() {
    Path old = shown;
    if (old != null && core.appliedIndex() >= reader.appliedIndex()) {
      shown = null;
      generations.switchTo(core, () -> FileTrees.delete(old));
    }
  }

  /** The generations on disk, for tests. */
  List<String> generations() {
    return FileTrees.children(directory).stream().map(p -> p.getFileName().toString()).toList();
  }

  /** Refuses new reads and closes the store once the last cursor on it is closed. */
  @Override
  public void close() {
    if (shown != null) {
      Generations.close(core);
    }
    generations.close();
  }
}
