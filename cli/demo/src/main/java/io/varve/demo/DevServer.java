package io.varve.demo;

import io.varve.config.HostAndPort;
import io.varve.gateway.Gateway;
import io.varve.gateway.GatewayConfig;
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
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Runs one node and a gateway in this process, without access control. The node advertises no
 * address: behind a mapped port, its own address may belong to another Varve.
 */
public final class DevServer implements AutoCloseable {

  /** The ports of the gRPC API, of Raft, of the node's metrics and probes, and of the gateway. */
  public record Ports(int grpc, int raft, int admin, int http) {
    /**
     * A node's ports in the container image, and the demo's gateway port. Commands in the container
     * find both by default.
     */
    public static final Ports STANDARD =
        new Ports(4520, 4521, 4522, DemoPorts.defaults().httpPort());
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
   * @throws RuntimeException if a port or the directory is in use, or the node does not get ready
   */
  public static DevServer start(
      Path directory,
      String host,
      AllowedHosts names,
      Ports ports,
      Function<GatewayConfig, Diagnosis> diagnosis)
      throws InterruptedException {
    MemberConfig self = new MemberConfig(NODE, local(ports.raft()), local(ports.grpc()));
    VarveNode node =
        VarveNode.start(
            NodeConfig.of(NODE, directory.resolve("node"), List.of(self)).toBuilder()
                .listen(new HostAndPort(host, ports.grpc()))
                .security(Security.insecure())
                .api(ApiOptions.builder().advertise(false).build())
                .admin(
                    AdminOptions.builder()
                        .listen(new HostAndPort(host, ports.admin()))
                        .allowedHosts(names)
                        .build())
                .build());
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
      return new DevServer(node, Gateway.start(config, diagnosis.apply(config)));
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
