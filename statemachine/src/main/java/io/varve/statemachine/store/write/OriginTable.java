package io.varve.statemachine.store.write;

import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.column.ByOriginColumn;
import io.varve.statemachine.store.column.OriginName;
import io.varve.statemachine.store.column.OriginsColumn;
import io.varve.statemachine.store.index.SecondChanceMap;
import io.varve.statemachine.store.rocksdb.Batch;
import java.util.ArrayList;
import java.util.List;

/**
 * The writer's view of all origins: a cache over the store, including the changes of the entry
 * being applied. Not thread-safe.
 */
final class OriginTable {

  /** The number of origins cached between entries. Each name takes at most 1 KiB. */
  private static final int CACHED = 4_096;

  private final OriginsColumn origins;
  private final ByOriginColumn byOrigin;
  private final SecondChanceMap<OriginName, StagedOrigin> cache = new SecondChanceMap<>(CACHED);
  private final List<StagedOrigin> staged = new ArrayList<>();

  /** How many origins have a number. */
  private long count;

  OriginTable(LogColumns log) {
    this.origins = log.origins();
    this.byOrigin = log.byOrigin();
    this.count = origins.count();
  }

  /** Returns an origin's state, which is empty for an unknown origin. */
  StagedOrigin find(OriginName name) {
    StagedOrigin cached = cache.get(name);
    if (cached != null) {
      return cached;
    }
    OriginsColumn.Value kept = origins.find(name);
    StagedOrigin loaded = new StagedOrigin(name, byOrigin, kept.number(), kept.last());
    cache.put(name, loaded);
    return loaded;
  }

  /**
   * Stages an origin's next sequence numbers.
   *
   * @param positions their positions, in order, at least one; 0 for a void
   */
  void add(StagedOrigin origin, long[] positions, Batch batch) {
    if (!origin.exists()) {
      origin.create(++count);
      origins.putCount(batch, count);
    }
    if (!origin.isStaged()) {
      staged.add(origin);
    }
    for (long position : positions) {
      byOrigin.put(batch, origin.number(), origin.add(position), position);
    }
    origins.put(batch, origin.name(), origin.number(), origin.last());
  }

  /** Called after the entry's batch is written. */
  void commit() {
    staged.forEach(StagedOrigin::commit);
    staged.clear();
    cache.trim();
  }

  int cached() {
    return cache.size();
  }
}
