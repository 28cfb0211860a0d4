package io.varve.node.simulation;

import io.varve.node.membership.Replicator;
import io.varve.proto.replicated.v1.Command;
import io.varve.statemachine.AppendOutcome;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Delays the outcome of every entry, as a slow disk does. */
public record SlowReplicator(Replicator raft, VirtualTime time, Duration latency)
    implements Replicator {

  @Override
  public boolean leads() {
    return raft.leads();
  }

  @Override
  public Optional<String> leader() {
    return raft.leader();
  }

  @Override
  public CompletableFuture<List<AppendOutcome>> replicate(Command entry) {
    CompletableFuture<Void> synced = new CompletableFuture<>();
    time.in(latency.toNanos(), () -> synced.complete(null));
    return raft.replicate(entry).thenCombine(synced, (outcomes, nothing) -> outcomes);
  }

  @Override
  public CompletableFuture<Void> readBarrier() {
    return raft.readBarrier();
  }

  @Override
  public void announceCommit() {
    raft.announceCommit();
  }
}
