package io.varve.node.api;

import com.google.auto.value.AutoBuilder;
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
 * @param clientDomain the suffix of the host names advertised to clients; empty = none
 * @param advertise whether clients get the members' addresses. Only a single node may withhold them
 */
public record ApiOptions(
    int maxMessageBytes,
    int maxCallsPerConnection,
    int blockingThreads,
    Duration drain,
    ConnectionOptions connections,
    String clientDomain,
    boolean advertise) {

  /** Returns a builder with the defaults. */
  public static Builder builder() {
    return new AutoBuilder_ApiOptions_Builder()
        .maxMessageBytes(16 << 20)
        .maxCallsPerConnection(4_096)
        .blockingThreads(8)
        .drain(Duration.ofSeconds(2))
        .connections(ConnectionOptions.defaults())
        .clientDomain("")
        .advertise(true);
  }

  public static ApiOptions defaults() {
    return builder().build();
  }

  public Builder toBuilder() {
    return new AutoBuilder_ApiOptions_Builder(this);
  }

  @AutoBuilder
  public interface Builder {
    Builder maxMessageBytes(int value);

    Builder maxCallsPerConnection(int value);

    Builder blockingThreads(int value);

    Builder drain(Duration value);

    Builder connections(ConnectionOptions value);

    Builder clientDomain(String value);

    Builder advertise(boolean value);

    ApiOptions build();
  }
}
