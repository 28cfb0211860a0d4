package io.varve.node.cluster;

import io.varve.node.scheduling.Time;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * An upper bound on how far this node is behind the leader: the age of the newest probe whose index
 * it has applied. Recorded times would not do: they age in an idle cluster, and depend on another
 * site's clock. Thread-safe.
 */
final class ReplicationLag {
  /** Twelve hours of probes. Dropping further ones only overstates the lag. */
  static final int MAX_PENDING = 86_400;

  /** The leader had applied at most {@code index} at {@code nanos}. */
  private record Probe(long nanos, long index) {}

  private final Time time;
  private final Deque<Probe> pending = new ArrayDeque<>();
  private volatile @Nullable Probe reached;
  private long previousNanos;

  ReplicationLag(Time time) {
    this.time = time;
    this.previousNanos = time.nanoTime();
  }

  /**
   * Records a probe that was sent after the previous call; {@code leaderIndex} is empty if no
   * leader answered.
   */
  synchronized void observe(OptionalLong leaderIndex, long appliedIndex) {
    if (leaderIndex.isPresent()) {
      if (pending.size() == MAX_PENDING) {
        pending.removeLast();
      }
      pending.add(new Probe(previousNanos, leaderIndex.getAsLong()));
    }
    previousNanos = time.nanoTime();
    Probe before = reached;
    if (before != null && before.index() > appliedIndex) {
      reached = null; // The store was cleared, or Raft has stopped.
    }
    while (!pending.isEmpty() && pending.getFirst().index() <= appliedIndex) {
      reached = pending.removeFirst();
    }
  }

  /** The lag; infinite until this process has reached a probe's index. Takes no lock. */
  double seconds() {
    Probe newest = reached;
    return newest == null ? Double.POSITIVE_INFINITY : (time.nanoTime() - newest.nanos()) / 1e9;
  }
}
