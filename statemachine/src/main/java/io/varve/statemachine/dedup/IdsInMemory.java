package io.varve.statemachine.dedup;

import io.varve.statemachine.store.column.AppendRow;
import io.varve.statemachine.store.write.StagedLog;

/** The default log's append ids, all kept in memory for fast lookups. */
public final class IdsInMemory implements AppendIds {

  private final StagedLog log;
  private final AppendIndex index = new AppendIndex(0);
  private long trimmedUpTo;

  /** Loads the ids within the deduplication window. */
  public IdsInMemory(StagedLog log) {
    this.log = log;
    if (log.settings().isPresent()) {
      log.forEachRemembered(
          Math.max(0, log.head() - window()),
          row -> index.add(row.idHigh(), row.idLow(), row.firstPosition()));
    }
  }

  /** May be called from any thread. */
  @Override
  public long find(long high, long low, long after) {
    return index.find(high, low);
  }

  @Override
  public int size() {
    return index.size();
  }

  @Override
  public void add(AppendRow append) {
    index.add(append.idHigh(), append.idLow(), append.firstPosition());
    long trimUpTo = log.idsForgottenUpTo();
    if (trimUpTo > trimmedUpTo) {
      log.forget(trimmedUpTo, trimUpTo);
      trimmedUpTo = trimUpTo;
    }
  }

  @Override
  public void published() {
    if (log.settings().isPresent()) {
      index.forgetUpTo(log.head() - window());
    }
  }

  private long window() {
    return log.settings().orElseThrow().dedupWindow();
  }
}
