package io.varve.statemachine.store;

/**
 * In {@code names}: append id → first position, for non-default logs, so that opening such a log
 * loads no ids.
 */
final class AppendIdsColumn extends Column {
  AppendIdsColumn(Family names, int log) {
    super(names, KeyRange.appendIds(log));
  }

  void put(Batch batch, AppendRow append) {
    putLong(batch, Keys.of(append.idHigh(), append.idLow()), append.firstPosition());
  }

  /** The first position of an id's append; 0 if it has none. */
  long find(long high, long low) {
    return getLong(Keys.of(high, low));
  }

  /** Deletes an append's id, unless a later append has reused it. */
  void forget(Batch batch, AppendRow append) {
    if (find(append.idHigh(), append.idLow()) == append.firstPosition()) {
      delete(batch, Keys.of(append.idHigh(), append.idLow()));
    }
  }
}
