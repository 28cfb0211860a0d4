package io.varve.node.api;

import io.varve.node.security.GatewayTokens;
import java.time.Duration;

/**
 * Options of the gRPC server.
 *
 * @param maxMessageBytes the inbound message limit. It exceeds the append limit, so that an
 *     oversized append gets a precise error; gRPC rejects larger messages with RESOURCE_EXHAUSTED
 * @param maxCallsPerConnection the limit of concurrent calls per connection
 * @param blockingThreads the size of each thread pool for blocking calls
 * @param drain the grace period for open calls at shutdown
 * @param connections connection limits and keepalive
 * @param gateways the tokens that authorize gateway-only operations
 * @param clientDomain the suffix of the host names advertised to clients; empty = none
 */
public record ApiOptions(
    int maxMessageBytes,
    int maxCallsPerConnection,
    int blockingThreads,
    Duration drain,
    ConnectionOptions connections,
    GatewayTokens gateways,
    String clientDomain) {

  /** 16 MiB, 4,096 calls, 8 threads, 2 s; every caller counts as a gateway. */
  public static ApiOptions defaults() {
    return new ApiOptions(
        16 << 20,
        4_096,
        8,
        Duration.ofSeconds(2),
        ConnectionOptions.defaults(),
        GatewayTokens.none(),
        "");
  }

  public ApiOptions withDrain(Duration newDrain) {
    return new ApiOptions(
        maxMessageBytes,
        maxCallsPerConnection,
        blockingThreads,
        newDrain,
        connections,
        gateways,
        clientDomain);
  }

  public ApiOptions withConnections(ConnectionOptions newConnections) {
    return new ApiOptions(
        maxMessageBytes,
        maxCallsPerConnection,
        blockingThreads,
        drain,
        newConnections,
        gateways,
        clientDomain);
  }

  public ApiOptions withGateways(GatewayTokens tokens) {
    return new ApiOptions(
        maxMessageBytes,
        maxCallsPerConnection,
        blockingThreads,
        drain,
        connections,
        tokens,
        clientDomain);
  }
}
