package io.varve.gateway.http;

import com.google.auto.value.AutoBuilder;
import java.time.Duration;

/**
 * The gateway's request and connection limits.
 *
 * @param bodyBytes the maximum request body size; default 6 MiB
 * @param heldBodyBytes the total size of request bodies in flight; default 64 MiB. A body of
 *     undeclared length counts as the maximum size
 * @param heldPageBytes the total size of pages being sent; default 64 MiB
 * @param waiters concurrent long polls, each using a subscription; default 512
 * @param readers concurrent page reads, each using a thread; default 16
 * @param queuedReads queued page reads; default 1,024
 * @param connections open connections, including streams; default 24,000. Excess connections are
 *     closed immediately
 * @param requestTimeout the time from a request's headers to its response, including the body and a
 *     long poll's wait; 1 s to 10 min. The default of 90 s exceeds the longest wait (60 s) plus the
 *     cluster deadline. Transfer progress extends it, and open streams are exempt
 * @param idleTimeout how long a connection may have no request, including while headers are still
 *     arriving; 1 s to 10 min, default 75 s. A proxy's keep-alive timeout must be shorter, or it
 *     may send a request on a connection that has just closed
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

  private static final Duration MIN_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration MAX_TIMEOUT = Duration.ofMinutes(10);

  private static final long MIB = 1L << 20;

  public Limits {
    require(bodyBytes, 1, 64 * MIB, "bodyBytes");
    require(heldBodyBytes, bodyBytes, Long.MAX_VALUE, "heldBodyBytes");
    require(heldPageBytes, 2L * Page.MAX_BYTES, Long.MAX_VALUE, "heldPageBytes");
    require(waiters, 1, 65_536, "waiters");
    require(readers, 1, 1_024, "readers");
    require(queuedReads, 1, 1_048_576, "queuedReads");
    require(connections, 1, 1_048_576, "connections");
    require(requestTimeout, "requestTimeout");
    require(idleTimeout, "idleTimeout");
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

  private static void require(Duration time, String name) {
    if (time.compareTo(MIN_TIMEOUT) < 0 || time.compareTo(MAX_TIMEOUT) > 0) {
      throw new IllegalArgumentException(
          name
              + " must be "
              + MIN_TIMEOUT.toSeconds()
              + " s to "
              + MAX_TIMEOUT.toMinutes()
              + " min: "
              + time);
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
