package io.varve.statemachine.dedup;

import io.varve.statemachine.store.column.AppendRow;
import io.varve.statemachine.store.write.StagedLog;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/** A non-default log's append ids, looked up in the store so that none need loading. */
public final class IdsInStore implements AppendIds {
  private final StagedLog log;
  private Map<UUID, Long> staged = new HashMap<>();

  public IdsInStore(StagedLog log) {
    this.log = log;
  }

  @Override
  public long find(long high, long low) {
    Long first = staged.get(new UUID(high, low));
    return first != null ? first : log.storedFirstPosition(high, low);
  }

  @Override
  public void add(AppendRow append) {
    staged.put(new UUID(append.idHigh(), append.idLow()), append.firstPosition());
  }

  @Override
  public void published() {
    staged = new HashMap<>();
  }
}
