package io.varve.statemachine.store.column;

import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.Family;
import io.varve.statemachine.store.rocksdb.KeyRange;
import io.varve.statemachine.store.rocksdb.Keys;

/**
 * In {@code names}: append id → first position, for non-default logs, so that opening such a log
 * loads no ids.
 */
public final class AppendIdsColumn extends Column {
  public AppendIdsColumn(Family names, int log) {
    super(names, KeyRange.appendIds(log));
  }

  public void put(Batch batch, AppendRow append) {
    putLong(batch, Keys.of(append.idHigh(), append.idLow()), append.firstPosition());
  }

  /** The first position of an id's append; 0 if it has none. */
  public long find(long high, long low) {
    return getLong(Keys.of(high, low));
  }

  /** Deletes an append's id, unless a later append has reused it. */
  public void forget(Batch batch, AppendRow append) {
    if (find(append.idHigh(), append.idLow()) == append.firstPosition()) {
      delete(batch, Keys.of(append.idHigh(), append.idLow()));
    }
  }
}
