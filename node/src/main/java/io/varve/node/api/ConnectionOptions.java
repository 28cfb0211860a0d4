package io.varve.node.api;

import com.google.auto.value.AutoBuilder;
import java.time.Duration;

/**
 * Connection limits and keepalive of the gRPC server. There is no maximum connection age, because
 * subscriptions may last for months.
 *
 * @param maxConnections calls on connections beyond this limit fail with RESOURCE_EXHAUSTED until
 *     another connection closes
 * @param keepAliveTime a client that is silent for this long is pinged
 * @param keepAliveTimeout if a ping is unanswered for this long, the connection is closed and its
 *     calls are cancelled
 * @param minClientKeepAlive a client that pings more often than this is disconnected
 * @param connectionIdle a connection without calls is closed after this time
 */
public record ConnectionOptions(
    int maxConnections,
    Duration keepAliveTime,
    Duration keepAliveTimeout,
    Duration minClientKeepAlive,
    Duration connectionIdle) {

  /** Returns a builder with the defaults. */
  public static Builder builder() {
    return new AutoBuilder_ConnectionOptions_Builder()
        .maxConnections(4_096)
        .keepAliveTime(Duration.ofSeconds(30))
        .keepAliveTimeout(Duration.ofSeconds(10))
        .minClientKeepAlive(Duration.ofSeconds(1))
        .connectionIdle(Duration.ofMinutes(15));
  }

  public static ConnectionOptions defaults() {
    return builder().build();
  }

  public Builder toBuilder() {
    return new AutoBuilder_ConnectionOptions_Builder(this);
  }

  @AutoBuilder
  public interface Builder {
    Builder maxConnections(int value);

    Builder keepAliveTime(Duration value);

    Builder keepAliveTimeout(Duration value);

    Builder minClientKeepAlive(Duration value);

    Builder connectionIdle(Duration value);

    ConnectionOptions build();
  }
}
