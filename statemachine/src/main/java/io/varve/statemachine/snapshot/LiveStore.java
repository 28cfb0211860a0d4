package io.varve.statemachine.snapshot;

import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.DamageListener;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.Logs;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.snapshot.Snapshot.SnapshotFile;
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
 * A node's store, and the one reader that stays valid while a snapshot replaces it.
 *
 * <p>On disk it is a directory of generations, {@code 1}, {@code 2}, …; the highest number is the
 * live one. A snapshot becomes the next generation: prepared as {@code N.tmp}, made durable,
 * renamed to {@code N}. That one rename is the replacement, so a kill leaves either the old store
 * or the new one. The old generation stays open until the last cursor on it is closed, then its
 * files are deleted.
 *
 * <p>{@link #replace} and {@link #close} belong to the apply thread (or to nobody else running),
 * and so does what the {@link #core} reserves for one thread; {@link #reader} belongs to every
 * thread.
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

  /**
   * The generation that readers still see, while the live one has not come as far; null = the live
   * one.
   */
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
    this.generations = new Generations(core, () -> {}, damage);
    this.reader = new SwitchingReader(generations, StoreCore::reader);
  }

  /**
   * Opens the store in a directory, creating it when missing.
   *
   * @param damage hears of every read that was refused because of damage
   * @throws CorruptStoreException if it is damaged so that it cannot be opened
   */
  public static LiveStore open(Path directory, StoreOptions options, DamageListener damage) {
    FileTrees.createDirectories(directory);
    long generation = liveGeneration(directory).orElse(1L);
    for (Path path : FileTrees.children(directory)) {
      if (!path.getFileName().toString().equals(Long.toString(generation))) {
        LOG.info("deleting {}, which a replacement left", path);
        FileTrees.delete(path);
      }
    }
    StoreCore core = StoreCore.open(directory.resolve(Long.toString(generation)), options);
    FileTrees.syncDirectory(directory);
    return new LiveStore(directory, options, damage, generation, core);
  }

  /** The same, with damage only logged. */
  public static LiveStore open(Path directory, StoreOptions options) {
    return open(directory, options, (what, cause) -> LOG.error("Damaged: {}", what, cause));
  }

  /**
   * Where the live generation's files are, for tools that look at a stopped node's store; empty
   * when there is none yet.
   */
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

  /** Where the live core's files are. From any thread. */
  public Path liveDirectory() {
    return directory.resolve(Long.toString(generation));
  }

  /** The live core. */
  public StoreCore core() {
    return core;
  }

  /** Who hears of damage to the store; whoever finds some elsewhere may tell it here. */
  public DamageListener damage() {
    return damage;
  }

  /** Reads what was applied. The same object for this store's whole life. */
  public LogReader reader() {
    return reader;
  }

  /** The same for the logs beside the default one. */
  public Logs logs() {
    return new SwitchingLogs(generations);
  }

  /**
   * Makes a snapshot the live store. Cursors that are open keep reading the old one.
   *
   * @throws CorruptSnapshotException if the snapshot's files are not what they should be; the store
   *     is unchanged
   * @throws UncheckedIOException if files cannot be opened or written; the store is unchanged
   */
  public void replace(Snapshot snapshot) {
    SnapshotDirectory.verify(snapshot);
    next(
        preparing -> {
          for (SnapshotFile file : snapshot.files()) {
            adopt(snapshot.directory().resolve(file.name()), preparing, file.bytes());
          }
        });
  }

  /**
   * Opens the store anew, as it was last flushed, after its disk has failed. Readers see the old
   * one until this one has come as far: nothing that was shown is taken back.
   *
   * @throws RuntimeException if the disk still fails; the store is unchanged
   */
  public void reopen() {
    next(preparing -> core.forEachFlushedFile((file, bytes) -> adopt(file, preparing, bytes)));
  }

  /**
   * Begins an empty store, since this one is damaged. Readers see the old one until this one has
   * come as far; damage to the old one is told no more.
   */
  public void clear() {
    generations.giveUp();
    next(preparing -> {});
  }

  /**
   * Copies everything that is applied by now to a directory that must not exist (hard links where
   * possible). From any thread, beside apply, which is not held.
   *
   * @throws LogClosedException if the store is closed or replaced just now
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
      // Never written again by anyone, so both may share it.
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
    // One that could not be opened the last time.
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
      // Nobody has seen it.
      Generations.close(old);
      FileTrees.delete(replaced);
    }
    showIfAsFar();
  }

  /** To be called after each change of the live core, on its thread. */
  public void showIfAsFar() {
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
