package io.varve.node.purge;

import io.varve.node.cluster.ClusterNode;
import io.varve.node.pipeline.LogQuota;
import io.varve.sources.SystemSource;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogGoneException;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.store.compaction.TableRange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Compacts the logs that are near their quota and have expired or erased events: a quota counts the
 * size of tables. Runs on every member, as any may lead next. Not thread-safe.
 */
final class QuotaCompaction {
  private static final int LOGS_PER_RUN = 500;

  /** Below 1, so that a log whose rules keep it within its quota is not refused now and then. */
  private static final double QUOTA_SHARE = 0.8;

  /** After a compaction, a log waits this many times as long as it took. */
  private static final int BACKOFF_FACTOR = 20;

  private static final long MIN_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(5);

  private record Attempt(RemovalTotals compacted, long retryNanos) {}

  private final PurgeContext context;
  private final ClusterNode cluster;
  private final LogQuota defaultQuota;

  /** Only for the logs that are near their quota. After a restart each is compacted once more. */
  private final Map<String, Attempt> attempts = new HashMap<>();

  private @Nullable TableRewrite blocked;
  private String cursor = "";

  QuotaCompaction(PurgeContext context, LogQuota defaultQuota) {
    this.context = context;
    this.cluster = context.cluster();
    this.defaultQuota = defaultQuota;
  }

  /** Checks the next page of logs, and compacts at most one. */
  void run() {
    if (defaultQuota.bytes() == 0 && cluster.reader().version(SystemSource.LIMITS.source()) == 0) {
      return;
    }
    if (blocked != null && !blocked.resume()) {
      return;
    }
    blocked = null;
    List<CatalogEntry> page = cluster.logs().list("", cursor, LOGS_PER_RUN);
    for (CatalogEntry log : page) {
      cursor = log.name();
      RemovalTotals gone = goneOf(log);
      if (gone.newest() == 0 || !isNearQuota(log)) {
        attempts.remove(log.name());
      } else if (isDue(log, gone)) {
        compact(log, gone);
        return;
      }
    }
    if (page.size() < LOGS_PER_RUN) {
      cursor = "";
    }
  }

  private RemovalTotals goneOf(CatalogEntry log) {
    try {
      return cluster.logs().reader(log).gone();
    } catch (LogGoneException e) {
      return RemovalTotals.NOTHING;
    }
  }

  private boolean isNearQuota(CatalogEntry log) {
    long quota = defaultQuota.with(cluster.quotaOf(log.name())).bytes();
    return !log.isDefault() && quota > 0 && cluster.logs().bytes(log) > quota * QUOTA_SHARE;
  }

  private boolean isDue(CatalogEntry log, RemovalTotals gone) {
    Attempt last = attempts.get(log.name());
    return last == null
        || (!last.compacted().equals(gone) && context.nanoTime() - last.retryNanos() > 0);
  }

  private void compact(CatalogEntry log, RemovalTotals gone) {
    long started = context.nanoTime();
    TableRewrite tables =
        new TableRewrite(
            context, store -> List.of(TableRange.events(log.number(), 1, gone.newest())));
    blocked = tables.resume() ? null : tables;
    long now = context.nanoTime();
    long backoff = Math.max(MIN_BACKOFF_NANOS, BACKOFF_FACTOR * (now - started));
    attempts.put(log.name(), new Attempt(gone, now + backoff));
  }
}
