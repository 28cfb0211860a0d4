package io.varve.statemachine.dedup;

import io.varve.statemachine.store.column.AppendRow;
import io.varve.statemachine.store.write.StagedLog;

/**
 * A non-default log's append ids. Those since the log became active are in memory, and the store
 * has all, so that none need loading.
 */
public final class IdsInStore implements AppendIds {
  /** Keeps one busy log from evicting all others. */
  private static final int MAX_RECENT_POSITIONS = 65_536;

  private final StagedLog log;
  private final AppendIndex recent;

  /** All appends above this position are in memory. */
  private long recentAfter;

  public IdsInStore(StagedLog log) {
    this.log = log;
    this.recent = new AppendIndex(log.hashSeed());
    this.recentAfter = log.head();
  }

  @Override
  public long find(long high, long low, long after) {
    long first = recent.find(high, low);
    return first != 0 || after >= recentAfter ? first : log.storedFirstPosition(high, low);
  }

  @Override
  public int size() {
    return recent.size();
  }

  @Override
  public void add(AppendRow append) {
    recent.add(append.idHigh(), append.idLow(), append.firstPosition());
  }

  @Override
  public void published() {
    recentAfter = Math.max(recentAfter, log.head() - MAX_RECENT_POSITIONS);
    recent.forgetUpTo(recentAfter);
  }
}
