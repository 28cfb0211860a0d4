package io.varve.statemachine.dedup;

import io.varve.statemachine.store.column.AppendRow;
import io.varve.statemachine.store.write.StagedLog;
import java.util.Optional;

/** A non-default log's append ids. They are in the store, so waking the log loads none. */
public final class IdsInStore implements AppendIds {
  private final StagedLog log;

  public IdsInStore(StagedLog log) {
    this.log = log;
  }

  @Override
  public Optional<AppendRow> find(long high, long low, long after) {
    return log.findAppend(high, low, after);
  }

  @Override
  public void add(AppendRow append) {
    log.addRecentId(append);
  }

  @Override
  public void published() {}
}
