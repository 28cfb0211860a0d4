package io.varve.demo;

import io.varve.config.HostAndPort;
import io.varve.config.MemoryBudget;
import io.varve.demo.theatre.Theatres;
import io.varve.gateway.Gateway;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.GatewayHeap;
import io.varve.gateway.endpoints.Diagnosis;
import io.varve.http.AdminOptions;
import io.varve.node.NodeConfig;
import io.varve.node.VarveNode;
import io.varve.node.api.ApiOptions;
import io.varve.node.config.MemberConfig;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs three real nodes and a gateway in this process, on loopback. Each node has its own data
 * directory. Thread-safe.
 */
public final class DemoCluster implements AutoCloseable {

  private static final long POLL_MILLIS = 20;

  /** The last prefix is for a visitor's own logs. */
  private static final List<String> OTHER_LOGS = List.of(Tenants.PREFIX, Theatres.PREFIX, "my-");

  private final DemoDirectory directory;
  private final DemoPorts ports;
  private final Duration drain;
  private final MemoryBudget memory;
  private final @Nullable VarveNode[] nodes = new VarveNode[DemoPorts.NODES];
  private @Nullable Gateway gateway;
  private @Nullable Theatres theatres;
  private boolean closed;

  private DemoCluster(
      DemoDirectory directory, DemoPorts ports, Duration drain, MemoryBudget memory) {
    this.directory = directory;
    this.ports = ports;
    this.drain = drain;
    this.memory = memory;
  }

  /**
   * Starts three nodes, reusing the data of an earlier demo if there is any.
   *
   * @param path the data directory; created if missing
   * @param wanted the ports; empty = those saved with the data
   * @param otherwise the ports if none are requested or saved
   * @param fresh whether to delete earlier data first
   * @param drain grace period for in-flight calls when a node stops
   * @param memory the budget that the nodes and the gateway share
   * @throws DemoException if another process uses the directory or a port
   */
  public static DemoCluster start(
      Path path,
      Optional<DemoPorts> wanted,
      Supplier<DemoPorts> otherwise,
      boolean fresh,
      Duration drain,
      MemoryBudget memory) {
    DemoDirectory directory = DemoDirectory.take(path);
    try {
      if (fresh) {
        directory.clear();
      }
      DemoPorts ports = directory.ports(wanted, otherwise);
      OptionalInt used = ports.firstInUse();
      if (used.isPresent()) {
        throw new DemoException(
            "port "
                + used.getAsInt()
                + " is in use; stop the process that uses it, or choose other ports with"
                + " --port-base (the demo needs ten, starting at "
                + ports.base()
                + ")");
      }
      DemoCluster cluster = new DemoCluster(directory, ports, drain, memory);
      try {
        cluster.startAll();
        return cluster;
      } catch (RuntimeException | Error e) {
        cluster.stopAll();
        throw e;
      }
    } catch (RuntimeException | Error e) {
      directory.close();
      throw e;
    }
  }

  public DemoPorts ports() {
    return ports;
  }

  public Path directory() {
    return directory.path();
  }

  /** Returns the directory for the demo devices' buffers. */
  Path device() {
    return directory.device();
  }

