package io.varve.gateway.endpoints;

import com.google.auto.value.AutoBuilder;
import java.time.Duration;

/**
 * The gateway's request and connection limits.
 *
 * @param bodyBytes the maximum request body size
 * @param heldBodyBytes the total size of request bodies in flight. A body of undeclared length
 *     counts as the maximum size
 * @param heldPageBytes the total size of pages being sent
 * @param waiters concurrent long polls, each using a subscription
 * @param readers concurrent page reads, each using a thread
 * @param queuedReads queued page reads
 * @param connections open connections, including streams. Excess connections are closed immediately
 * @param requestTimeout the time from a request's headers to its response, including the body and a
 *     long poll's wait. The default exceeds the longest wait (60 s) plus the cluster deadline.
 *     Transfer progress extends it, and open streams are exempt
 * @param idleTimeout how long a connection may have no request, including while headers are still
 *     arriving. A proxy's keep-alive timeout must be shorter, or it may send a request on a
 *     connection that has just closed
 */
public record Limits(
    long bodyBytes,
    long heldBodyBytes,
    long heldPageBytes,
    int waiters,
    int readers,
    int queuedReads,
    int connections,
    Duration requestTimeout,
    Duration idleTimeout) {

  private static final long MIB = 1L << 20;

  public Limits {
    // GatewayConfigFile has the ranges of the configurable settings.
    require(bodyBytes, 1, 64 * MIB, "bodyBytes");
    require(heldPageBytes, 2L * Page.MAX_BYTES, Long.MAX_VALUE, "heldPageBytes");
    require(readers, 1, 1_024, "readers");
    require(queuedReads, 1, 1_048_576, "queuedReads");
  }

  /** Returns a builder with the defaults. */
  public static Builder builder() {
    return new AutoBuilder_Limits_Builder()
        .bodyBytes(6 * MIB)
        .heldBodyBytes(64 * MIB)
        .heldPageBytes(64 * MIB)
        .waiters(512)
        .readers(16)
        .queuedReads(1_024)
        .connections(24_000)
        .requestTimeout(Duration.ofSeconds(90))
        .idleTimeout(Duration.ofSeconds(75));
  }

  public static Limits defaults() {
    return builder().build();
  }

  public Builder toBuilder() {
    return new AutoBuilder_Limits_Builder(this);
  }

  private static void require(long value, long min, long max, String name) {
    if (value < min || value > max) {
      throw new IllegalArgumentException(name + " must be " + min + " to " + max + ": " + value);
    }
  }

  @AutoBuilder
  public interface Builder {
    Builder bodyBytes(long value);

    Builder heldBodyBytes(long value);

    Builder heldPageBytes(long value);

    Builder waiters(int value);

    Builder readers(int value);

    Builder queuedReads(int value);

    Builder connections(int value);

    Builder requestTimeout(Duration value);

    Builder idleTimeout(Duration value);

    Limits build();
  }
}
