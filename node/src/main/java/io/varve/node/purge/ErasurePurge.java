package io.varve.node.purge;

import io.varve.node.config.ClusterConfig;
import io.varve.node.config.DataLayout;
import io.varve.node.raft.RaftMember;
import io.varve.node.removal.ErasureRecord;
import io.varve.statemachine.snapshot.FileTrees;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes erased and dropped data from all of this node's files. Not thread-safe.
 *
 * <p>Progress is stored with the store's tables, so a store that is replaced by another node's
 * snapshot is purged again.
 */
final class ErasurePurge {
  private static final Logger LOG = LoggerFactory.getLogger(ErasurePurge.class);

  private final PurgeContext context;
  private final ClusterConfig config;
  private final PurgeSchedule schedule;
  private final Runnable clearCache;
  private final PurgeRecords ledger;
  private @Nullable TableRewrite tables;
  private long upTo;

  ErasurePurge(
      PurgeContext context, ClusterConfig config, PurgeSchedule schedule, Runnable clearCache) {
    this.clearCache = clearCache;
    this.context = context;
    this.config = config;
    this.schedule = schedule;
    this.ledger = new PurgeRecords(context.cluster().reader());
  }

  /** The position of the default log up to which a generation of the store is purged. */
  static long done(Path generation) {
    return new NumberFile(DataLayout.purgedFile(generation)).read();
  }

  /** Starts or continues a purge that is due; returns what it waits for, or "" for nothing. */
  String run() {
    if (tables == null) {
      long done = done(context.generation());
      if (ledger.newestErasure() <= done) {
        return "";
      }
      Optional<String> notYet = schedule.whyNotYet(done);
      if (notYet.isPresent()) {
        return notYet.get();
      }
      upTo = context.cluster().reader().head();
      PurgeRanges targets = new PurgeRanges(context.cluster().logs());
      ErasureRecord.ALL.forEachAfter(context.cluster().reader(), done, targets::add);
      LOG.info("rewriting the files that may contain data erased up to position {}", upTo);
      tables = new TableRewrite(context, targets::ranges);
    }
    if (!tables.resume() || !tables.replaceManifest()) {
      return tables.shortage();
    }
    deleteOtherCopies();
    clearCache.run();
    tables = null;
    if (context.isCurrent()) {
      new NumberFile(DataLayout.purgedFile(context.generation())).write(upTo);
      LOG.info("purged the data erased up to position {} from all files", upTo);
    }
    return "";
  }

  private void deleteOtherCopies() {
    List<Path> copies =
        FileTrees.children(new DataLayout(config.dataDirectory()).copiesDirectory());
    RaftMember raft = context.raft();
    long closed = raft.closeLogFile();
    context.replaceSnapshots(closed);
    context.await("it is deleting Raft log files", () -> raft.deleteLogUpTo(closed).isEmpty());
    context.await(
        "a backup is still copying its older files",
        () -> copies.stream().noneMatch(Files::exists));
    context.await(
        "a reader still has its former store open",
        () -> FileTrees.children(config.storeDirectory()).size() == 1);
    context.await(
        "it keeps a damaged store; delete " + config.damagedStoreDirectory(),
        () -> !Files.exists(config.damagedStoreDirectory()));
  }
}