  /**
   * Waits until every running node is ready.
   *
   * @throws DemoException on timeout
   */
  public void awaitReady(Duration limit) throws InterruptedException {
    long end = System.nanoTime() + limit.toNanos();
    while (!ready()) {
      if (System.nanoTime() - end > 0) {
        throw new DemoException(
            "the nodes were not ready within "
                + limit.toSeconds()
                + " s; their data is in "
                + directory.path());
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }

  /** Starts the gateway with every client as an administrator, for local trials only. */
  public void startGateway(Function<GatewayConfig, Diagnosis> diagnosis) {
    GatewayConfig config =
        OpenGateway.config(addresses(ports::clientAddress), directory.signingKeys(), OTHER_LOGS)
            .listen(new InetSocketAddress(InetAddress.getLoopbackAddress(), ports.httpPort()))
            .admin(addresses(ports::adminAddress))
            .build();
    synchronized (this) {
      if (closed) {
        throw new IllegalStateException("the cluster was closed");
      }
      gateway =
          Gateway.start(
              GatewayHeap.withDefaultSizes(config, memory.gatewayPart()), diagnosis.apply(config));
    }
  }

  /** Starts the service of the theatres, which runs until the cluster is closed. */
  public synchronized void openTheatres() {
    if (closed) {
      throw new IllegalStateException("the cluster was closed");
    }
    theatres = Theatres.open(ports.clientAddresses());
  }

  /** Stops the gateway, taking its clients offline. */
  void stopGateway() {
    Gateway stopping;
    synchronized (this) {
      stopping = gateway;
      gateway = null;
    }
    if (stopping != null) {
      stopping.close();
    }
  }

  /** Returns the current leader's index, if there is a leader. */
  OptionalInt leader() {
    return IntStream.range(0, nodes.length)
        .filter(node -> node(node).map(VarveNode::leads).orElse(false))
        .findFirst();
  }

  /** Waits for a leader and returns its index; empty on timeout. */
  OptionalInt awaitLeader(Duration limit) throws InterruptedException {
    long end = System.nanoTime() + limit.toNanos();
    OptionalInt leader = leader();
    while (leader.isEmpty() && System.nanoTime() - end < 0) {
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      leader = leader();
    }
    return leader;
  }

  /** Stops one node at once, whatever it is doing. */
  void stop(int node) {
    VarveNode stopping;
    synchronized (this) {
      stopping = nodes[node];
      nodes[node] = null;
    }
    if (stopping != null) {
      stopping.close();
    }
  }

  /** Starts a node on its existing data. */
  void start(int node) {
    synchronized (this) {
      if (closed) {
        throw new IllegalStateException("the cluster was closed");
      }
      if (nodes[node] == null) {
        nodes[node] = VarveNode.start(config(node));
      }
    }
  }

  /** Stops all nodes and unlocks the directory. Idempotent. */
  @Override
  public void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      if (theatres != null) {
        theatres.close();
      }
    }
    stopGateway();
    stopAll();
    directory.close();
  }

  private void startAll() {
    for (int node = 0; node < nodes.length; node++) {
      start(node);
    }
  }

  /** Stops the nodes in parallel; in sequence, the later ones would wait for a lost majority. */
  private void stopAll() {
    List<CompletableFuture<Void>> stops = new ArrayList<>();
    for (int node = 0; node < nodes.length; node++) {
      int stopping = node;
      stops.add(
          CompletableFuture.runAsync(
              () -> stop(stopping), task -> new Thread(task, "stop-node").start()));
    }
    CompletableFuture.allOf(stops.toArray(CompletableFuture[]::new)).join();
  }

  private boolean ready() {
    return IntStream.range(0, nodes.length)
        .allMatch(node -> node(node).map(VarveNode::ready).orElse(true));
  }

  private synchronized Optional<VarveNode> node(int node) {
    return Optional.ofNullable(nodes[node]);
  }

  private NodeConfig config(int node) {
    return NodeConfig.of(
            DemoDirectory.nodeId(node),
            directory.node(node),
            members(),
            memory.nodePart(DemoPorts.NODES))
        .toBuilder()
        .api(ApiOptions.builder().drain(drain).build())
        .admin(AdminOptions.builder().listen(HostAndPort.parse(ports.adminAddress(node))).build())
        .build();
  }

  private static List<String> addresses(IntFunction<String> address) {
    return IntStream.range(0, DemoPorts.NODES).mapToObj(address).toList();
  }

  private List<MemberConfig> members() {
    return IntStream.range(0, DemoPorts.NODES)
        .mapToObj(node ->
            new MemberConfig(
                DemoDirectory.nodeId(node), ports.peerAddress(node), ports.clientAddress(node)))
        .toList();
  }
}
