package io.varve.node.purge;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.StatusRuntimeException;
import io.varve.node.cluster.ClusterNode;
import io.varve.node.config.ClusterConfig;
import io.varve.node.leader.Leading;
import io.varve.node.metrics.Metrics;
import io.varve.node.pipeline.LogQuota;
import io.varve.proto.peer.v1.PurgeProgress;
import io.varve.sources.OwnSource;
import io.varve.statemachine.LogClosedException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread that purges erased events from this node's files, and compacts expired ones. */
public final class Purge implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Purge.class);

  private static final long LOOK_MILLIS = 1_000;
  private static final long AFTER_FAILURE_MILLIS = 10_000;

  /** The work on one store and Raft server; it starts over when either is replaced. */
  private record Jobs(
      PurgeContext context,
      ErasurePurge erasures,
      ExpiryCompaction expiry,
      QuotaCompaction quotas,
      SnapshotRelease snapshots) {}

  private final ClusterNode cluster;
  private final ClusterConfig config;
  private final LogQuota defaultQuota;
  private final PurgeSchedule schedule;
  private final Ledger ledger;
  private final Thread thread = new Thread(this::run, "varve-purge");
  private volatile PurgeProgress progress =
      PurgeProgress.newBuilder().setState("it starts").build();
  private volatile @Nullable Jobs jobs;

  private Purge(ClusterNode cluster, ClusterConfig config, LogQuota defaultQuota, Leading leader) {
    this.cluster = cluster;
    this.config = config;
    this.defaultQuota = defaultQuota;
    this.schedule = new PurgeSchedule(cluster, config.nodeId(), leader);
    this.ledger = new Ledger(cluster.reader());
  }

  /** Starts the thread. */
  public static Purge start(
      ClusterNode cluster,
      ClusterConfig config,
      LogQuota defaultQuota,
      Leading leader,
      Metrics metrics) {
    Purge purge = new Purge(cluster, config, defaultQuota, leader);
    metrics.gauge(
        "varve_erasure_pending_seconds",
        "How long ago the oldest erasure or drop was whose bytes this node's files may still have.",
        () ->
            purge
                .ledger
                .firstErasureAfter(purge.done())
                .map(at -> Math.max(1, Duration.between(at, leader.now()).toSeconds()))
                .orElse(0L));
    metrics.gauge(
        "varve_erasures",
        "Erasures and drops that the cluster has recorded.",
        () -> cluster.reader().version(OwnSource.ERASURES.source()));
    purge.thread.setDaemon(true);
    purge.thread.start();
    return purge;
  }

  PurgeProgress progress() {
    return progress;
  }

  private void run() {
    try {
      while (true) {
        Thread.sleep(look());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns in how many milliseconds to look again. */
  private long look() throws InterruptedException {
    try {
      schedule.lead(false);
      if (cluster.takesPart()) {
        Jobs current = currentJobs();
        report(current.erasures().run(), false);
        current.expiry().run();
        current.quotas().run();
        current.snapshots().run();
      } else {
        report("it takes no part in the cluster yet", false);
      }
    } catch (LogClosedException | StatusRuntimeException e) {
      LOG.debug("the purge is retried", e);
    } catch (RuntimeException e) {
      if (!Thread.currentThread().isInterrupted()) {
        LOG.error("the files cannot be rewritten; it is tried again", e);
      }
      publish(
          progress.toBuilder()
              .setState("it has failed, and tries again: " + e.getMessage())
              .setNeedsEntry(false));
      return AFTER_FAILURE_MILLIS;
    }
    return LOOK_MILLIS;
  }

  private Jobs currentJobs() {
    Jobs current = jobs;
    if (current == null || !current.context().isCurrent()) {
      PurgeContext context = new PurgeContext(cluster, schedule, this::report);
      current =
          new Jobs(
              context,
              new ErasurePurge(context, config, schedule),
              new ExpiryCompaction(context, schedule),
              new QuotaCompaction(context, defaultQuota),
              new SnapshotRelease(context));
      jobs = current;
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
            .setState(receiving ? "it receives a snapshot" : state)
            .setNeedsEntry(needsEntry));
  }

  private void publish(PurgeProgress.Builder next) {
    progress = next.build();
    cluster.tell(progress);
  }

  @Override
  public void close() {
    thread.interrupt();
    Jobs current = jobs;
    if (current != null) {
      current.context().cancel();
    }
    Uninterruptibles.joinUninterruptibly(thread, 30, TimeUnit.SECONDS);
  }
}
