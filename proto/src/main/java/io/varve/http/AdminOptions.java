package io.varve.http;

import com.google.auto.value.AutoBuilder;
import io.varve.config.ConfigSection;
import io.varve.config.HostAndPort;
import java.time.Duration;
import java.util.Optional;

/**
 * Options of the admin port.
 *
 * @param listen the bind address; empty = disabled
 * @param allowedHosts the names that a port without TLS answers to; empty = the local ones if it is
 *     on loopback, and otherwise any
 * @param maxConnections connections beyond this limit are closed immediately
 * @param requestTimeout the maximum time from accepting a connection to the end of its response
 */
public record AdminOptions(
    Optional<HostAndPort> listen,
    Optional<AllowedHosts> allowedHosts,
    int maxConnections,
    Duration requestTimeout) {

  /** Loopback, because the port may be open; any port, because servers may share a host. */
  private static final HostAndPort DEFAULT_LISTEN = new HostAndPort("127.0.0.1", 0);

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
        .listen(DEFAULT_LISTEN)
        .maxConnections(64)
        .requestTimeout(Duration.ofSeconds(10));
  }

  public static AdminOptions defaults() {
    return builder().build();
  }

  /** Reads the key {@code adminListen}. */
  public static AdminOptions read(ConfigSection file) {
    String listen = file.text("adminListen", DEFAULT_LISTEN.text());
    try {
      return listen.equals("none")
          ? builder().listen(Optional.empty()).build()
          : builder().listen(HostAndPort.parseListen(listen, 0)).build();
    } catch (IllegalArgumentException e) {
      throw file.refused("adminListen", e.getMessage());
    }
  }

  public Builder toBuilder() {
    return new AutoBuilder_AdminOptions_Builder(this);
  }

  @AutoBuilder
  public interface Builder {
    Builder listen(Optional<HostAndPort> value);

    Builder allowedHosts(AllowedHosts value);

    Builder maxConnections(int value);

    Builder requestTimeout(Duration value);

    Builder listen(HostAndPort value);

    AdminOptions build();
  }
}
