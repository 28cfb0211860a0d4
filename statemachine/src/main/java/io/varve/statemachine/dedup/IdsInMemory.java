package io.varve.statemachine.dedup;

import io.varve.statemachine.store.column.AppendRow;
import io.varve.statemachine.store.write.StagedLog;
import java.util.Optional;

/** The default log's append ids, all kept in memory for fast lookups. */
public final class IdsInMemory implements AppendIds {

  private final StagedLog log;
  private final AppendIndex index = new AppendIndex();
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

  /**
   * The first position of an id's newest append; 0 if it has none. May be called from any thread.
   */
  public long firstPosition(long high, long low) {
    return index.find(high, low);
  }

  @Override
  public Optional<AppendRow> find(long high, long low, long after) {
    long first = index.find(high, low);
    return first > after ? Optional.of(log.remembered(first).orElseThrow()) : Optional.empty();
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
