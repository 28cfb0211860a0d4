package io.varve.node.simulation;

import io.varve.node.membership.Replicator;
import io.varve.proto.replicated.v1.Command;
import io.varve.statemachine.AppendOutcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A model of Raft's guarantees, without messages. At most one leader has a majority, and committed
 * entries are never lost or reordered. Any prefix of a deposed leader's unreplicated entries may
 * commit. An isolated leader accepts entries until it notices.
 */
public final class ModelRaft {

  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final int ELECTION_MILLIS = 600;
  private static final int SYNC_MILLIS = 6;

  /** An entry that a leader has accepted but not committed. */
  private record Entry(
      Command command, CompletableFuture<List<AppendOutcome>> answer, String leader) {}

  private final VirtualTime time;
  private final SimulatedNetwork network;
  private final List<String> nodes;
  private final ModelLog log = new ModelLog();
  private final Set<String> running = new HashSet<>();

  /** Each node's view of the leader. */
  private final Map<String, String> believed = new HashMap<>();

  private final Deque<Entry> replicating = new ArrayDeque<>();
  private final List<Entry> stranded = new ArrayList<>();
  private @Nullable String leader;
  private boolean electing;

  /** Creates a group with all members stopped. */
  public ModelRaft(VirtualTime time, SimulatedNetwork network, List<String> nodes) {
    this.time = time;
    this.network = network;
    this.nodes = List.copyOf(nodes);
    checkLeadership();
  }

  /** Returns the committed log. */
  public ModelLog log() {
    return log;
  }

  /** The leader that a majority follows, if there is one. */
  public Optional<String> leader() {
    return Optional.ofNullable(leader);
  }

  /** Marks a node as running. */
  void start(String node) {
    running.add(node);
  }

  /** Marks a node as stopped. Its pending entries get no response. */
  void stop(String node) {
    running.remove(node);
    believed.remove(node);
    if (node.equals(leader)) {
      depose();
    }
    stranded.removeIf(entry -> entry.leader.equals(node));
  }

  /** The leader hands over to whoever is elected next, as on a planned change. */
  public void stepDown() {
    String old = leader;
    if (old != null) {
      depose();
      noticeDeposed(old);
    }
  }

  private boolean hasMajority(String node) {
    long reached =
        nodes.stream()
            .filter(other ->
                other.equals(node) || (running.contains(other) && network.reaches(node, other)))
            .count();
    return running.contains(node) && reached > nodes.size() / 2;
  }

  private void checkLeadership() {
    String now = leader;
    if (now != null && !hasMajority(now)) {
      depose();
      time.in(millis(ELECTION_MILLIS), () -> noticeDeposed(now));
    }
    if (leader == null && !electing) {
      electing = true;
      time.in(millis(ELECTION_MILLIS), this::elect);
    }
    for (String node : nodes) {
      String known = leader;
      if (known != null && running.contains(node) && network.reaches(known, node)) {
        if (!known.equals(believed.put(node, known))) {
          noticeDeposed(node);
        }
      }
    }
    time.in(CHECK_NANOS, this::checkLeadership);
  }

  private long millis(int bound) {
    return TimeUnit.MICROSECONDS.toNanos(1 + time.random().nextInt(bound * 1_000));
  }

  private void elect() {
    electing = false;
    List<String> able = nodes.stream().filter(this::hasMajority).toList();
    if (leader != null || able.isEmpty()) {
      return;
    }
    String elected = able.get(time.random().nextInt(able.size()));
    // It may not have noticed that it lost its earlier leadership.
    failStranded(elected);
    leader = elected;
    believed.put(elected, elected);
  }

  /** Deposes the leader. Its pending entries are lost, or commit before the next leader's. */
  private void depose() {
    leader = null;
    int survive = replicating.isEmpty() ? 0 : time.random().nextInt(replicating.size() + 1);
    for (Entry entry : replicating) {
      if (survive > 0) {
        survive--;
        List<AppendOutcome> unreported = log.apply(entry.command);
        assert !unreported.isEmpty();
      }
      stranded.add(entry);
    }
    replicating.clear();
  }

  /** Makes a stale leader step down, and fails its entries with an unknown outcome. */
  private void noticeDeposed(String node) {
    if (node.equals(believed.get(node)) && !node.equals(leader)) {
      believed.remove(node);
    }
    if (!node.equals(believed.get(node))) {
      failStranded(node);
    }
  }

  private void failStranded(String node) {
    for (Entry entry : List.copyOf(stranded)) {
      if (entry.leader.equals(node)) {
        stranded.remove(entry);
        fail(entry);
      }
    }
  }

  private static void fail(Entry entry) {
    entry.answer.completeExceptionally(
        new Replicator.OutcomeUnknownException(
            "the leader changed", new IllegalStateException("stepped down")));
  }

  private void commit(Entry entry) {
    if (!replicating.contains(entry)) {
      return;
    }
    if (!hasMajority(entry.leader)) {
      time.in(millis(SYNC_MILLIS), () -> commit(entry));
      return;
    }
    // Earlier entries commit too.
    Entry next;
    do {
      next = replicating.remove();
      Entry applied = next;
      List<AppendOutcome> outcomes = log.apply(applied.command);
      time.in(0, () -> applied.answer.complete(outcomes));
    } while (!next.equals(entry));
  }

  /** The group as one node sees it. */
  Replicator of(String node) {
    return new Replicator() {
      @Override
      public boolean leads() {
        return node.equals(believed.get(node));
      }

      @Override
      public Optional<String> leader() {
        return Optional.ofNullable(believed.get(node));
      }

      @Override
      public CompletableFuture<List<AppendOutcome>> replicate(Command command) {
        if (!leads()) {
          return CompletableFuture.failedFuture(new NotAppendedException(node + " does not lead"));
        }
        Entry entry = new Entry(command, new CompletableFuture<>(), node);
        if (node.equals(leader)) {
          replicating.add(entry);
          time.in(millis(SYNC_MILLIS), () -> commit(entry));
        } else {
          stranded.add(entry);
        }
        return entry.answer;
      }

      @Override
      public CompletableFuture<Void> readBarrier() {
        throw new UnsupportedOperationException("only appends are simulated");
      }

      @Override
      public void announceCommit() {}
    };
  }
}
