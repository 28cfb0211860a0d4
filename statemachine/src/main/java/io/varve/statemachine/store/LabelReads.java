package io.varve.statemachine.store;

import io.varve.statemachine.store.index.ListBlock;
import io.varve.statemachine.store.index.ListReads;

/** Finds positions in the posting lists of labels. */
public final class LabelReads extends ListReads {
  private final LogColumns log;

  public LabelReads(LogColumns log) {
    super(log.store().labels(), log.store().listReads(), log.store().labels().tails());
    this.log = log;
  }

  public LabelReads(LogColumns log, StoreView view) {
    super(log.store().labels(), view.listReads(), view.labelTails());
    this.log = log;
  }

  /** A label's newest position at or below a bound; 0 if there is none. */
  public long floor(long label, long bound) {
    ListBlock block = atOrBefore(log.list(label), bound);
    return block == null ? 0 : block.get(block.countUpTo(bound) - 1);
  }

  /** A label's oldest position at or above a bound; 0 if there is none. */
  public long ceiling(long label, long bound) {
    ListBlock block = atOrAfter(log.list(label), bound);
    return block == null ? 0 : block.get(block.countUpTo(bound - 1));
  }
}
