package io.varve.node.scrub;

import io.varve.metrics.Metrics;
import io.varve.node.scheduling.Job;
import io.varve.node.scheduling.Time;
import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.scrub.FileChecksum;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically verifies the checksums of a node's data files in the background.
 *
 * <p>A pass runs from the oldest file to the newest. The files are immutable, so a modification
 * time serves as the resume point, and passes complete even if the node restarts often.
 */
public final class Scrub implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Scrub.class);

  /** Keeps a small store, which is read in seconds, from being scrubbed continuously. */
  private static final Duration BETWEEN_PASSES = Duration.ofDays(1);

  /** Corruption is rechecked after this delay, because files are truncated before deletion. */
  private static final Duration RECHECK_DELAY = Duration.ofSeconds(2);

  /** The retry delay after a failed pass, for example if the files cannot be listed. */
  private static final Duration AFTER_FAILURE = Duration.ofMinutes(10);

  /** How often progress is saved; work since then is repeated after a crash. */
  private static final long STORE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final List<ScrubTarget> targets;
  private final Path progressFile;
  private final Throttle throttle;
  private final Job job;
  private final AtomicLong damagedFiles = new AtomicLong();
  private volatile ScrubProgress progress;

  private record Entry(CheckedFile file, ScrubTarget target, long changedMillis) {}

  /** Identifies hard links to one file with the same expected content. */
  private record Content(Object fileKey, long bytes, long crc32c) {}

  private Scrub(
      List<ScrubTarget> targets,
      long bytesPerSecond,
      Path progressFile,
      BooleanSupplier mayRead,
      Time time) {
    this.targets = List.copyOf(targets);
    this.progressFile = progressFile;
    this.progress = ScrubProgress.load(progressFile);
    this.job = new Job("scrub", time);
    this.throttle = new Throttle(job, bytesPerSecond, mayRead);
  }

  /**
   * Starts or resumes scrubbing.
   *
   * @param targets the files to verify
   * @param bytesPerSecond the maximum read rate; 0 = disabled
   * @param progressFile where progress is saved
   * @param mayRead whether disk bandwidth is available; called often, must be cheap
   */
  public static Scrub start(
      List<ScrubTarget> targets,
      long bytesPerSecond,
      Path progressFile,
      BooleanSupplier mayRead,
      Time time) {
    Scrub scrub = new Scrub(targets, bytesPerSecond, progressFile, mayRead, time);
    if (bytesPerSecond > 0) {
      scrub.job.repeat(AFTER_FAILURE, scrub::run);
    }
    return scrub;
  }

  /** Registers the scrub's metrics. */
  public void measure(Metrics metrics) {
    metrics.gauge(
        "varve_scrub_last_pass_time_seconds",
        "When the scrub last finished reading everything on the disk; 0 = never.",
        () -> progress.wholeMillis() / 1e3);
    metrics.counted(
        "varve_scrub_read_bytes_total", "Bytes that the scrub has read.", throttle::bytes);
    metrics.counted(
        "varve_scrub_damaged_files_total",
        "Files that the scrub has found damaged.",
        damagedFiles::get);
  }

  private Duration run() {
    if (!progress.isUnderWay()) {
      job.sleep(untilNextPass());
      progress = progress.begin(System.currentTimeMillis());
    }
    try {
      pass();
    } finally {
      progress.store(progressFile);
    }
    return Duration.ZERO;
  }

  private Duration untilNextPass() {
    long since = System.currentTimeMillis() - progress.begunMillis();
    // The clock may have been set back.
    return since < 0 || since > BETWEEN_PASSES.toMillis()
        ? Duration.ZERO
        : BETWEEN_PASSES.minusMillis(since);
  }

  private void pass() {
    // Wait until reading is allowed.
    throttle.accept(0);
    Set<Content> sound = new HashSet<>();
    long damagedBefore = damagedFiles.get();
    long storedNanos = job.nanoTime();
    for (Entry entry : files()) {
      check(entry, sound);
      progress = progress.through(entry.changedMillis());
      if (job.nanoTime() - storedNanos > STORE_NANOS) {
        progress.store(progressFile);
        storedNanos = job.nanoTime();
      }
    }
    progress = progress.end(System.currentTimeMillis());
    progress.store(progressFile);
    long damaged = damagedFiles.get() - damagedBefore;
    LOG.info("Scrub pass finished: {} files are damaged", damaged);
  }

  /** Returns the remaining files of this pass, oldest first. */
  private List<Entry> files() {
    List<Entry> entries = new ArrayList<>();
    for (ScrubTarget target : targets) {
      for (CheckedFile file : target.files()) {
        try {
          long changed = Files.getLastModifiedTime(file.path()).toMillis();
          if (changed >= progress.doneMillis()) {
            entries.add(new Entry(file, target, changed));
          }
        } catch (IOException e) {
          LOG.debug("{} is gone", file.path(), e);
        }
      }
    }
    entries.sort(Comparator.comparingLong(Entry::changedMillis));
    return entries;
  }

  private void check(Entry entry, Set<Content> sound) {
    Path path = entry.file().path();
    try {
      Content content = content(entry.file());
      if (content != null && sound.contains(content)) {
        return; // The store and its snapshots share files.
      }
      try {
        entry.file().check(throttle);
      } catch (CorruptStoreException e) {
        job.sleep(RECHECK_DELAY);
        entry.file().check(throttle);
      }
      if (content != null) {
        sound.add(content);
      }
    } catch (CorruptStoreException e) {
      damagedFiles.incrementAndGet();
      LOG.error("{} is damaged: {}", path, e.getMessage());
      entry.target().onDamage(path, e);
    } catch (NoSuchFileException e) {
      LOG.debug("{} is gone", path);
    } catch (IOException e) {
      LOG.warn("The scrub cannot open {}: {}", path, e.toString());
    }
  }

  private static @Nullable Content content(CheckedFile file) throws IOException {
    Object fileKey = Files.readAttributes(file.path(), BasicFileAttributes.class).fileKey();
    return file instanceof FileChecksum whole && fileKey != null
        ? new Content(fileKey, whole.bytes(), whole.crc32c())
        : null;
  }

  /** Stops the scrub, which saves its progress. */
  @Override
  public void close() {
    job.stop();
    job.join();
  }
}
