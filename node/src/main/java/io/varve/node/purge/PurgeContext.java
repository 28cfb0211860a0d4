package io.varve.node.purge;

import io.varve.node.cluster.ClusterNode;
import io.varve.node.disk.DiskSpaceMonitor;
import io.varve.node.raft.RaftMember;
import io.varve.node.scheduling.Job;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.store.compaction.StoreRewriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The store and Raft server that the purge job works on. Its waits are reported to peers, and throw
 * {@link LogClosedException} once the store or server is replaced.
 */
final class PurgeContext {
  private static final long POLL_MILLIS = 200;
  private static final long SNAPSHOT_POLL_MILLIS = 1_000;

  /** Publishes what this member does or waits for. */
  interface Reporter {
    void report(String state, boolean needsEntry);
  }

  private final ClusterNode cluster;
  private final PurgeSchedule schedule;
  private final Job job;
  private final Reporter reporter;
  private final RaftMember raft;
  private final StoreCore core;
  private final Path generation;
  private volatile @Nullable StoreRewriter rewriting;

  PurgeContext(ClusterNode cluster, PurgeSchedule schedule, Job job, Reporter reporter) {
    this.job = job;
    this.cluster = cluster;
    this.schedule = schedule;
    this.reporter = reporter;
    this.raft = cluster.raft().orElseThrow(LogClosedException::new);
    this.core = cluster.store().core();
    this.generation = cluster.store().liveDirectory();
  }

  ClusterNode cluster() {
    return cluster;
  }

  RaftMember raft() {
    return raft;
  }

  StoreCore core() {
    return core;
  }

  Path generation() {
    return generation;
  }

  long nanoTime() {
    return job.nanoTime();
  }

  boolean isCurrent() {
    return cluster.raft().equals(Optional.of(raft))
        && core.equals(cluster.store().core())
        && generation.equals(cluster.store().liveDirectory());
  }

  boolean isDiskLow() {
    return cluster.disk().state().level() != DiskSpaceMonitor.Level.AMPLE;
  }

  /** Reports the next step; throws if the job is stopped or this context is outdated. */
  void step(String state) {
    pause(state, false, 0);
  }

  void await(String state, BooleanSupplier over) {
    while (!over.getAsBoolean()) {
      pause(state, false, POLL_MILLIS);
    }
  }

  /**
   * Replaces all snapshots, which pin obsolete tables, with one after the applied index and {@code
   * index}.
   */
  void replaceSnapshots(long index) {
    long after = Math.max(index, core.appliedIndex());
    while (raft.snapshotIndex() <= after) {
      boolean idle = core.appliedIndex() <= after;
      if (!idle) {
        raft.requestSnapshot();
      }
      pause("it is taking a snapshot", idle, idle ? POLL_MILLIS : SNAPSHOT_POLL_MILLIS);
    }
    await("it is still sending an older snapshot to a member", raft.snapshots()::keepOnlyNewest);
  }

  private void pause(String state, boolean needsEntry, long millis) {
    reporter.report(state, needsEntry);
    schedule.lead(needsEntry);
    job.sleep(Duration.ofMillis(millis));
    if (!isCurrent()) {
      throw new LogClosedException();
    }
  }

  /** Opens the tables for a rewrite that {@link #cancel} can end. The caller closes it. */
  StoreRewriter rewriting() {
    StoreRewriter opened = core.rewriting();
    rewriting = opened;
    return opened;
  }

  /** Cancels a running compaction. Callable from any thread. */
  void cancel() {
    StoreRewriter running = rewriting;
    if (running != null) {
      running.cancel();
    }
  }
}
