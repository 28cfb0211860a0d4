package io.varve.node.purge;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.StatusRuntimeException;
import io.varve.node.cluster.ClusterNode;
import io.varve.node.config.ClusterConfig;
import io.varve.node.config.DataLayout;
import io.varve.node.metrics.Metrics;
import io.varve.node.raft.RaftMember;
import io.varve.node.removal.ErasureRecord;
import io.varve.node.removal.Leading;
import io.varve.proto.peer.v1.PurgeProgress;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.sources.OwnSource;
import io.varve.statemachine.FormatLevel;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.store.Rewriting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rewrites this node's files when the log asks for it, and frees the room of expired events. On the
 * leader it also asks, and helps those who wait. Has a thread of its own.
 *
 * <p>How far it has come is noted beside the store's tables, so a store that is replaced by another
 * node's copy is purged again.
 */
public final class Purge implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Purge.class);

  /** Erasures are gathered for so long, as each purge rewrites whole tables. */
  static final Duration PATIENCE = Duration.ofHours(12);

  private static final long LOOK_MILLIS = 1_000;
  private static final long WAIT_MILLIS = 200;
  private static final long AFTER_FAILURE_MILLIS = 10_000;

  /**
   * Expired events are rewritten away once they have so many bytes, and half as many as the events'
   * tables.
   */
  private static final long LEAST_EXPIRED_BYTES = 8 << 20;

  private static final long BETWEEN_TIDYINGS_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final ClusterNode cluster;
  private final ClusterConfig config;
  private final Leading leader;
  private final Ledger ledger;
  private final Thread thread = new Thread(this::run, "varve-purge");
  private volatile PurgeProgress progress =
      PurgeProgress.newBuilder().setState("it starts").build();
  private volatile @Nullable Rewriting rewriting;

  // The thread's own.
  private long tidiedBytes;
  private long tidiedNanos = System.nanoTime();

  private Purge(ClusterNode cluster, ClusterConfig config, Leading leader) {
    this.cluster = cluster;
    this.config = config;
    this.leader = leader;
    this.ledger = new Ledger(cluster.reader());
  }

  /** Begins. */
  public static Purge start(
      ClusterNode cluster, ClusterConfig config, Leading leader, Metrics metrics) {
    Purge purge = new Purge(cluster, config, leader);
    metrics.gauge(
        "varve_erasure_pending_seconds",
        "How long ago the oldest erasure or drop was whose bytes this node's files may still have.",
        () ->
            purge
                .ledger
                .firstErasureAfter(purge.progress.getUpTo())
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
      Path generation = cluster.store().liveDirectory();
      long done = done(generation);
      boolean pending = ledger.newestErasure() > done;
      progress =
          PurgeProgress.newBuilder()
              .setUpTo(done)
              .setState(pending ? "it begins within a day, or when it is asked to" : "")
              .build();
      cluster.tell(progress);
      lead();
      if (!cluster.ready()) {
        tell("it takes no part in the cluster yet", false);
      } else if (pending && ledger.newestRequest() > done) {
        purge(generation, done);
        return 0;
      } else if (isUntidy()) {
        tidy();
      }
    } catch (LogClosedException | StatusRuntimeException e) {
      LOG.debug("the purge begins anew", e);
    } catch (RuntimeException e) {
      if (!Thread.currentThread().isInterrupted()) {
        LOG.error("the files cannot be rewritten; it is tried again", e);
      }
      tell("it has failed, and tries again: " + e.getMessage(), false);
      return AFTER_FAILURE_MILLIS;
    }
    return LOOK_MILLIS;
  }

  private static long done(Path generation) {
    try {
      return Long.parseLong(Files.readString(DataLayout.purgedFile(generation)).strip());
    } catch (IOException | NumberFormatException e) {
      return 0;
    }
  }

  private void lead() {
    if (!leader.leads()) {
      return;
    }
    long asked = ledger.newestRequest();
    if (ledger.newestErasure() > asked
        && FormatLevel.LOGS.isIn(cluster.reader().formatLevel())
        && ledger
            .firstErasureAfter(asked)
            .filter(at -> at.plus(PATIENCE).isBefore(leader.now()))
            .isPresent()) {
      leader.append(ErasureRecord.purgeRequest());
    } else if (progress.getNeedsEntry()
        || cluster.lastAnswers().values().stream()
            .anyMatch(peer -> peer.getPurge().getNeedsEntry())) {
      leader.replicate(Command.newBuilder().setAppendBatch(AppendBatch.getDefaultInstance()));
    }
  }

  private void purge(Path generation, long done) throws InterruptedException {
    long upTo = cluster.reader().head();
    Targets targets = new Targets(cluster.logs());
    ledger.forEachAfter(done, targets::add);
    LOG.info("rewriting the files that may have what was erased up to position {}", upTo);
    rewrite(targets::rewrite);
    List<Path> copies =
        FileTrees.children(new DataLayout(config.dataDirectory()).copiesDirectory());

    RaftMember raft = raft();
    long closed = raft.closeLogFile();
    replaceSnapshots(raft, closed);
    await("it deletes files of the Raft log", raft, () -> raft.deleteLogUpTo(closed).isEmpty());
    await(
        "a backup is still copying its older files",
        raft,
        () -> copies.stream().noneMatch(Files::exists));
    await(
        "a reader still has its former store open",
        raft,
        () -> FileTrees.children(config.storeDirectory()).size() == 1);
    await(
        "it keeps a damaged store; delete " + config.damagedStoreDirectory(),
        raft,
        () -> !Files.exists(config.damagedStoreDirectory()));
    if (generation.equals(cluster.store().liveDirectory())) {
      FileTrees.delete(DataLayout.purgedFile(generation));
      FileTrees.write(DataLayout.purgedFile(generation), upTo + "\n");
      LOG.info("no file has what was erased up to position {} any more", upTo);
    }
  }

  private boolean isUntidy() {
    long expired = cluster.store().core().expiredBytes();
    // It counts from the store's opening.
    tidiedBytes = expired < tidiedBytes ? 0 : tidiedBytes;
    return expired - tidiedBytes >= LEAST_EXPIRED_BYTES
        && System.nanoTime() - tidiedNanos > BETWEEN_TIDYINGS_NANOS
        && expired - tidiedBytes >= cluster.store().core().eventBytes() / 2;
  }

  /** RocksDB would come to the deleted rows only under further writes. */
  private void tidy() throws InterruptedException {
    tidiedBytes = cluster.store().core().expiredBytes();
    rewrite(Rewriting::everything);
    replaceSnapshots(raft(), 0);
    tidiedNanos = System.nanoTime();
  }

  private void rewrite(Consumer<Rewriting> tables) throws InterruptedException {
    RaftMember raft = raft();
    try (Rewriting store = cluster.store().core().rewriting()) {
      rewriting = store;
      if (Thread.interrupted()) {
        // Too early to have been cancelled.
        throw new InterruptedException();
      }
      await("a reader still sees what was there", raft, () -> !store.isHeldByReaders());
      tell("it rewrites tables", false);
      tables.accept(store);
      store.manifest();
      Set<Path> unused = store.unusedFiles();
      await(
          "a reader still has older tables open",
          raft,
          () -> Collections.disjoint(unused, store.unusedFiles()));
    } finally {
      rewriting = null;
    }
  }

  /**
   * Snapshots share the tables that there were: leaves one that is newer than now, and than an
   * index.
   */
  private void replaceSnapshots(RaftMember raft, long index) throws InterruptedException {
    long after = Math.max(index, cluster.store().core().appliedIndex());
    while (raft.snapshotIndex() <= after) {
      boolean idle = cluster.store().core().appliedIndex() <= after;
      tell("it takes a snapshot", idle);
      if (!idle) {
        raft.requestSnapshot();
      }
      pause(raft, idle ? WAIT_MILLIS : LOOK_MILLIS);
    }
    await("it still sends an older snapshot to a member", raft, raft.snapshots()::keepOnlyNewest);
  }

  private void await(String state, RaftMember raft, BooleanSupplier over)
      throws InterruptedException {
    while (!over.getAsBoolean()) {
      tell(state, false);
      pause(raft, WAIT_MILLIS);
    }
  }

  private void pause(RaftMember raft, long millis) throws InterruptedException {
    lead();
    Thread.sleep(millis);
    if (!raft.equals(raft())) {
      throw new LogClosedException();
    }
  }

  private RaftMember raft() {
    return cluster.raft().orElseThrow(LogClosedException::new);
  }

  private void tell(String state, boolean needsEntry) {
    progress = progress.toBuilder().setState(state).setNeedsEntry(needsEntry).build();
    cluster.tell(progress);
  }

  @Override
  public void close() {
    thread.interrupt();
    Rewriting underWay = rewriting;
    if (underWay != null) {
      underWay.cancel();
    }
    Uninterruptibles.joinUninterruptibly(thread, 30, TimeUnit.SECONDS);
  }
}
