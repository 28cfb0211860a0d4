package io.varve.testing.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.varve.node.NodeConfig;
import io.varve.node.VarveNode;
import io.varve.node.cluster.ClusterNode;
import io.varve.node.config.ClusterConfig;
import io.varve.node.config.FoundingSettings;
import io.varve.node.config.HostAndPort;
import io.varve.node.config.Joining;
import io.varve.node.config.MemberConfig;
import io.varve.node.config.RaftTuning;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendId;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.Outcome;
import io.varve.statemachine.ratis.Halt;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.Elections;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Real nodes in the test's process, over loopback TCP, each with its own directory and with ports
 * that outlast its restarts. They are either {@linkplain #whole whole} or {@linkplain #raftOnly
 * without an API}. A node that halts does not end the process: see {@link #halts}.
 */
public final class TestCluster implements AutoCloseable {

  /** Small log files, and a leader that keeps its role on a busy machine. */
  public static final RaftTuning STEADY =
      RaftTuning.defaults()
          .withElectionTimeout(Duration.ofSeconds(3), Duration.ofSeconds(4))
          .withLogSegments(1 << 20, 64 << 10);

  /** The same with elections within a second, for tests that are marked {@link Elections}. */
  public static final RaftTuning QUICK =
      STEADY.withElectionTimeout(Duration.ofMillis(600), Duration.ofMillis(1_000));

  private static final Duration DRAIN = Duration.ofSeconds(1);

  private final Path directory;

  private final Launcher launcher;
  private final Map<String, Slot> slots = new LinkedHashMap<>();
  private final List<String> halts = new CopyOnWriteArrayList<>();

  private static final class Slot {
    private final int adminPort = Ports.reserve();
    private ClusterConfig config;
    private volatile Optional<Running> running = Optional.empty();

    Slot(ClusterConfig config) {
      this.config = config;
    }
  }

  private record Running(ClusterNode node, Optional<VarveNode> whole, Runnable stop) {}

  private interface Launcher {
    Running start(TestCluster cluster, String id, Halt halt);
  }

  private TestCluster(
      Path directory,
      List<String> ids,
      RaftTuning tuning,
      FoundingSettings founding,
      Launcher launcher) {
    this.directory = directory;
    this.launcher = launcher;
    List<MemberConfig> members = ids.stream().map(TestCluster::newMember).toList();
    for (String id : ids) {
      slots.put(
          id, new Slot(new ClusterConfig(id, directory.resolve(id), members, founding, tuning)));
    }
  }

  /** Whole nodes, {@code node-1} and so on, with {@link #STEADY} timeouts. None runs yet. */
  public static TestCluster whole(Path directory, int nodes) {
    return whole(directory, nodes, UnaryOperator.identity());
  }

  /** The same, with a change to the configuration of each. */
  public static TestCluster whole(Path directory, int nodes, UnaryOperator<NodeConfig> change) {
    return new TestCluster(
        directory,
        numbered("node-", nodes),
        STEADY,
        FoundingSettings.defaults(),
        (cluster, id, halt) -> startWhole(change.apply(cluster.nodeConfig(id)), halt));
  }

  /**
   * Creates stopped, complete nodes that read their {@link #configFile} with {@code loader} at each
   * start. No test tuning is applied.
   */
  public static TestCluster fromConfigFiles(
      Path directory, List<String> ids, Function<Path, NodeConfig> loader) {
    return new TestCluster(
        directory,
        ids,
        RaftTuning.defaults(),
        FoundingSettings.defaults(),
        (cluster, id, halt) -> startWhole(loader.apply(cluster.configFile(id)), halt));
  }

  /**
   * Nodes that serve their peers and nobody else, {@code n1} and so on, for tests of what lies
   * below the API. None runs yet.
   */
  public static TestCluster raftOnly(Path directory, int nodes, RaftTuning tuning) {
    return raftOnly(directory, nodes, tuning, FoundingSettings.defaults());
  }

  /** The same, with other settings for the log that they found. */
  public static TestCluster raftOnly(
      Path directory, int nodes, RaftTuning tuning, FoundingSettings founding) {
    return new TestCluster(
        directory,
        numbered("n", nodes),
        tuning,
        founding,
        (cluster, id, halt) -> startRaftOnly(cluster.config(id), halt));
  }

  private static List<String> numbered(String prefix, int count) {
    return IntStream.rangeClosed(1, count).mapToObj(number -> prefix + number).toList();
  }

  /** A member with that id, at addresses nobody uses. */
  public static MemberConfig newMember(String id) {
    return new MemberConfig(id, Ports.reserveAddress(), Ports.reserveAddress());
  }

  /** The directory that holds one for each node, named by its id. */
  public Path directory() {
    return directory;
  }

  /** Where clients reach a node. */
  public String address(String id) {
    return config(id).self().clientAddress();
  }

  /** Where clients reach the nodes, running or not. */
  public List<String> targets() {
    return ids().stream().map(this::address).toList();
  }

  /** The same, as {@code --target} takes them. */
  public String target() {
    return String.join(",", targets());
  }

  /** The admin port of a whole node, as {@code HOST:PORT}. */
  public String adminAddress(String id) {
    return "127.0.0.1:" + slots.get(id).adminPort;
  }

  /** The admin ports of all. */
  public List<String> adminAddresses() {
    return ids().stream().map(this::adminAddress).toList();
  }

  /** Every configured id, running or not. */
  public List<String> ids() {
    return List.copyOf(slots.keySet());
  }

  /** A node's configuration. */
  public ClusterConfig config(String id) {
    return slots.get(id).config;
  }

  /**
   * Writes a founding member's id, data directory, admin address and member list to a YAML file for
   * {@code --config}.
   */
  public Path configFile(String id) {
    StringBuilder yaml =
        new StringBuilder(
            "nodeId: %s\ndataDirectory: '%s'\nadminListen: %s\nmembers:\n"
                .formatted(id, config(id).dataDirectory(), adminAddress(id)));
    for (MemberConfig member : config(id).members()) {
      yaml.append(
          "  - {id: %s, clientAddress: '%s', peerAddress: '%s'}\n"
              .formatted(member.id(), member.clientAddress(), member.peerAddress()));
    }
    try {
      return Files.writeString(directory.resolve(id + ".yaml"), yaml);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Changes a stopped node's configuration. */
  public void reconfigure(String id, UnaryOperator<ClusterConfig> change) {
    slots.get(id).config = change.apply(slots.get(id).config);
  }

  /** Adds a member that every stopped node will know at its next start. */
  public void addMember(String id) {
    MemberConfig member = newMember(id);
    List<MemberConfig> members = new ArrayList<>(slots.values().iterator().next().config.members());
    members.add(member);
    ClusterConfig first = slots.values().iterator().next().config;
    slots.put(
        id,
        new Slot(
            new ClusterConfig(
                id, directory.resolve(id), members, first.founding(), first.tuning())));
    for (Slot slot : slots.values()) {
      ClusterConfig old = slot.config;
      slot.config =
          new ClusterConfig(
              old.nodeId(), old.dataDirectory(), members, old.founding(), old.tuning());
    }
  }

  /** Describes a node that is none of the founders and joins by the address of one of them. */
  public void addJoining(String id, String contact) {
    ClusterConfig known = config(contact);
    slots.put(
        id,
        new Slot(
            new ClusterConfig(
                id,
                directory.resolve(id),
                Optional.empty(),
                List.of(),
                Optional.of(new Joining(newMember(id), List.of(known.self().clientAddress()))),
                known.founding(),
                known.tuning())));
  }

  /** Starts every node that is not running. */
  public TestCluster start() {
    ids().forEach(this::start);
    return this;
  }

  /** Starts a node, unless it runs. */
  public ClusterNode start(String id) {
    Slot slot = slots.get(id);
    if (slot.running.isEmpty()) {
      HostAndPort clients = HostAndPort.parse(address(id));
      HostAndPort peers =
          slot.config.peerListen().orElse(HostAndPort.parse(slot.config.self().peerAddress()));
      List.of(clients.port(), peers.port(), slot.adminPort).forEach(Ports::awaitFree);
      Halt halt = (why, cause) -> halts.add(id + ": " + why + ": " + cause);
      slot.running = Optional.of(launcher.start(this, id, halt));
    }
    return node(id);
  }

  private NodeConfig nodeConfig(String id) {
    ClusterConfig config = config(id);
    return config
        .joining()
        .map(joining -> NodeConfig.of(joining, config.dataDirectory()))
        .orElseGet(() -> NodeConfig.of(id, config.dataDirectory(), config.members()))
        .withRaft(defaults -> config.tuning())
        .withApi(api -> api.withDrain(DRAIN))
        .withAdmin(admin -> admin.withListen(HostAndPort.parse(adminAddress(id))));
  }

  private static Running startWhole(NodeConfig config, Halt halt) {
    VarveNode node = VarveNode.start(config, halt);
    return new Running(node.cluster(), Optional.of(node), node::close);
  }

  private static Running startRaftOnly(ClusterConfig config, Halt halt) {
    HostAndPort clients = HostAndPort.parse(config.self().clientAddress());
    ClusterNode node = ClusterNode.start(config, halt);
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(clients.host(), clients.port()))
            .addService(node.peerService())
            .build();
    try {
      server.start();
    } catch (IOException e) {
      node.close();
      throw new UncheckedIOException("cannot serve " + config.nodeId(), e);
    }
    return new Running(
        node,
        Optional.empty(),
        () -> {
          server.shutdownNow();
          Eventually.holds("the peer service to end", server::isTerminated);
          node.close();
        });
  }

  /** Stops a node if it runs; its directory stays. */
  public void stop(String id) {
    Slot slot = slots.get(id);
    slot.running.ifPresent(running -> running.stop().run());
    slot.running = Optional.empty();
  }

  /** Deletes everything a stopped node has on disk. */
  public void wipe(String id) {
    assertThat(slots.get(id).running).as("%s must be stopped before it is wiped", id).isEmpty();
    FileTrees.delete(config(id).dataDirectory());
  }

  /** A running node. */
  public ClusterNode node(String id) {
    return slots
        .get(id)
        .running
        .map(Running::node)
        .orElseThrow(() -> new IllegalStateException(id + " is not running"));
  }

  /** A whole node that runs. */
  public VarveNode wholeNode(String id) {
    return slots.get(id).running.flatMap(Running::whole).orElseThrow();
  }

  /** Ids of the running nodes. */
  public List<String> running() {
    return ids().stream().filter(id -> slots.get(id).running.isPresent()).toList();
  }

  /** Waits until one node leads, and answers its id. */
  public String awaitLeader() {
    Eventually.holds(
        () -> "a leader among " + running() + "; halts: " + halts,
        () -> running().stream().anyMatch(id -> node(id).leads()));
    return running().stream()
        .filter(id -> node(id).leads())
        .findFirst()
        .orElseGet(this::awaitLeader);
  }

  /** Waits until every running node is ready. */
  public TestCluster awaitReady() {
    for (String id : running()) {
      Eventually.holds(
          () -> id + " to be ready: " + node(id).notReady() + "; halts: " + halts,
          () -> node(id).ready());
    }
    return this;
  }

  /** The ids of the running nodes but one. */
  public List<String> othersThan(String id) {
    return running().stream().filter(other -> !other.equals(id)).toList();
  }

  /** Waits until a node has applied a position. */
  public void awaitHead(String id, long head) {
    Eventually.holds(
        () -> id + " at head " + node(id).reader().head() + " to reach " + head + "; " + halts,
        () -> node(id).reader().head() >= head);
  }

  /** What nodes were halted for; empty in a test in which all went well. */
  public List<String> halts() {
    return halts;
  }

  /** Appends one event through whoever leads, again and again until it is known to have landed. */
  public Outcome.Appended append(String source, int bytes) {
    return land(named().addEvents(event(source, bytes)).build());
  }

  /** Hands one event to a leader, once, and waits for nothing. */
  public CompletableFuture<List<Outcome>> submit(String leader, String source) {
    return node(leader).replicate(command(named().addEvents(event(source, 1)).build()));
  }

  private Append.Builder named() {
    return Append.newBuilder()
        .setAppendId(AppendId.newBuilder().setId(randomBytes(16)).setKnownPosition(maxHead()));
  }

  private Outcome.Appended land(Append append) {
    Optional<Outcome.Appended> landed = Optional.empty();
    long deadline = System.nanoTime() + Eventually.PATIENCE.toNanos();
    while (landed.isEmpty()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError("could not append; halts: " + halts);
      }
      try {
        Outcome outcome =
            node(awaitLeader()).replicate(command(append)).get(10, TimeUnit.SECONDS).get(0);
        if (outcome instanceof Outcome.Appended appended) {
          landed = Optional.of(appended);
        } else {
          throw new AssertionError("not appended: " + outcome);
        }
      } catch (ExecutionException | TimeoutException | InterruptedException e) {
        // Its fate is not known, or there is no leader: the append id makes trying again safe.
      }
    }
    return landed.get();
  }

  /** Appends events of a size through the leader until so many bytes were appended. */
  public long appendBytes(long bytes, int eventBytes) {
    long head = 0;
    Queue<InFlight> inFlight = new ArrayDeque<>();
    for (long sent = 0; sent < bytes; ) {
      Append.Builder builder = named();
      for (int i = 0; i < 64 && sent < bytes; i++) {
        builder.addEvents(event("bulk-" + ThreadLocalRandom.current().nextInt(1_000), eventBytes));
        sent += eventBytes;
      }
      Append append = builder.build();
      inFlight.add(new InFlight(append, node(awaitLeader()).replicate(command(append))));
      if (inFlight.size() == 8) {
        head = Math.max(head, last(inFlight.remove()));
      }
    }
    while (!inFlight.isEmpty()) {
      head = Math.max(head, last(inFlight.remove()));
    }
    return head;
  }

  private record InFlight(Append append, CompletableFuture<List<Outcome>> outcomes) {}

  private long last(InFlight entry) {
    try {
      return ((Outcome.Appended) entry.outcomes.join().get(0)).lastPosition();
    } catch (CompletionException e) {
      // The leader has changed.
      return land(entry.append).lastPosition();
    }
  }

  /** The highest head any running node shows. */
  public long maxHead() {
    return running().stream().mapToLong(id -> node(id).reader().head()).max().orElse(0);
  }

  /** An event with random content. */
  public static NewEvent event(String source, int bytes) {
    return NewEvent.newBuilder()
        .setSource(source)
        .setType("Happened")
        .setData(randomBytes(bytes))
        .build();
  }

  /** A command of some appends, as the pipeline would make it. */
  public static Command command(Append... appends) {
    return Command.newBuilder()
        .setFormat(1)
        .setAppendBatch(
            AppendBatch.newBuilder()
                .setRecordedMicros(System.currentTimeMillis() * 1_000)
                .setSaltSeed(randomBytes(16))
                .addAllAppends(List.of(appends)))
        .build();
  }

  /** Random bytes. */
  public static ByteString randomBytes(int count) {
    byte[] bytes = new byte[count];
    ThreadLocalRandom.current().nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  @Override
  public void close() {
    stop();
  }

  /** Stops all nodes, at once because each takes about a second. */
  public void stop() {
    CompletableFuture.allOf(
            ids().stream()
                .map(id -> CompletableFuture.runAsync(() -> stop(id)))
                .toArray(CompletableFuture[]::new))
        .join();
  }
}
