package io.varve.node.read;

import com.google.auto.value.AutoBuilder;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * Limits of the read path.
 *
 * @param workers threads shared by all streams
 * @param maxStreams open reads and subscriptions; further callers must back off
 * @param batchEvents events per read message
 * @param batchBytes event bytes at which a message is full
 * @param windowEvents recent events cached for caught-up subscriptions
 * @param windowBytes bytes in that cache
 * @param historyCacheBytes the heap for the most often read events of sources and filters
 * @param historyDiskBytes the disk space for loaded sources; empty = a tenth of the file system
 * @param checkpointPositions positions a filter may skip before a checkpoint is sent
 * @param checkpointInterval the delay before a checkpoint reports a shorter skip
 */
public record ReadLimits(
    int workers,
    int maxStreams,
    int batchEvents,
    int batchBytes,
    int windowEvents,
    int windowBytes,
    long historyCacheBytes,
    OptionalLong historyDiskBytes,
    int checkpointPositions,
    Duration checkpointInterval) {

  public ReadLimits {
    // NodeConfigFile has the ranges of the configurable settings.
    if (batchEvents <= 0
        || batchBytes <= 0
        || windowEvents <= 0
        || windowBytes <= 0
        || checkpointPositions <= 0) {
      throw new IllegalArgumentException("bounds must be positive");
    }
  }

  /** Returns a builder with the defaults. */
  public static Builder builder() {
    return new AutoBuilder_ReadLimits_Builder()
        .workers(2)
        .maxStreams(4_096)
        .batchEvents(256)
        .batchBytes(256 << 10)
        .windowEvents(4_096)
        .windowBytes(8 << 20)
        .historyCacheBytes(128 << 20)
        .checkpointPositions(1_000)
        .checkpointInterval(Duration.ofSeconds(1));
  }

  public static ReadLimits defaults() {
    return builder().build();
  }

  public Builder toBuilder() {
    return new AutoBuilder_ReadLimits_Builder(this);
  }

  /** Events per subscription message. Each message costs both sides a thread handoff. */
  int subscriptionEvents() {
    return 4 * batchEvents;
  }

  /**
   * The size at which a subscription message is full. The same amount may be buffered for the
   * network, so that reading overlaps sending.
   */
  int subscriptionBytes() {
    return Math.max(1, batchBytes / 2);
  }

  @AutoBuilder
  public interface Builder {
    Builder workers(int value);

    Builder maxStreams(int value);

    Builder batchEvents(int value);

    Builder batchBytes(int value);

    Builder windowEvents(int value);

    Builder windowBytes(int value);

    Builder historyCacheBytes(long value);

    Builder historyDiskBytes(OptionalLong value);

    Builder checkpointPositions(int value);

    Builder checkpointInterval(Duration value);

    ReadLimits build();
  }
}
