package io.varve.node.read;

import java.time.Duration;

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
    int checkpointPositions,
    Duration checkpointInterval) {

  public ReadLimits {
    if (workers <= 0
        || maxStreams <= 0
        || batchEvents <= 0
        || batchBytes <= 0
        || windowEvents <= 0
        || windowBytes <= 0
        || historyCacheBytes < 0
        || checkpointPositions <= 0) {
      throw new IllegalArgumentException("bounds must be positive");
    }
  }

  public static ReadLimits defaults() {
    return new ReadLimits(
        2, 4_096, 256, 256 << 10, 4_096, 8 << 20, 128 << 20, 1_000, Duration.ofSeconds(1));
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

  public ReadLimits withSizes(int newBatchEvents, int newWindowEvents, int newCheckpointPositions) {
    return new ReadLimits(
        workers,
        maxStreams,
        newBatchEvents,
        batchBytes,
        newWindowEvents,
        windowBytes,
        historyCacheBytes,
        newCheckpointPositions,
        checkpointInterval);
  }

  ReadLimits withCheckpointInterval(Duration newCheckpointInterval) {
    return new ReadLimits(
        workers,
        maxStreams,
        batchEvents,
        batchBytes,
        windowEvents,
        windowBytes,
        historyCacheBytes,
        checkpointPositions,
        newCheckpointInterval);
  }

  public ReadLimits withMaxStreams(int newMaxStreams) {
    return new ReadLimits(
        workers,
        newMaxStreams,
        batchEvents,
        batchBytes,
        windowEvents,
        windowBytes,
        historyCacheBytes,
        checkpointPositions,
        checkpointInterval);
  }

  public ReadLimits withWorkers(int newWorkers) {
    return new ReadLimits(
        newWorkers,
        maxStreams,
        batchEvents,
        batchBytes,
        windowEvents,
        windowBytes,
        historyCacheBytes,
        checkpointPositions,
        checkpointInterval);
  }

  public ReadLimits withHistoryCacheBytes(long bytes) {
    return new ReadLimits(
        workers,
        maxStreams,
        batchEvents,
        batchBytes,
        windowEvents,
        windowBytes,
        bytes,
        checkpointPositions,
        checkpointInterval);
  }
}
