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
 * What a Raft group promises, without its messages: one leader at a time is followed by a majority;
 * what a majority has is never lost, in order; what the last leader had not spread yet is lost or
 * lands, a prefix of it; and a leader that was left alone takes entries until it notices.
 */
public final class ModelRaft {

  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final int ELECTION_MILLIS = 600;
  private static final int SYNC_MILLIS = 6;

  /** An entry that a leader has taken and no majority is known to have. */
  private record Entry(
      Command command, CompletableFuture<List<AppendOutcome>> answer, String leader) {}

  private final VirtualTime time;
  private final SimulatedNetwork network;
  private final List<String> nodes;
  private final ModelLog log = new ModelLog();
  private final Set<String> running = new HashSet<>();

  /** Whom each node takes for the leader. */
  private final Map<String, String> believed = new HashMap<>();

  private final Deque<Entry> spreading = new ArrayDeque<>();
  private final List<Entry> stranded = new ArrayList<>();
  private @Nullable String leader;
  private boolean electing;

  /** A group none of whose members runs. */
  public ModelRaft(VirtualTime time, SimulatedNetwork network, List<String> nodes) {
    this.time = time;
    this.network = network;
    this.nodes = List.copyOf(nodes);
    look();
  }

  /** What has landed. */
  public ModelLog log() {
    return log;
  }

  /** The leader that a majority follows, if there is one. */
  public Optional<String> leader() {
    return Optional.ofNullable(leader);
  }

  /** A node's process begins. */
  void start(String node) {
    running.add(node);
  }

  /** A node's process is gone; nobody there hears of its entries any more. */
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
            .filter(
                other ->
                    other.equals(node) || (running.contains(other) && network.reaches(node, other)))
            .count();
    return running.contains(node) && reached > nodes.size() / 2;
  }

  private void look() {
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
    time.in(CHECK_NANOS, this::look);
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
    // It may not have noticed yet that it had ceased to lead.
    failStranded(elected);
    leader = elected;
    believed.put(elected, elected);
  }

  /** Its entries that are still spreading are lost, or land before anything of the next leader. */
  private void depose() {
    leader = null;
    int survive = spreading.isEmpty() ? 0 : time.random().nextInt(spreading.size() + 1);
    for (Entry entry : spreading) {
      if (survive > 0) {
        survive--;
        List<AppendOutcome> unheard = log.apply(entry.command);
        assert !unheard.isEmpty();
      }
      stranded.add(entry);
    }
    spreading.clear();
  }

  /**
   * A node that took itself for the leader learns better: what became of its entries is unknown.
   */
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
    if (!spreading.contains(entry)) {
      return;
    }
    if (!hasMajority(entry.leader)) {
      time.in(millis(SYNC_MILLIS), () -> commit(entry));
      return;
    }
    // Whatever is before it is there too.
    Entry next;
    do {
      next = spreading.remove();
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
          spreading.add(entry);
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
