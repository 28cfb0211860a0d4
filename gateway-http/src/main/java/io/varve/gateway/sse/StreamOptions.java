package io.varve.gateway.sse;

import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Limits and timeouts of {@link StreamService}. Immutable.
 *
 * @param maxStreams the maximum number of open streams; further requests get 429. Default 10,000
 * @param maxStreamsPerClient the maximum per client; ignored in open mode, where callers are
 *     anonymous. Default 32
 * @param maxSelections how many distinct selections (a source, up to 16 sources, or a filter) get
 *     their own upstream subscription; the rest share one subscription to the whole log, filtered
 *     by the gateway. Default 64
 * @param bufferBytes the total size of send buffers, excluding {@code ringBytes}. Streams get equal
 *     shares, from 4 KiB to {@code streamBufferBytes}. A stream that exceeds its share catches up
 *     at its client's pace. Default 64 MiB
 * @param streamBufferBytes the maximum send buffer of one stream. Default 256 KiB
 * @param ringBytes the size of the buffers of recent events for new and slow streams: half for the
 *     whole log, half for the selections. Default 32 MiB
 * @param readers the number of threads for catch-up reads. Default 4
 * @param heartbeat the idle time before a heartbeat comment is sent. Default 15 s
 * @param recheck the interval for reauthenticating each token in use. Default 5 s
 * @param expiryNotice how long before token expiry the client is notified, once. Default 60 s
 * @param checkpointPositions the maximum positions without a match before a checkpoint is sent.
 *     Default 10,000
 * @param checkpointInterval the time after which a checkpoint is sent for fewer positions. Default
 *     30 s
 * @param linger how long an unused upstream subscription is kept for reuse. Default 10 s
 * @param stallLimit how long a client may consume nothing before it is disconnected; it can resume
 *     later. A dead peer holds its slot for this long. Default 2 min
 * @param drain the timeout for sending a stream's final frames. Default 5 s
 */
