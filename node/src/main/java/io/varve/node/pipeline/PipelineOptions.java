package io.varve.node.pipeline;

import com.google.auto.value.AutoBuilder;
import io.varve.node.scheduling.Time;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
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
 * @param time the clock for deadlines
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
    Time time,
    Supplier<byte[]> saltSeeds,
    LogQuota logQuota) {

  public PipelineOptions {
    // NodeConfigFile has the ranges of the configurable settings.
    require(maxEntryAppends > 0, "maxEntryAppends");
    require(maxEntryBytes > 0, "maxEntryBytes");
    require(sweepInterval.toNanos() > 0, "sweepInterval");
  }

  /** Returns a builder with the defaults. The limits were chosen by measurement. */
  public static Builder builder() {
    return new AutoBuilder_PipelineOptions_Builder()
        .maxQueuedAppends(65_536)
        .maxQueuedBytes(64L << 20)
        .maxEntryAppends(4_096)
        .maxEntryBytes(1 << 20)
        .maxInFlight(2)
        .sweepInterval(Duration.ofMillis(25))
        .clock(InstantSource.system())
        .time(Time.SYSTEM)
        .saltSeeds(new SaltSeeds(new SecureRandom()))
        .logQuota(LogQuota.NONE);
  }

  public static PipelineOptions defaults() {
    return builder().build();
  }

  public Builder toBuilder() {
    return new AutoBuilder_PipelineOptions_Builder(this);
  }

  private static void require(boolean holds, String name) {
    if (!holds) {
      throw new IllegalArgumentException(name + " must be positive");
    }
  }

  @AutoBuilder
  public interface Builder {
    Builder maxQueuedAppends(int value);

    Builder maxQueuedBytes(long value);

    Builder maxEntryAppends(int value);

    Builder maxEntryBytes(int value);

    Builder maxInFlight(int value);

    Builder sweepInterval(Duration value);

    Builder clock(InstantSource value);

    Builder time(Time value);

    Builder saltSeeds(Supplier<byte[]> value);

    Builder logQuota(LogQuota value);

    PipelineOptions build();
  }
}
