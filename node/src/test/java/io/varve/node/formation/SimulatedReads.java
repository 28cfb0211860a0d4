package io.varve.node.formation;

import com.google.protobuf.ByteString;
import io.varve.node.membership.LocalRaftServer;
import io.varve.node.membership.ReadIndexProvider;
import io.varve.proto.peer.v1.ReadIndexRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Read indexes of the model of Raft, asked for over the simulated network. */
final class SimulatedReads implements ReadIndexProvider {

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int CHECKS = 100;

  private final SimulatedProcess process;
  private ByteString clusterId = ByteString.EMPTY;
  private @Nullable LocalRaftServer member;

  SimulatedReads(SimulatedProcess process) {
    this.process = process;
  }

  @Override
  public void member(ByteString cluster, LocalRaftServer started) {
    clusterId = cluster;
    member = started;
  }

  @Override
  public void noMember() {
    member = null;
  }

  @Override
  public CompletableFuture<Long> asLeader() {
    LocalRaftServer here = member;
    return here == null ? failed("no Raft server runs") : here.readIndex();
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // The inner one is awaited, too.
  public CompletableFuture<Void> barrier() {
    LocalRaftServer here = member;
    if (here == null) {
      return failed("no Raft server runs");
    }
    Optional<String> leader = here.leader();
    if (leader.isEmpty()) {
      return failed("no leader is known");
    }
    ReadIndexRequest request = ReadIndexRequest.newBuilder().setClusterId(clusterId).build();
    CompletableFuture<Long> index =
        here.leads()
            ? asLeader()
            : process
                .call(leader.get(), there -> there.requests().readIndex(request), false)
                .thenCompose(answer -> answer);
    return index.thenCompose(until -> {
      CompletableFuture<Void> applied = new CompletableFuture<>();
      pollApplied(until, applied, CHECKS);
      return applied;
    });
  }

  private void pollApplied(long until, CompletableFuture<Void> applied, int pollsLeft) {
    if (process.disk().store.index() >= until) {
      applied.complete(null);
    } else if (pollsLeft == 0) {
      applied.completeExceptionally(new IllegalStateException("not applied in time"));
    } else {
      process.time().in(POLL_NANOS, () -> pollApplied(until, applied, pollsLeft - 1));
    }
  }

  private static <T> CompletableFuture<T> failed(String why) {
    return CompletableFuture.failedFuture(new IllegalStateException(why));
  }
}