public record StreamOptions(
    int maxStreams,
    int maxStreamsPerClient,
    int maxSelections,
    long bufferBytes,
    int streamBufferBytes,
    long ringBytes,
    int readers,
    Duration heartbeat,
    Duration recheck,
    Duration expiryNotice,
    int checkpointPositions,
    Duration checkpointInterval,
    Duration linger,
    Duration stallLimit,
    Duration drain) {

  /** The minimum buffer share of a stream. */
  static final int MIN_SHARE_BYTES = 4 << 10;

  private static final int MIB = 1 << 20;

  public StreamOptions {
    requireAtLeast(maxStreams, 1, "maxStreams");
    requireAtLeast(maxStreamsPerClient, 1, "maxStreamsPerClient");
    requireAtLeast(maxSelections, 0, "maxSelections");
    requireAtLeast(bufferBytes, MIN_SHARE_BYTES, "bufferBytes");
    requireAtLeast(streamBufferBytes, MIN_SHARE_BYTES, "streamBufferBytes");
    requireAtLeast(ringBytes, 0, "ringBytes");
    requireAtLeast(readers, 1, "readers");
    requirePositive(heartbeat, "heartbeat");
    requirePositive(recheck, "recheck");
    requirePositive(expiryNotice, "expiryNotice");
    requireAtLeast(checkpointPositions, 2, "checkpointPositions");
    requirePositive(checkpointInterval, "checkpointInterval");
    requirePositive(linger, "linger");
    requirePositive(stallLimit, "stallLimit");
    requirePositive(drain, "drain");
  }

  /** Returns the default options. */
  public static StreamOptions defaults() {
    return new StreamOptions(
        10_000,
        32,
        64,
        64L * MIB,
        256 << 10,
        32L * MIB,
        4,
        Duration.ofSeconds(15),
        Duration.ofSeconds(5),
        Duration.ofSeconds(60),
        10_000,
        Duration.ofSeconds(30),
        Duration.ofSeconds(10),
        Duration.ofMinutes(2),
        Duration.ofSeconds(5));
  }

  /** Returns a copy with the given stream limits. */
  public StreamOptions withMaxStreams(int newMaxStreams, int newMaxStreamsPerClient) {
    return with(
        copy -> {
          copy.maxStreams = newMaxStreams;
          copy.maxStreamsPerClient = newMaxStreamsPerClient;
        });
  }

  /** Returns a copy with the given {@link #maxSelections}. */
  public StreamOptions withMaxSelections(int newMaxSelections) {
    return with(copy -> copy.maxSelections = newMaxSelections);
  }

  /** Returns a copy with the given send buffer sizes. */
  public StreamOptions withBufferBytes(long newBufferBytes, int newStreamBufferBytes) {
    return with(
        copy -> {
          copy.bufferBytes = newBufferBytes;
          copy.streamBufferBytes = newStreamBufferBytes;
        });
  }

  /** Returns a copy with the given {@link #ringBytes}. */
  public StreamOptions withRingBytes(long newRingBytes) {
    return with(copy -> copy.ringBytes = newRingBytes);
  }

  /** Returns a copy with the given number of catch-up threads. */
  public StreamOptions withReaders(int newReaders) {
    return with(copy -> copy.readers = newReaders);
  }

  /** Returns a copy with the given heartbeat interval. */
  public StreamOptions withHeartbeat(Duration newHeartbeat) {
    return with(copy -> copy.heartbeat = newHeartbeat);
  }

  /** Returns a copy with the given {@link #recheck} and {@link #expiryNotice}. */
  public StreamOptions withRecheck(Duration newRecheck, Duration newExpiryNotice) {
    return with(
        copy -> {
          copy.recheck = newRecheck;
          copy.expiryNotice = newExpiryNotice;
        });
  }

  /** Returns a copy with the given checkpoint thresholds. */
  public StreamOptions withCheckpoints(int newCheckpointPositions, Duration newCheckpointInterval) {
    return with(
        copy -> {
          copy.checkpointPositions = newCheckpointPositions;
          copy.checkpointInterval = newCheckpointInterval;
        });
  }

  /** Returns a copy with the given linger time. */
  public StreamOptions withLinger(Duration newLinger) {
    return with(copy -> copy.linger = newLinger);
  }

  /** Returns a copy with the given stall timeout. */
  public StreamOptions withStallLimit(Duration newStallLimit) {
    return with(copy -> copy.stallLimit = newStallLimit);
  }

  /** Returns a copy with the given drain timeout. */
  public StreamOptions withDrain(Duration newDrain) {
    return with(copy -> copy.drain = newDrain);
  }

  private static void requireAtLeast(long value, long min, String name) {
    if (value < min) {
      throw new IllegalArgumentException(name + " must be at least " + min + ": " + value);
    }
  }

  private static void requirePositive(Duration value, String name) {
    Objects.requireNonNull(value, name);
    if (value.isNegative() || value.isZero()) {
      throw new IllegalArgumentException(name + " must be positive: " + value);
    }
  }

  private StreamOptions with(Consumer<Copy> change) {
    Copy copy = new Copy(this);
    change.accept(copy);
    return copy.build();
  }

  /** A mutable copy for the {@code with} methods. */
  private static final class Copy {
    private int maxStreams;
    private int maxStreamsPerClient;
    private int maxSelections;
    private long bufferBytes;
    private int streamBufferBytes;
    private long ringBytes;
    private int readers;
    private Duration heartbeat;
    private Duration recheck;
    private Duration expiryNotice;
    private int checkpointPositions;
    private Duration checkpointInterval;
    private Duration linger;
    private Duration stallLimit;
    private Duration drain;

    private Copy(StreamOptions of) {
      maxStreams = of.maxStreams;
      maxStreamsPerClient = of.maxStreamsPerClient;
      maxSelections = of.maxSelections;
      bufferBytes = of.bufferBytes;
      streamBufferBytes = of.streamBufferBytes;
      ringBytes = of.ringBytes;
      readers = of.readers;
      heartbeat = of.heartbeat;
      recheck = of.recheck;
      expiryNotice = of.expiryNotice;
      checkpointPositions = of.checkpointPositions;
      checkpointInterval = of.checkpointInterval;
      linger = of.linger;
      stallLimit = of.stallLimit;
      drain = of.drain;
    }

    private StreamOptions build() {
      return new StreamOptions(
          maxStreams,
          maxStreamsPerClient,
          maxSelections,
          bufferBytes,
          streamBufferBytes,
          ringBytes,
          readers,
          heartbeat,
          recheck,
          expiryNotice,
          checkpointPositions,
          checkpointInterval,
          linger,
          stallLimit,
          drain);
    }
  }
}
