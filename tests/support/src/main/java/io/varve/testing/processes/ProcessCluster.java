package io.varve.testing.processes;

import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.Member;
import io.varve.proto.v1.MemberRole;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Runs three nodes as separate processes, each with its own data directory and ports. No process is
 * leaked: {@link #close} kills them all, a shutdown hook does so if a test forgets, and each node
 * exits when the test's process ends.
 */
public final class ProcessCluster implements AutoCloseable {
  static final Duration READY_LIMIT = Eventually.TIMEOUT;
  private static final Duration PROBE_LIMIT = Duration.ofSeconds(3);

  public enum Extra {
    SMALL_DISKS,
    PEER_PROXIES,
    MACHINES,
    HOST_NAMES
  }

  /**
   * The nodes' settings.
   *
   * @param tuning lines of the configuration file's section {@code tuning}
   * @param jvmArgs all heap, garbage collector and compiler flags
   * @param disks the metadata ordering of faulty disks; empty for ordinary disks
   * @param extras further fault injection facilities
   */
  public record Options(
      String tuning, List<String> jvmArgs, Optional<FaultyDisk.Metadata> disks, Set<Extra> extras) {
    public Options {
      jvmArgs = List.copyOf(jvmArgs);
    }

    /** Uses little memory and starts quickly, since three nodes share the test's machine. */
    public static Options plain() {
      return new Options(
          "blockCacheBytes: 8MiB\nwriteBufferBytes: 16MiB\n",
          List.of("-Xms128m", "-Xmx320m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"),
          Optional.empty(),
          Set.of());
    }

    /** Uses the product's defaults, with these JVM flags. */
    public static Options untuned(String... jvmArgs) {
      return new Options("", List.of(jvmArgs), Optional.empty(), Set.of());
    }

    public Options with(String lines) {
      return new Options(tuning + lines + "\n", jvmArgs, disks, extras);
    }

    /** Seeds a bug that the test must detect. */
    public Options with(NodeBug bug) {
      List<String> args = new ArrayList<>(jvmArgs);
      args.add(bug.jvmArg());
      return new Options(tuning, args, disks, extras);
    }

    /** Gives each node a {@link FaultyDisk}. */
    public Options onFaultyDisks(FaultyDisk.Metadata metadata) {
      return new Options(tuning, jvmArgs, Optional.of(metadata), extras);
    }

    /** Gives each node a {@link SmallDisk}. */
    public Options onSmallDisks() {
      return with(Extra.SMALL_DISKS);
    }

    /** Routes peer connections through proxies; see {@link #peerProxy}. */
    public Options withPeerProxies() {
      return with(Extra.PEER_PROXIES);
    }

    /** Runs each node on one of the {@link Machines}. The proxies do not reach such nodes. */
    public Options onMachines() {
      return with(Extra.MACHINES);
    }

    /**
     * Like {@link #onMachines}, but nodes know each other by host name, so a machine can change its
     * address. After that, reach it through {@link #connect}.
     */
    public Options onNamedMachines() {
      return onMachines().with(Extra.HOST_NAMES);
    }

    private Options with(Extra extra) {
      Set<Extra> more = EnumSet.of(extra);
      more.addAll(extras);
      return new Options(tuning, jvmArgs, disks, more);
    }
  }

  /** A node that reports itself as leader, and its term. */
  public record Leader(NodeProcess node, long term) {}

  private final Path directory;
  private final Options options;
  private final Optional<Machines> machines;
  private final List<NodeProcess> nodes = new CopyOnWriteArrayList<>();
  private final Map<NodeProcess, FaultyDisk> disks = new LinkedHashMap<>();
  private final Map<NodeProcess, SmallDisk> smallDisks = new LinkedHashMap<>();
  private final Map<NodeProcess, CuttingProxy> proxies = new LinkedHashMap<>();
  private final Map<NodeProcess, CuttingProxy> peerProxies = new LinkedHashMap<>();
  private final Map<NodeProcess, NodeConnection> connections = new LinkedHashMap<>();
  private final Thread shutdownHook = new Thread(this::destroyAll, "cluster-cleanup");

  /**
   * Prepares three nodes, n1 to n3; nothing is started.
   *
   * @param directory an empty or absent directory for everything the nodes write
   */
  ProcessCluster(Path directory, Options options) {
    this.directory = directory;
    this.options = options;
    this.machines =
        options.extras().contains(Extra.MACHINES)
            ? Optional.of(new Machines(3, directory.resolve("hosts")))
            : Optional.empty();
    NodeYaml yaml = new NodeYaml(options.tuning());
    List<CuttingProxy> beforePeers = new ArrayList<>();
    for (int i = 1; i <= 3; i++) {
      int listen = Ports.reserve();
      int peer = listen;
      if (options.extras().contains(Extra.PEER_PROXIES)) {
        beforePeers.add(new CuttingProxy(0, listen));
        peer = beforePeers.get(i - 1).port();
      }
      String host = usesHostNames() ? Machines.host(i) : host(i);
      yaml.add(new NodeYaml.Member("n" + i, host, peer, listen, Ports.reserve(), Ports.reserve()));
    }
    for (NodeYaml.Member member : yaml.members()) {
      NodeProcess node = prepare(member, data -> yaml.text(member.id(), data, usesHostNames()));
      if (!beforePeers.isEmpty()) {
        peerProxies.put(node, beforePeers.get(number(node) - 1));
      }
    }
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  private NodeProcess prepare(NodeYaml.Member member, Function<Path, String> config) {
    Path home = directory.resolve(member.id());
    Optional<FaultyDisk> disk =
        options
            .disks()
            .map(kind -> new FaultyDisk(home.resolve("data"), home.resolve("disk"), kind));
    NodeProcess node =
        new NodeProcess(
            member.id(),
            home,
            command(nodes.size() + 1, home.resolve("node.yaml")),
            member.clientPort(),
            member.peerPort(),
            member.adminPort(),
            disk.map(FaultyDisk::environment).orElse(Map.of()));
    node.runsAt(() -> host(number(node)));
    disk.ifPresent(present -> disks.put(node, present));
    if (options.extras().contains(Extra.SMALL_DISKS)) {
      smallDisks.put(node, new SmallDisk(node.dataDirectory()));
    }
    try {
      Files.createDirectories(home);
      Files.writeString(home.resolve("node.yaml"), config.apply(node.dataDirectory()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    nodes.add(node);
    // Bypass proxies, so that injected faults do not affect the test's observations.
    connections.put(node, connect(node));
    return node;
  }

  /** Prepares one more node on this machine, which joins the others when it is started. */
  public NodeProcess add(String id) {
    int peer = Ports.reserve();
    var member = new NodeYaml.Member(id, "127.0.0.1", peer, peer, Ports.reserve(), Ports.reserve());
    String others = target();
    return prepare(member, data -> new NodeYaml(options.tuning()).joining(member, others, data));
  }

  /** Kills and forgets a node that is no longer a member. */
  public void drop(NodeProcess node) {
    node.destroy();
    nodes.remove(node);
    connections.remove(node).close();
  }

  /** Returns all client addresses in the format of {@code --target}. */
  public String target() {
    return nodes.stream()
        .map(node -> host(number(node)) + ":" + node.clientPort())
        .collect(Collectors.joining(","));
  }

  private String host(int number) {
    return machines.map(all -> all.address(number)).orElse("127.0.0.1");
  }

  private boolean usesHostNames() {
    return options.extras().contains(Extra.HOST_NAMES);
  }

  /** Returns the nodes' JVM flags, including any needed to resolve their host names. */
  public List<String> jvmArgs() {
    List<String> jvmArgs = new ArrayList<>(options.jvmArgs());
    if (usesHostNames()) {
      jvmArgs.add("-Djdk.net.hosts.file=" + machines().hostsFile());
    }
    return jvmArgs;
  }

  private List<String> command(int number, Path config) {
    List<String> command = varve(jvmArgs(), "node", "--config", config.toString());
    return machines.map(all -> all.on(number, command)).orElse(command);
  }

  /** Builds the command line of a {@code varve} process that exits with this process. */
  public static List<String> varve(List<String> jvmArgs, String... arguments) {
    List<String> flags = new ArrayList<>(jvmArgs);
    flags.addAll(
        List.of(
            "-Djava.util.concurrent.ForkJoinPool.common.parallelism=4",
            "-Dlogback.configurationFile=io/varve/testing/processes/node-logback.xml"));
    String more = System.getProperty("varve.faults.nodeJvmArgs", "").trim();
    if (!more.isEmpty()) {
      flags.addAll(Arrays.asList(more.split("\\s+")));
    }
    List<String> command = QuickJava.command(flags);
    command.add(NodeMain.class.getName());
    command.addAll(List.of(arguments));
    return command;
  }

  /** Starts all nodes and waits until they are ready. */
  public ProcessCluster start() {
    nodes.forEach(NodeProcess::start);
    awaitReady();
    return this;
  }

  public List<NodeProcess> nodes() {
    return List.copyOf(nodes);
  }

  /** A node by its number, 1 to 3. */
  public NodeProcess node(int number) {
    return nodes.get(number - 1);
  }

  /** Returns a node's number, from 1, which is also its machine's number. */
  public int number(NodeProcess node) {
    return nodes.indexOf(node) + 1;
  }

  /** All nodes but these. */
  public List<NodeProcess> others(NodeProcess... without) {
    List<NodeProcess> others = new ArrayList<>(nodes);
    others.removeAll(Arrays.asList(without));
    return others;
  }

  /** Returns the proxy in front of a node's client port, creating it on first use. */
  public CuttingProxy proxy(NodeProcess node) {
    return proxies.computeIfAbsent(node, key -> new CuttingProxy(0, key.clientPort()));
  }

  /** Returns the proxy in front of a node's peer port. Requires {@link Options#withPeerProxies}. */
  public CuttingProxy peerProxy(NodeProcess node) {
    return given(peerProxies, node);
  }

  private static <T> T given(Map<NodeProcess, T> things, NodeProcess node) {
    T thing = things.get(node);
    if (thing == null) {
      throw new IllegalStateException("the options did not ask for this: " + node);
    }
    return thing;
  }

  /** Returns the nodes' machines. Requires {@link Options#onMachines}. */
  public Machines machines() {
    return machines.orElseThrow();
  }

  /** Returns a way to disturb a node's links to its peers. Requires {@link Options#onMachines}. */
  public FaultyNetwork network(NodeProcess node) {
    return new FaultyNetwork(
        machines(), number(node), others(node).stream().map(NodeProcess::host).toList());
  }

  /** Returns a node's faulty disk. Requires {@link Options#onFaultyDisks}. */
  public FaultyDisk disk(NodeProcess node) {
    return given(disks, node);
  }

  /** Returns a node's small disk. Requires {@link Options#onSmallDisks}. */
  public SmallDisk smallDisk(NodeProcess node) {
    return given(smallDisks, node);
  }

  /**
   * Simulates a simultaneous power cut: kills the nodes and rolls back a random subset of their
   * unsynced changes. They can be restarted.
   */
  public FaultyDisk.Undone cutPower(List<NodeProcess> victims, SplittableRandom random) {
    NodeProcess.killTogether(victims);
    return victims.stream()
        .map(victim -> disk(victim).cutPower(random.nextLong()))
        .reduce(FaultyDisk.Undone.NOTHING, FaultyDisk.Undone::plus);
  }

  /** Returns the shared connection to a node, which bypasses proxies. */
  public NodeConnection connection(NodeProcess node) {
    return connections.get(node);
  }

  /** Opens a new connection to a node, bypassing proxies. */
  public NodeConnection connect(NodeProcess node) {
    return new NodeConnection(host(number(node)), node.clientPort());
  }

  /** Returns the advertised client ports. */
  public List<Integer> clientPorts() {
    return nodes.stream().map(NodeProcess::clientPort).toList();
  }

  /** Returns a node's view of the cluster; empty if it does not respond. */
  public Optional<DescribeResponse> describe(NodeProcess node) {
    return connection(node).describe(PROBE_LIMIT);
  }

  /** Returns a node's view of itself; empty if it does not respond. */
  public Optional<Member> self(NodeProcess node) {
    return describe(node).flatMap(view -> member(view, node.id()));
  }

  public static Optional<Member> member(DescribeResponse view, String id) {
    return view.getMembersList().stream().filter(member -> member.getId().equals(id)).findFirst();
  }

  /** Returns the node that reports itself as leader; of several, the one with the highest term. */
  public Optional<Leader> leader() {
    Optional<Leader> newest = Optional.empty();
    for (NodeProcess node : nodes) {
      if (!node.alive() || node.state().equals(Optional.of('T'))) {
        continue;
      }
      Optional<DescribeResponse> view = describe(node);
      boolean leads =
          view.flatMap(seen -> member(seen, node.id()))
              .filter(member -> member.getRole() == MemberRole.MEMBER_ROLE_LEADER)
              .isPresent();
      if (leads && newest.stream().allMatch(other -> other.term() < view.get().getTerm())) {
        newest = Optional.of(new Leader(node, view.get().getTerm()));
      }
    }
    return newest;
  }

  public Leader awaitLeader(Duration limit) {
    return Eventually.value("a leader", limit, this::leader);
  }

  /** Waits for a leader with a higher term than {@code old}. */
  public Leader awaitLeaderAfter(Leader old, Duration limit) {
    return Eventually.value(
        "a leader of a term after " + old.term(),
        limit,
        () -> leader().filter(leader -> leader.term() > old.term()));
  }

  /** Waits until every node serves and votes, and all know the same leader. */
  public void awaitReady() {
    Eventually.holds(
        "all nodes to serve and to vote", READY_LIMIT, this::allReady, () -> summary());
  }

  private boolean allReady() {
    for (NodeProcess node : nodes) {
      if (!node.alive()) {
        throw new AssertionError(node + " has exited\n" + node.logTail(80));
      }
      if (!connection(node).serving(PROBE_LIMIT) || !votes(node)) {
        return false;
      }
    }
    return nodes.stream()
            .map(node -> describe(node).map(DescribeResponse::getLeaderId).orElse(""))
            .distinct()
            .filter(leader -> !leader.isEmpty())
            .count()
        == 1;
  }

  private boolean votes(NodeProcess node) {
    return self(node)
        .filter(member ->
            member.getRole() == MemberRole.MEMBER_ROLE_LEADER
                || member.getRole() == MemberRole.MEMBER_ROLE_FOLLOWER)
        .isPresent();
  }

  /** Waits until all nodes have the same applied index and head, and returns that head. */
  public long awaitEqualHeads() {
    return Eventually.value(
        "all nodes to have applied the same",
        READY_LIMIT,
        () -> {
          List<Member> members = nodes.stream().flatMap(node -> self(node).stream()).toList();
          boolean equal =
              members.size() == nodes.size()
                  && members.stream().map(Member::getHead).distinct().count() == 1
                  && members.stream().map(Member::getAppliedIndex).distinct().count() == 1;
          return equal ? Optional.of(members.get(0).getHead()) : Optional.empty();
        },
        this::summary);
  }

  /** Returns each node's process state, role, head and applied index, on one line. */
  public String summary() {
    return nodes.stream()
        .map(node ->
            node
                + (node.alive() ? " " + node.state().map(String::valueOf).orElse("?") : " dead")
                + self(node)
                    .map(member ->
                        " %s head %d index %d"
                            .formatted(
                                member.getRole(), member.getHead(), member.getAppliedIndex()))
                    .orElse(" no answer"))
        .collect(Collectors.joining("; "));
  }

  String logTails(int lines) {
    return nodes.stream().map(node -> node.logTail(lines)).collect(Collectors.joining("\n"));
  }

  public Path directory() {
    return directory;
  }

  @Override
  public void close() {
    connections.values().forEach(NodeConnection::close);
    destroyAll();
    smallDisks.values().forEach(SmallDisk::close);
    proxies.values().forEach(CuttingProxy::close);
    peerProxies.values().forEach(CuttingProxy::close);
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException e) {
      // The JVM is shutting down; the hook will find nothing to do.
    }
  }

  private void destroyAll() {
    nodes.forEach(NodeProcess::destroy);
    machines.ifPresent(Machines::close);
  }
}
