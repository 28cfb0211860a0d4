package io.varve.node.api;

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

  public ConnectionOptions {
    if (maxConnections <= 0
        || keepAliveTime.toMillis() <= 0
        || keepAliveTimeout.toMillis() <= 0
        || minClientKeepAlive.toMillis() <= 0
        || connectionIdle.toMillis() <= 0) {
      throw new IllegalArgumentException("bounds must be positive");
    }
  }

  /** 4,096 connections; ping after 30 s, timeout 10 s; client pings 1 s apart; idle 15 min. */
  public static ConnectionOptions defaults() {
    return new ConnectionOptions(
        4_096,
        Duration.ofSeconds(30),
        Duration.ofSeconds(10),
        Duration.ofSeconds(1),
        Duration.ofMinutes(15));
  }

  public ConnectionOptions withMaxConnections(int connections) {
    return new ConnectionOptions(
        connections, keepAliveTime, keepAliveTimeout, minClientKeepAlive, connectionIdle);
  }

  public ConnectionOptions withConnectionIdle(Duration idle) {
    return new ConnectionOptions(
        maxConnections, keepAliveTime, keepAliveTimeout, minClientKeepAlive, idle);
  }

  public ConnectionOptions withKeepAlive(Duration time, Duration timeout) {
    return new ConnectionOptions(maxConnections, time, timeout, minClientKeepAlive, connectionIdle);
  }
}
