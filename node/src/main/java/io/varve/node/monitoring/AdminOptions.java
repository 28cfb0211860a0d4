package io.varve.node.monitoring;

import com.google.auto.value.AutoBuilder;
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

  /** Returns a builder with the defaults. */
  public static Builder builder() {
    return new AutoBuilder_AdminOptions_Builder()
        // Loopback, because the port is unauthenticated; any port, because nodes may share a host.
        .listen(new HostAndPort("127.0.0.1", 0))
        .maxConnections(64)
        .requestTimeout(Duration.ofSeconds(10));
  }

  public static AdminOptions defaults() {
    return builder().build();
  }

  public Builder toBuilder() {
    return new AutoBuilder_AdminOptions_Builder(this);
  }

  @AutoBuilder
  public interface Builder {
    Builder listen(Optional<HostAndPort> value);

    Builder maxConnections(int value);

    Builder requestTimeout(Duration value);

    Builder listen(HostAndPort value);

    AdminOptions build();
  }
}
