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

/**
 * One run of clients that append to a cluster in which things break, all of it decided by a seed;
 * and the judgement of it.
 */
final class AppendSchedule {

  private static final List<String> NODES = List.of("n1:1", "n2:1", "n3:1");
  private static final List<String> CLIENTS = List.of("c1", "c2");

  /** The log of each writer. The named ones are quiet, and share a call of the second client. */
  private static final List<String> LOGS = List.of("", "", "a", "b", "c");

  /** How much later than its deadline an append may be answered. */
  private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final long LAST_MOMENT_NANOS = TimeUnit.MILLISECONDS.toNanos(260);

  /** An append that was handed in. */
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
  private final List<List<Handed>> handed = new ArrayList<>();
  private final List<String> trace = new ArrayList<>();
  private boolean calm;

  /**
   * A run that waits to be played.
   *
   * @param between what stands between each node's pipeline and Raft, to seed a bug there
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
    LOGS.forEach(log -> handed.add(new ArrayList<>()));
  }

  /** Everything that happened, one line each. */
  List<String> trace() {
    return trace;
  }

  /** Plays it to the end; returns what was wrong, empty = nothing. */
  List<String> play() {
    nodes.forEach(SimulatedNode::start);
    for (int writer = 0; writer < LOGS.size(); writer++) {
      appendNow(writer);
    }
    breakSomething();
    time.pass(Duration.ofSeconds(4));
    calm = true;
    network.heal();
    nodes.stream().filter(node -> !node.isRunning()).forEach(SimulatedNode::start);
    time.pass(Duration.ofSeconds(3));
    List<Handed> last = new ArrayList<>();
    for (int writer = 0; writer < LOGS.size(); writer++) {
      last.add(hand(writer, Duration.ofSeconds(20), AppendRequest.Automatic.INSTANCE));
    }
    boolean over =
        time.runUntil(
            () -> handed.stream().flatMap(List::stream).allMatch(append -> append.op.isDone()),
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
    handed.forEach(appends -> judge(appends, findings));
    return findings;
  }

  // ---- what happens ----

  private void appendNow(int writer) {
    if (calm) {
      return;
    }
    if (!LOGS.get(writer).isEmpty() && time.random().nextInt(50) > 0) {
      hand(writer, Duration.ofSeconds(10), AppendRequest.Automatic.INSTANCE);
      // At common instants, so that logs meet in a frame.
      long step = TimeUnit.MILLISECONDS.toNanos(100);
      time.in(step * time.random().nextInt(3), () -> appendNow(writer));
      return;
    }
    boolean named = time.random().nextInt(10) > 0;
    hand(
        writer,
        Duration.ofMillis(50 + time.random().nextInt(time.random().nextBoolean() ? 500 : 10_000)),
        named ? AppendRequest.Automatic.INSTANCE : AppendRequest.None.INSTANCE);
    // In bursts, with pauses.
    long pause = time.random().nextInt(4) > 0 ? 0 : time.random().nextInt(40_000_000);
    time.in(pause, () -> appendNow(writer));
  }

  private Handed hand(int writer, Duration deadline, AppendRequest.Identity identity) {
    List<Handed> appends = handed.get(writer);
    String name = "w" + writer + "-" + appends.size();
    NewEvent event = NewEvent.builder("s/" + writer, "T").data(name).build();
    AppendOp op =
        new AppendOp(
            identity,
            AppendFrame.encodeBody(AppendRequest.builder().event(event).build(), true, List.of()),
            time.nanoTime() + deadline.toNanos());
    Handed append = new Handed(name, op);
    appends.add(append);
    var unused =
        op.whenComplete(
            (result, failure) -> {
              append.answeredNanos = time.nanoTime();
              trace.add(name + " " + (failure == null ? result : failure.toString()));
            });
    clients.get(Math.min(writer, 1)).append(LOGS.get(writer), op);
    return append;
  }

  private void breakSomething() {
    if (calm) {
      return;
    }
    SimulatedNode node = nodes.get(time.random().nextInt(nodes.size()));
    int what = time.random().nextInt(7);
    trace.add("broken: " + what);
    switch (what) {
      case 0 -> {
        if (node.isRunning()) {
          node.kill();
          time.in(millis(3_000), () -> startAgain(node));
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
    time.in(millis(1_500), this::breakSomething);
  }

  private static void startAgain(SimulatedNode node) {
    if (!node.isRunning()) {
      node.start();
    }
  }

  private long millis(int bound) {
    return TimeUnit.MILLISECONDS.toNanos(1 + time.random().nextInt(bound));
  }

  // ---- what may never happen ----

  private void judge(List<Handed> appends, List<String> findings) {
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
        if (!triedAtTheLastMoment(append) && position > newest) {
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
   * A node gives an append up a little before its deadline; the client then tries it once more,
   * behind those that came after it.
   */
  private static boolean triedAtTheLastMoment(Handed append) {
    return append.op.deadlineNanos - append.answeredNanos < LAST_MOMENT_NANOS;
  }

  private static Object outcome(AppendOp op) {
    try {
      return op.isDone() ? op.join() : "nothing";
    } catch (CompletionException e) {
      return e.getCause();
    }
  }
}
