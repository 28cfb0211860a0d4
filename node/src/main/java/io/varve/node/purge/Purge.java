package io.varve.node.purge;

import io.grpc.StatusRuntimeException;
import io.varve.metrics.Metrics;
import io.varve.node.cluster.ClusterNode;
import io.varve.node.config.ClusterConfig;
import io.varve.node.leader.LeaderContext;
import io.varve.node.pipeline.LogQuota;
import io.varve.node.scheduling.Job;
import io.varve.node.scheduling.Time;
import io.varve.proto.peer.v1.PurgeProgress;
import io.varve.sources.SystemSource;
import io.varve.statemachine.LogClosedException;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread that purges erased events from this node's files, and compacts expired ones. */
public final class Purge implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Purge.class);

  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

  /** The work on one store and Raft server; it starts over when either is replaced. */
  private record Tasks(
      PurgeContext context,
      ErasurePurge erasures,
      ExpiryCompaction expiry,
      QuotaCompaction quotas,
      SnapshotRelease snapshots) {}

  private final ClusterNode cluster;
  private final ClusterConfig config;
  private final LogQuota defaultQuota;
  private final Runnable clearCache;
  private final PurgeSchedule schedule;
  private final PurgeRecords ledger;

  private final Job job;
  private volatile PurgeProgress progress =
      PurgeProgress.newBuilder().setState("it is starting").build();
  private volatile @Nullable Tasks tasks;

  private Purge(
      ClusterNode cluster,
      ClusterConfig config,
      LogQuota defaultQuota,
      Runnable clearCache,
      LeaderContext leader,
      Job job) {
    this.job = job;
    this.cluster = cluster;
    this.config = config;
    this.defaultQuota = defaultQuota;
    this.clearCache = clearCache;
    this.schedule = new PurgeSchedule(cluster, config.nodeId(), leader);
    this.ledger = new PurgeRecords(cluster.reader());
  }

  /**
   * Starts the thread.
   *
   * @param clearCache deletes the files of the history cache
   */
  public static Purge start(
      ClusterNode cluster,
      ClusterConfig config,
      LogQuota defaultQuota,
      Runnable clearCache,
      LeaderContext leader,
      Time time,
      Metrics metrics) {
    Purge purge =
        new Purge(cluster, config, defaultQuota, clearCache, leader, new Job("purge", time));
    metrics.gauge(
        "varve_erasure_pending_seconds",
        "Age of the oldest erasure or drop that this node has not purged.",
        () ->
            purge
                .ledger
                .firstErasureAfter(purge.done())
                .map(at -> Math.max(1, Duration.between(at, leader.now()).toSeconds()))
                .orElse(0L));
    metrics.gauge(
        "varve_erasures",
        "Erasures and drops that the cluster has recorded.",
        () -> cluster.reader().version(SystemSource.ERASURES.source()));
    purge.job.repeat(RETRY_DELAY, purge::run);
    return purge;
  }

  PurgeProgress progress() {
    return progress;
  }

  private Duration run() {
    try {
      schedule.lead(false);
      if (cluster.takesPart()) {
        Tasks current = currentTasks();
        report(current.erasures().run(), false);
        current.expiry().run();
        current.quotas().run();
        current.snapshots().run();
      } else {
        report("it is not participating in the cluster yet", false);
      }
    } catch (CancellationException | LogClosedException | StatusRuntimeException e) {
      LOG.debug("the purge will be retried", e);
    } catch (RuntimeException e) {
      publish(
          progress.toBuilder()
              .setState("it has failed and will retry: " + e.getMessage())
              .setNeedsEntry(false));
      throw e;
    }
    return INTERVAL;
  }

  private Tasks currentTasks() {
    Tasks current = tasks;
    if (current == null || !current.context().isCurrent()) {
      PurgeContext context = new PurgeContext(cluster, schedule, job, this::report);
      current =
          new Tasks(
              context,
              new ErasurePurge(context, config, schedule, clearCache),
              new ExpiryCompaction(context, schedule),
              new QuotaCompaction(context, defaultQuota),
              new SnapshotRelease(context));
      tasks = current;
    }
    return current;
  }

  private long done() {
    return ErasurePurge.done(cluster.store().liveDirectory());
  }

  private void report(String state, boolean needsEntry) {
    // The sender may not have purged the snapshot, even if this member has purged its own files.
    boolean receiving =
        cluster
            .raft()
            .filter(raft -> raft.snapshots().hasPartialTransfer() || raft.isInstalling())
            .isPresent();
    publish(
        PurgeProgress.newBuilder()
            .setUpTo(receiving ? 0 : done())
            .setState(receiving ? "it is receiving a snapshot" : state)
            .setNeedsEntry(needsEntry));
  }

  private void publish(PurgeProgress.Builder next) {
    progress = next.build();
    cluster.setPurgeProgress(progress);
  }

  @Override
  public void close() {
    job.stop();
    Tasks current = tasks;
    if (current != null) {
      current.context().cancel();
    }
    job.close();
  }
}
