package io.varve.demo;

import io.varve.config.HostAndPort;
import io.varve.config.MemoryBudget;
import io.varve.gateway.Gateway;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.GatewayHeap;
import io.varve.gateway.endpoints.Diagnosis;
import io.varve.gateway.identity.Grants;
import io.varve.http.AdminOptions;
import io.varve.http.AllowedHosts;
import io.varve.node.NodeConfig;
import io.varve.node.VarveNode;
import io.varve.node.api.ApiOptions;
import io.varve.node.config.MemberConfig;
import io.varve.node.security.Security;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * Runs one node and a gateway in this process, without access control. The node advertises no
 * address: behind a mapped port, its own address may belong to another Varve.
 */
public final class DevServer implements AutoCloseable {

  /**
   * The server's ports.
   *
   * @param grpc the node's API. Raft and the admin port follow it
   * @param http the gateway
   */
  public record Ports(int grpc, int http) {
    private static final int MAX = 65_535;

    /**
     * A node's ports in the container image, and the demo's gateway port. Commands in the container
     * find both by default.
     */
    public static final Ports STANDARD = new Ports(4520, DemoPorts.defaults().httpPort());

    public Ports {
      if (grpc < 1 || grpc > MAX - 2) {
        throw new IllegalArgumentException("--grpc-port must be 1 to " + (MAX - 2) + ": " + grpc);
      }
      if (http < 1 || http > MAX || (http >= grpc && http <= grpc + 2)) {
        throw new IllegalArgumentException(
            "--http-port must be 1 to %d, and none of the node's ports %d to %d: %d"
                .formatted(MAX, grpc, grpc + 2, http));
      }
    }

    int raft() {
      return grpc + 1;
    }

    public int admin() {
      return grpc + 2;
    }

    private void requireFree(String host) {
      String node = "--grpc-port (the node needs that port and the next two)";
      requireFree(host, grpc, node);
      requireFree(LOOPBACK, raft(), node);
      requireFree(host, admin(), node);
      requireFree(host, http, "--http-port");
    }

    private static void requireFree(String host, int port, String flag) {
      if (DemoPorts.inUse(host, port)) {
        throw new DemoException(
            "port %d is in use; stop the process that uses it, or choose another with %s"
                .formatted(port, flag));
      }
    }
  }

  private static final String NODE = "dev";
  private static final String LOOPBACK = "127.0.0.1";
  private static final Duration READY_TIMEOUT = Duration.ofMinutes(2);
  private static final long POLL_MILLIS = 20;

  private final VarveNode node;
  private final Gateway gateway;

  private DevServer(VarveNode node, Gateway gateway) {
    this.node = node;
    this.gateway = gateway;
  }

  /**
   * Starts the node on the directory's data, if any, and returns once the gateway serves too.
   *
   * @param host {@code 127.0.0.1}, or {@code 0.0.0.0} for all interfaces
   * @param names the host names that the HTTP ports answer to
   * @param memory the budget that the node and the gateway share
   * @throws RuntimeException if a port or the directory is in use, or the node does not get ready
   */
  public static DevServer start(
      Path directory,
      String host,
      AllowedHosts names,
      Ports ports,
      MemoryBudget memory,
      Function<GatewayConfig, Diagnosis> diagnosis)
      throws InterruptedException {
    ports.requireFree(host);
    AtomicBoolean gatewayServes = new AtomicBoolean();
    MemberConfig self = new MemberConfig(NODE, local(ports.raft()), local(ports.grpc()));
    VarveNode node =
        VarveNode.startBeside(
            NodeConfig.of(NODE, directory.resolve("node"), List.of(self), memory.nodePart(1))
                .toBuilder()
                .listen(new HostAndPort(host, ports.grpc()))
                .security(Security.insecure())
                .api(ApiOptions.builder().advertise(false).build())
                .admin(
                    AdminOptions.builder()
                        .listen(new HostAndPort(host, ports.admin()))
                        .allowedHosts(names)
                        .build())
                .build(),
            // A container's health check asks only the node.
            () -> gatewayServes.get() ? Optional.empty() : Optional.of("its gateway is starting"));
    try {
      awaitReady(node);
      GatewayConfig config =
          OpenGateway.config(
                  List.of(self.clientAddress()),
                  directory.resolve("gateway-keys.json"),
                  List.of(Grants.EVERYTHING))
              .listen(new InetSocketAddress(host, ports.http()))
              .allowedHosts(names)
              .allowedOrigins(OpenGateway.origins(names))
              .admin(List.of(local(ports.admin())))
              .build();
      Gateway gateway =
          Gateway.start(
              GatewayHeap.withDefaultSizes(config, memory.gatewayPart()), diagnosis.apply(config));
      gatewayServes.set(true);
      return new DevServer(node, gateway);
    } catch (RuntimeException | InterruptedException e) {
      node.close();
      throw e;
    }
  }

  private static String local(int port) {
    return new HostAndPort(LOOPBACK, port).text();
  }

  private static void awaitReady(VarveNode node) throws InterruptedException {
    long end = System.nanoTime() + READY_TIMEOUT.toNanos();
    while (!node.ready()) {
      if (System.nanoTime() - end > 0) {
        throw new DemoException(
            "the node was not ready within " + READY_TIMEOUT.toSeconds() + " s");
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }

  /** Stops the gateway and the node. Idempotent. */
  @Override
  public void close() {
    gateway.close();
    node.close();
  }
}
