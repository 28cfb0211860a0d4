package io.varve.node.indexes;

import io.varve.node.leader.LeaderContext;
import io.varve.node.leader.StaleLogs;
import io.varve.proto.v1.IndexState;
import io.varve.proto.v1.IndexStatus;
import io.varve.statemachine.CatalogEntry;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks which logs have an index to build or clear, and the totals for the metrics. Not
 * thread-safe.
 */
final class IndexAgenda {
  record Totals(long indexes, long remaining, long unindexable) {
    static final Totals NONE = new Totals(0, 0, 0);

    Totals plus(Totals other) {
      return new Totals(
          indexes + other.indexes, remaining + other.remaining, unindexable + other.unindexable);
    }
  }

  private final LeaderContext leader;
  private final Map<String, Totals> byLog = new ConcurrentHashMap<>();

  /** The open logs with work, in the order of their turns. */
  private final Set<String> due = new LinkedHashSet<>();

  private final StaleLogs stale;

  IndexAgenda(LeaderContext leader) {
    this.leader = leader;
    this.stale = new StaleLogs(leader.logs());
  }

  void refresh() {
    stale.refresh(leader.logs().takeIndexChanges(), byLog.keySet(), this::update);
  }

  private void update(String log) {
    List<IndexStatus> statuses =
        leader
            .readable(log)
            .filter(reader -> !reader.indexes().all().isEmpty())
            .map(reader -> reader.indexStatuses(false))
            .orElse(List.of());
    statuses.stream()
        .filter(one -> one.getState() != IndexState.INDEX_STATE_DROPPING)
        .map(one -> new Totals(1, one.getRemainingPositions(), one.getUnindexableEvents()))
        .reduce(Totals::plus)
        .ifPresentOrElse(totals -> byLog.put(log, totals), () -> byLog.remove(log));
    if (statuses.stream().anyMatch(one -> one.getState() != IndexState.INDEX_STATE_READY)
        && leader.logs().find(log).filter(CatalogEntry::isSealed).isEmpty()) {
      due.add(log);
    } else {
      due.remove(log);
    }
  }

  /** Returns the log whose turn it is. The next refresh puts it at the back. */
  Optional<String> takeTurn() {
    Optional<String> next = due.stream().findFirst();
    next.ifPresent(due::remove);
    next.ifPresent(stale::add);
    return next;
  }

  /** The totals of all logs. Any thread may call this. */
  Totals totals() {
    return byLog.values().stream().reduce(Totals.NONE, Totals::plus);
  }
}
