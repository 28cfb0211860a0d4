package io.varve.node.raft;

import com.google.protobuf.ByteString;
import io.varve.metrics.Histogram;
import io.varve.node.config.RaftTuning;
import io.varve.node.membership.LocalRaftServer;
import io.varve.node.membership.Peers;
import io.varve.node.membership.ReadIndexProvider;
import io.varve.node.membership.Replicator.NotAppendedException;
import io.varve.node.scheduling.Time;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Linearizable reads by Raft's ReadIndex protocol: the leader returns its commit index after a
 * majority has confirmed its leadership, and the reading node waits until it has applied that
 * index. Concurrent readers share both the request and the confirmation. Thread-safe.
 */
public final class ReadIndexes implements ReadIndexProvider, AutoCloseable {

  private final Peers peers;
  private final AppliedIndexWaiters applied;
  private final Duration roundTimeout;
  private final Histogram time;
  private final SharedRounds<Long> confirmations;
  private final SharedRounds<Void> barriers;

  private volatile @Nullable Place place;

  /** The running Raft server and its cluster id. */
  private record Place(ByteString clusterId, LocalRaftServer raft) {}

  public ReadIndexes(
      RaftTuning tuning,
      Peers peers,
      AppliedIndexWaiters applied,
      ScheduledExecutorService timer,
      Histogram time) {
    this.time = time;
    this.peers = peers;
    this.applied = applied;
    // A majority that is silent for an election timeout counts as unreachable.
    this.roundTimeout = tuning.electionTimeoutMin();
    this.confirmations = new SharedRounds<>(this::confirm, timer, Duration.ZERO, roundTimeout);
    this.barriers =
        new SharedRounds<>(this::passBarrier, timer, tuning.readTimeout(), tuning.readTimeout());
  }

  @Override
  public void member(ByteString clusterId, LocalRaftServer raft) {
    place = new Place(clusterId, raft);
  }

  @Override
  public void noMember() {
    place = null;
  }

  @Override
  public CompletableFuture<Void> barrier() {
    return barriers
        .await()
        .exceptionallyCompose(e -> {
          NotAppendedException failure =
              new NotAppendedException("no majority confirmed the read in time: " + e);
          failure.initCause(e);
          return CompletableFuture.failedFuture(failure);
        });
  }

  @Override
  public CompletableFuture<Long> asLeader() {
    return confirmations.await();
  }

  private CompletableFuture<Long> confirm() {
    return here().raft.readIndex();
  }

  private CompletableFuture<Void> passBarrier() {
    long began = Time.SYSTEM.nanoTime();
    Place here = here();
    CompletableFuture<Long> index;
    if (here.raft.leads()) {
      index = asLeader();
    } else {
      String leader =
          here.raft.leader().orElseThrow(() -> new IllegalStateException("no leader is known"));
      index = peers.readIndex(leader, here.clusterId, roundTimeout.multipliedBy(2));
    }
    return index
        .thenCompose(applied::await)
        .thenRun(() -> time.update(Time.SYSTEM.nanoTime() - began));
  }

  private Place here() {
    Place here = place;
    if (here == null) {
      throw new CompletionException(
          new IllegalStateException("this node is not participating in a cluster yet"));
    }
    return here;
  }

  @Override
  public void close() {
    barriers.close();
    confirmations.close();
  }
}
