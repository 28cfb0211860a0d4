package io.varve.client.internal.append;

import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.NewEvent;
import io.varve.client.OutcomeUnknownException;
import io.varve.node.membership.Replicator;
import io.varve.node.simulation.ModelRaft;
import io.varve.node.simulation.SimulatedNetwork;
import io.varve.node.simulation.SimulatedNode;
import io.varve.node.simulation.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** A seeded, deterministic simulation of clients appending under faults, with its checker. */
final class AppendSchedule {

  private static final List<String> NODES = List.of("n1:1", "n2:1", "n3:1");
  private static final List<String> CLIENTS = List.of("c1", "c2");

  /**
   * Each writer's log. The named logs have little traffic and share a call of the second client.
   */
  private static final List<String> LOGS = List.of("", "", "a", "b", "c");

  /** How much later than its deadline an append may be answered. */
  private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final long NEAR_DEADLINE_NANOS = TimeUnit.MILLISECONDS.toNanos(260);

  /** A submitted append. */
  private static final class Handed {
    final String name;
    final AppendOp op;
    long answeredNanos;

    Handed(String name, AppendOp op) {
      this.name = name;
      this.op = op;
    }
  }

  private final VirtualTime time;
  private final SimulatedNetwork network;
  private final ModelRaft raft;
  private final List<SimulatedNode> nodes;
  private final List<SimulatedClient> clients;
  private final List<List<Handed>> submitted = new ArrayList<>();
  private final List<String> trace = new ArrayList<>();
  private boolean quiescing;

  /**
   * Sets up a run.
   *
   * @param between wraps each node's replicator, to seed a bug
   */
  AppendSchedule(long seed, UnaryOperator<Replicator> between) {
    time = new VirtualTime(seed);
    network = new SimulatedNetwork(time);
    raft = new ModelRaft(time, network, NODES);
    nodes =
        NODES.stream()
            .map(id -> new SimulatedNode(id, NODES, time, network, raft, between))
            .toList();
    clients =
        CLIENTS.stream().map(name -> new SimulatedClient(name, NODES, time, network)).toList();
    LOGS.forEach(log -> submitted.add(new ArrayList<>()));
  }

  /** Everything that happened, one line each. */
  List<String> trace() {
    return trace;
  }

  /** Runs the simulation and returns the violations found. */
  List<String> play() {
    nodes.forEach(SimulatedNode::start);
    for (int writer = 0; writer < LOGS.size(); writer++) {
      appendNow(writer);
    }
    injectFault();
    time.pass(Duration.ofSeconds(4));
    quiescing = true;
    network.heal();
    nodes.stream().filter(node -> !node.isRunning()).forEach(SimulatedNode::start);
    time.pass(Duration.ofSeconds(3));
    List<Handed> last = new ArrayList<>();
    for (int writer = 0; writer < LOGS.size(); writer++) {
      last.add(submit(writer, Duration.ofSeconds(20), AppendRequest.Automatic.INSTANCE));
    }
    boolean over =
        time.runUntil(
            () -> submitted.stream().flatMap(List::stream).allMatch(append -> append.op.isDone()),
            Duration.ofMinutes(1));
    List<String> findings = new ArrayList<>();
    if (!over) {
      findings.add("unanswered: an append has no answer after a minute");
    }
    for (Handed append : last) {
      if (!(outcome(append.op) instanceof AppendResult.Appended)) {
        findings.add("useless: " + append.name + " in a whole cluster: " + outcome(append.op));
      }
    }
    submitted.forEach(appends -> checkInvariants(appends, findings));
    return findings;
  }

  // ---- workload and faults ----

  private void appendNow(int writer) {
    if (quiescing) {
      return;
    }
    if (!LOGS.get(writer).isEmpty() && time.random().nextInt(50) > 0) {
      submit(writer, Duration.ofSeconds(10), AppendRequest.Automatic.INSTANCE);
      // Aligned in time, so that appends to several logs share a frame.
      long step = TimeUnit.MILLISECONDS.toNanos(100);
      time.in(step * time.random().nextInt(3), () -> appendNow(writer));
      return;
    }
    boolean named = time.random().nextInt(10) > 0;
    submit(
        writer,
        Duration.ofMillis(50 + time.random().nextInt(time.random().nextBoolean() ? 500 : 10_000)),
        named ? AppendRequest.Automatic.INSTANCE : AppendRequest.None.INSTANCE);
    // In bursts, with pauses.
    long pause = time.random().nextInt(4) > 0 ? 0 : time.random().nextInt(40_000_000);
    time.in(pause, () -> appendNow(writer));
  }

