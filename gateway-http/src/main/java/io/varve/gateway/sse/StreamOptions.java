package io.varve.gateway.sse;

import com.google.auto.value.AutoBuilder;
import java.time.Duration;

/**
 * Limits and timeouts of {@link StreamService}. Immutable.
 *
 * @param maxStreams the maximum number of open streams; further requests get 429
 * @param maxStreamsPerClient the maximum per client; ignored in open mode, where callers are
 *     anonymous
 * @param maxSelections how many distinct selections (a source, up to 16 sources, or a filter) get
 *     their own upstream subscription; the rest share one subscription to the whole log, filtered
 *     by the gateway
 * @param bufferBytes the total size of send buffers, excluding {@code ringBytes}. Streams get equal
 *     shares, from 4 KiB to {@code streamBufferBytes}. A stream that exceeds its share catches up
 *     at its client's pace
 * @param streamBufferBytes the maximum send buffer of one stream
 * @param ringBytes the size of the buffers of recent events for new and slow streams: half for the
 *     whole log, half for the selections
 * @param readers the number of threads for catch-up reads
 * @param heartbeat the idle time before a heartbeat comment is sent
 * @param recheck the interval for reauthenticating each token in use
 * @param expiryNotice how long before token expiry the client is notified, once
 * @param checkpointPositions the maximum positions without a match before a checkpoint is sent
 * @param checkpointInterval the time after which a checkpoint is sent for fewer positions
 * @param linger how long an unused upstream subscription is kept for reuse
 * @param stallLimit how long a client may consume nothing before it is disconnected; it can resume
 *     later. A dead peer holds its slot for this long
 * @param drain the timeout for sending a stream's final frames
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
    // GatewayConfigFile has the ranges of the configurable settings.
    requireAtLeast(maxSelections, 0, "maxSelections");
    requireAtLeast(streamBufferBytes, MIN_SHARE_BYTES, "streamBufferBytes");
    requireAtLeast(readers, 1, "readers");
    requirePositive(recheck, "recheck");
    requirePositive(expiryNotice, "expiryNotice");
    requireAtLeast(checkpointPositions, 2, "checkpointPositions");
    requirePositive(checkpointInterval, "checkpointInterval");
    requirePositive(linger, "linger");
    requirePositive(drain, "drain");
  }

  /** Returns a builder with the defaults. */
  public static Builder builder() {
    return new AutoBuilder_StreamOptions_Builder()
        .maxStreams(10_000)
        .maxStreamsPerClient(32)
        .maxSelections(64)
        .bufferBytes(64L * MIB)
        .streamBufferBytes(256 << 10)
        .ringBytes(32L * MIB)
        .readers(4)
        .heartbeat(Duration.ofSeconds(15))
        .recheck(Duration.ofSeconds(5))
        .expiryNotice(Duration.ofSeconds(60))
        .checkpointPositions(10_000)
        .checkpointInterval(Duration.ofSeconds(30))
        .linger(Duration.ofSeconds(10))
        .stallLimit(Duration.ofMinutes(2))
        .drain(Duration.ofSeconds(5));
  }

  public static StreamOptions defaults() {
    return builder().build();
  }

  public Builder toBuilder() {
    return new AutoBuilder_StreamOptions_Builder(this);
  }

  private static void requireAtLeast(long value, long min, String name) {
    if (value < min) {
      throw new IllegalArgumentException(name + " must be at least " + min + ": " + value);
    }
  }

  private static void requirePositive(Duration value, String name) {
    if (value.isNegative() || value.isZero()) {
      throw new IllegalArgumentException(name + " must be positive: " + value);
    }
  }

  @AutoBuilder
  public interface Builder {
    Builder maxStreams(int value);

    Builder maxStreamsPerClient(int value);

    Builder maxSelections(int value);

    Builder bufferBytes(long value);

    Builder streamBufferBytes(int value);

    Builder ringBytes(long value);

    Builder readers(int value);

    Builder heartbeat(Duration value);

    Builder recheck(Duration value);

    Builder expiryNotice(Duration value);

    Builder checkpointPositions(int value);

    Builder checkpointInterval(Duration value);

    Builder linger(Duration value);

    Builder stallLimit(Duration value);

    Builder drain(Duration value);

    StreamOptions build();
  }
}
