package io.varve.statemachine.store;

import io.varve.statemachine.StoreException;

/** Finds versions and their positions in the lists of sources. */
final class VersionReads extends ListReads {
  private final LogColumns log;

  VersionReads(LogColumns log) {
    super(log.store().bySource(), log.store().listReads());
    this.log = log;
  }

  /** How many events of a source are at or below a head. Source 0 has none. */
  long version(long source, long head) {
    ListBlock block = source == 0 ? null : atOrBefore(log.list(source), Long.MAX_VALUE);
    while (block != null && block.first() > head) {
      block = atOrBefore(log.list(source), block.start() - 1);
    }
    return block == null ? 0 : block.start() + block.countUpTo(head) - 1;
  }

  /** The position of a version; 0 if the source has no such version. */
  long find(long source, long version) {
    ListBlock block = source == 0 || version < 1 ? null : holding(log.list(source), version);
    return block == null ? 0 : block.get((int) (version - block.start()));
  }

  /** The position of a version that must be there. */
  long position(long source, long version) {
    long position = find(source, version);
    if (position == 0) {
      throw new StoreException("source number " + source + " has no version " + version);
    }
    return position;
  }
}
