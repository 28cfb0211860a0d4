package io.varve.node.pipeline;

import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The pipeline's limits, clocks and source of randomness.
 *
 * @param maxQueuedAppends the queue's capacity; beyond it, callers are told to back off
 * @param maxQueuedBytes the queue's capacity in bytes; an empty queue accepts any append
 * @param maxEntryAppends the maximum number of appends per entry
 * @param maxEntryBytes the maximum bytes per entry; a larger append gets its own entry
 * @param maxInFlight the maximum number of outstanding entries
 * @param sweepInterval how often deadlines are checked, and so how late a timeout can be
 * @param clock the source of recorded times
 * @param nanoTime the clock for deadlines
 * @param saltSeeds supplies 16 unpredictable bytes per entry
 * @param logQuota the quota of each non-default log
 */
public record PipelineOptions(
    int maxQueuedAppends,
    long maxQueuedBytes,
    int maxEntryAppends,
    int maxEntryBytes,
    int maxInFlight,
    Duration sweepInterval,
    InstantSource clock,
    LongSupplier nanoTime,
    Supplier<byte[]> saltSeeds,
    LogQuota logQuota) {

  public PipelineOptions {
    require(maxQueuedAppends > 0, "maxQueuedAppends");
    require(maxQueuedBytes > 0, "maxQueuedBytes");
    require(maxEntryAppends > 0, "maxEntryAppends");
    require(maxEntryBytes > 0, "maxEntryBytes");
    require(maxInFlight > 0, "maxInFlight");
    require(sweepInterval.toNanos() > 0, "sweepInterval");
  }

  /** Limits chosen by measurement, the system clocks, and secure random salts. */
  public static PipelineOptions defaults() {
    return new PipelineOptions(
        65_536,
        64L << 20,
        4_096,
        1 << 20,
        2,
        Duration.ofMillis(25),
        InstantSource.system(),
        System::nanoTime,
        new SaltSeeds(new SecureRandom()),
        LogQuota.NONE);
  }

  public PipelineOptions withQueue(int appends, long bytes) {
    return new PipelineOptions(
        appends,
        bytes,
        maxEntryAppends,
        maxEntryBytes,
        maxInFlight,
        sweepInterval,
        clock,
        nanoTime,
        saltSeeds,
        logQuota);
  }

  public PipelineOptions withLogQuota(LogQuota quota) {
    return new PipelineOptions(
        maxQueuedAppends,
        maxQueuedBytes,
        maxEntryAppends,
        maxEntryBytes,
        maxInFlight,
        sweepInterval,
        clock,
        nanoTime,
        saltSeeds,
        quota);
  }

  public PipelineOptions withMaxInFlight(int entries) {
    return new PipelineOptions(
        maxQueuedAppends,
        maxQueuedBytes,
        maxEntryAppends,
        maxEntryBytes,
        entries,
        sweepInterval,
        clock,
        nanoTime,
        saltSeeds,
        logQuota);
  }

  /** Returns a copy with other clocks and another source of salts. */
  public PipelineOptions withClocksAndSalts(
      InstantSource newClock, LongSupplier newNanoTime, Supplier<byte[]> newSaltSeeds) {
    return new PipelineOptions(
        maxQueuedAppends,
        maxQueuedBytes,
        maxEntryAppends,
        maxEntryBytes,
        maxInFlight,
        sweepInterval,
        newClock,
        newNanoTime,
        newSaltSeeds,
        logQuota);
  }

  private static void require(boolean holds, String name) {
    if (!holds) {
      throw new IllegalArgumentException(name + " must be positive");
    }
  }
}
