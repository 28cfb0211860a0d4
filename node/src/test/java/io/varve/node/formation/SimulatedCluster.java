package io.varve.node.formation;

import io.varve.node.config.ClusterConfig;
import io.varve.node.config.FoundingSettings;
import io.varve.node.config.JoinConfig;
import io.varve.node.config.MemberConfig;
import io.varve.node.config.RaftTuning;
import io.varve.node.simulation.SimulatedNetwork;
import io.varve.node.simulation.VirtualTime;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Machines with disks, the processes on them, and the network between. */
final class SimulatedCluster {

  private static final int RESTART_MILLIS = 1_500;

  /** A machine's state, which outlives its processes. */
  private record Machine(ClusterConfig config, ModelDisk disk) {}

  private final VirtualTime time;
  private final SimulatedNetwork network;
  private final FormationChecker judge;
  private final ModelGroup group;
  private final FormationBug bug;
  private final Map<String, Machine> machines = new TreeMap<>();
  private final Map<String, SimulatedProcess> processes = new TreeMap<>();
  private boolean calm;

  SimulatedCluster(VirtualTime time, int founding, FormationBug bug) {
    this.time = time;
    this.network = new SimulatedNetwork(time);
    this.bug = bug;
    List<MemberConfig> founders =
        IntStream.rangeClosed(1, founding).mapToObj(i -> member("n" + i)).toList();
    this.judge =
        new FormationChecker(time, founders.stream().map(MemberConfig::id).toList(), this::disk);
    this.group = new ModelGroup(time, network, judge, bug);
    founders.forEach(founder -> put(founder.id(), founders, Optional.empty(), new ModelDisk()));
  }

  static MemberConfig member(String id) {
    return new MemberConfig(id, id + ":1", id + ":2");
  }

  static String idAt(String address) {
    return address.substring(0, address.indexOf(':'));
  }

  private void put(
      String id, List<MemberConfig> members, Optional<JoinConfig> joining, ModelDisk disk) {
    ClusterConfig config =
        new ClusterConfig(
            id,
            Path.of(id),
            Optional.empty(),
            members,
            joining,
            FoundingSettings.defaults(),
            RaftTuning.defaults());
    machines.put(id, new Machine(config, disk));
  }

  /** Adds a machine whose node joins through these contacts. */
  void addMachine(String node, List<String> contacts) {
    judge.losesDisk(node);
    put(node, List.of(), Optional.of(joining(node, contacts)), new ModelDisk());
  }

  /** Points a starting node at the current members, as the manual tells operators to. */
  private void updateJoinAddresses(String node) {
    Machine machine = machines.get(node);
    List<String> others = new ArrayList<>(judge.group().voters());
    others.remove(node);
    if (!others.isEmpty()) {
      put(node, machine.config().members(), Optional.of(joining(node, others)), machine.disk());
    }
  }

  private static JoinConfig joining(String node, List<String> contacts) {
    return new JoinConfig(
        member(node), contacts.stream().map(id -> member(id).clientAddress()).toList());
  }

  @Override
  public String toString() {
    return processes.values().toString();
  }

  VirtualTime time() {
    return time;
  }

  SimulatedNetwork network() {
    return network;
  }

  ModelGroup group() {
    return group;
  }

  FormationChecker judge() {
    return judge;
  }

  boolean has(FormationBug mistake) {
    return bug == mistake;
  }

  List<String> ids() {
    return List.copyOf(machines.keySet());
  }

  ModelDisk disk(String id) {
    return machines.get(id).disk();
  }

  Optional<SimulatedProcess> process(String id) {
    return Optional.ofNullable(processes.get(id));
  }

  /** Starts a node's process, unless it runs. */
  void start(String id) {
    if (processes.containsKey(id)) {
      return;
    }
    updateJoinAddresses(id);
    Machine machine = machines.get(id);
    ModelDisk disk = machine.disk();
    if (disk.identity == null && (disk.raft != null || disk.store.index() >= 0)) {
      judge.finds("no identity: " + id + " holds a history and does not know of which cluster");
      return;
    }
    processes.put(id, new SimulatedProcess(this, machine.config(), disk));
  }

  void startLater(String id) {
    time.in(group.millis(1, RESTART_MILLIS), () -> start(id));
  }

  void kill(String id) {
    process(id).ifPresent(SimulatedProcess::kill);
  }

  void ended(SimulatedProcess process) {
    processes.remove(process.id(), process);
  }

  /** Decides at random whether to crash a process at the current step. */
  boolean killsBetweenSteps() {
    return !calm && time.random().nextInt(25) == 0;
  }

  /** Delivers a message to another node, unless the link is cut. */
  void send(String from, String to, Runnable arrival) {
    time.in(
        TimeUnit.MICROSECONDS.toNanos(100 + time.random().nextInt(3_000)),
        () -> {
          if (network.reaches(from, to)) {
            arrival.run();
          }
        });
  }

  /** Stops injecting faults, heals existing ones, and starts all nodes. */
  void calm() {
    calm = true;
    group.calm();
    network.heal();
    machines.values().forEach(machine -> machine.disk().fails = false);
    ids().forEach(this::start);
  }

  /** Kills all processes to release their threads. */
  void close() {
    List.copyOf(processes.values()).forEach(SimulatedProcess::kill);
  }
}
