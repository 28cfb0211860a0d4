package io.varve.node.monitoring;

import io.varve.config.HostAndPort;
import java.time.Duration;
import java.util.Optional;

/**
 * Options of the admin port.
 *
 * @param listen the bind address; empty = disabled
 * @param maxConnections connections beyond this limit are closed immediately
 * @param requestTimeout the maximum time from accepting a connection to the end of its response
 */
public record AdminOptions(
    Optional<HostAndPort> listen, int maxConnections, Duration requestTimeout) {

  public AdminOptions {
    if (maxConnections <= 0) {
      throw new IllegalArgumentException("maxConnections must be positive");
    }
    if (requestTimeout.toMillis() <= 0) {
      throw new IllegalArgumentException("requestTimeout must be positive");
    }
  }

  /**
   * Any free loopback port, 64 connections, 10 s. Loopback because the port is unauthenticated; any
   * free port because several nodes may share a machine.
   */
  public static AdminOptions defaults() {
    return new AdminOptions(
        Optional.of(new HostAndPort("127.0.0.1", 0)), 64, Duration.ofSeconds(10));
  }

  public AdminOptions withListen(HostAndPort address) {
    return new AdminOptions(Optional.of(address), maxConnections, requestTimeout);
  }

  /** Returns a copy with the admin port disabled. */
  public AdminOptions off() {
    return new AdminOptions(Optional.empty(), maxConnections, requestTimeout);
  }

  public AdminOptions withConnections(int connections, Duration timeout) {
    return new AdminOptions(listen, connections, timeout);
  }
}