  private Handed submit(int writer, Duration deadline, AppendRequest.Identity identity) {
    List<Handed> appends = submitted.get(writer);
    String name = "w" + writer + "-" + appends.size();
    NewEvent event = NewEvent.builder("s/" + writer, "T").data(name).build();
    AppendOp op =
        new AppendOp(
            identity,
            AppendFrame.encodeBody(AppendRequest.builder().event(event).build(), true, List.of()),
            time.nanoTime() + deadline.toNanos());
    Handed append = new Handed(name, op);
    appends.add(append);
    var _ =
        op.whenComplete((result, failure) -> {
          append.answeredNanos = time.nanoTime();
          trace.add(name + " " + (failure == null ? result : failure.toString()));
        });
    clients.get(Math.min(writer, 1)).append(LOGS.get(writer), op);
    return append;
  }

  private void injectFault() {
    if (quiescing) {
      return;
    }
    SimulatedNode node = nodes.get(time.random().nextInt(nodes.size()));
    int what = time.random().nextInt(7);
    trace.add("broken: " + what);
    switch (what) {
      case 0 -> {
        if (node.isRunning()) {
          node.kill();
          time.in(millis(3_000), () -> restart(node));
        }
      }
      case 1, 2 -> {
        String one = NODES.get(time.random().nextInt(NODES.size()));
        List<String> all = new ArrayList<>(NODES);
        all.addAll(CLIENTS);
        all.remove(one);
        Collections.shuffle(all, time.random());
        all.subList(0, 1 + time.random().nextInt(all.size())).forEach(to -> network.cut(one, to));
        time.in(millis(4_000), network::heal);
      }
      case 3, 4 -> network.resetOne();
      case 5 -> raft.stepDown();
      default -> {}
    }
    time.in(millis(1_500), this::injectFault);
  }

  private static void restart(SimulatedNode node) {
    if (!node.isRunning()) {
      node.start();
    }
  }

  private long millis(int bound) {
    return TimeUnit.MILLISECONDS.toNanos(1 + time.random().nextInt(bound));
  }

  // ---- invariants ----

  private void checkInvariants(List<Handed> appends, List<String> findings) {
    List<String> log = raft.log().events();
    Map<String, Long> copiesOf =
        log.stream().collect(Collectors.groupingBy(name -> name, Collectors.counting()));
    long newest = 0;
    String newestName = "";
    for (Handed append : appends) {
      if (!append.op.isDone()) {
        continue;
      }
      long copies = copiesOf.getOrDefault(append.name, 0L);
      if (copies > 1) {
        findings.add("twice: " + append.name);
      }
      Object outcome = outcome(append.op);
      if (outcome instanceof AppendResult.Appended appended) {
        long position = appended.firstPosition();
        if (position < 1
            || position > log.size()
            || !log.get((int) position - 1).equals(append.name)) {
          findings.add("missing: " + append.name + " is not at its position " + position);
        }
        if (position < newest) {
          findings.add("overtaken: " + newestName + " by " + append.name);
        }
        if (!completedNearDeadline(append) && position > newest) {
          newest = position;
          newestName = append.name + " (" + append.op.lastFailure + ")";
        }
      } else if (copies > 0 && !(outcome instanceof OutcomeUnknownException)) {
        findings.add("denied: " + append.name + " has landed, its caller was told " + outcome);
      }
      if (append.answeredNanos - append.op.deadlineNanos > GRACE_NANOS) {
        findings.add("late: " + append.name);
      }
    }
  }

  /**
   * A node times an append out shortly before its deadline. The client's final retry may then
   * commit after later appends.
   */
  private static boolean completedNearDeadline(Handed append) {
    return append.op.deadlineNanos - append.answeredNanos < NEAR_DEADLINE_NANOS;
  }

  private static Object outcome(AppendOp op) {
    try {
      return op.isDone() ? op.join() : "nothing";
    } catch (CompletionException e) {
      return e.getCause();
    }
  }
}
