package io.varve.statemachine.store.write;

import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.condition.VersionWalk;
import io.varve.statemachine.condition.Walk;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.VersionReads;
import io.varve.statemachine.store.column.SourcesColumn;
import io.varve.statemachine.store.index.BySourceColumn;
import io.varve.statemachine.store.index.LongList;
import io.varve.statemachine.store.rocksdb.Batch;
import org.jspecify.annotations.Nullable;

/**
 * The writer's view of all sources: a cache over the store, including the changes of the entry
 * being applied. Not thread-safe.
 */
final class SourceTable {

  private final SourcesColumn sources;
  private final BySourceColumn bySource;
  private final LogColumns log;
  private final NameCache cache;

  private long nextNumber;

  /** The iterator for the current entry, opened lazily. */
  private @Nullable VersionReads reads;

  SourceTable(LogColumns log, NameCache cache, long nextNumber) {
    this.log = log;
    this.sources = log.sources();
    this.bySource = log.store().bySource();
    this.cache = cache;
    this.nextNumber = nextNumber;
  }

  long nextNumber() {
    return nextNumber;
  }

  /** Returns a source's entry, even if the source does not exist. */
  SourceEntry find(String name) {
    SourceEntry source = new SourceEntry(cache.find(log.number(), NameCache.SOURCE, name));
    if (!source.isLoaded()) {
      load(name, source);
    }
    return source;
  }

  SourceEntry findOrCreate(String name, Batch batch) {
    SourceEntry source = find(name);
    if (source.number() == 0) {
      source.set(nextNumber++, 0, 0);
      sources.put(batch, name, source.number());
    }
    return source;
  }

  /** Adds an event to a source; returns its version. */
  long add(SourceEntry source, long position) {
    long version = source.version() + 1;
    source.set(source.number(), version, position);
    bySource.add(log.list(source.number()), version, position);
    return version;
  }

  /** Replaces ascending versions in a source's rows with gaps. */
  void remove(SourceEntry source, LongList versions, Batch batch) {
    if (versions.last() == source.version()) {
      source.expireNewest();
    }
    new GapWriter(log, source, reads(), batch).remove(versions);
  }

  /** Walks a source's events backward. Valid while this entry is applied. */
  Walk backward(String name) {
    SourceEntry source = find(name);
    long newest = source.version();
    long newestPosition = source.newestPosition();
    return new VersionWalk(
        Direction.BACKWARD,
        newest,
        version ->
            version == newest && !source.hasNewestExpired()
                ? newestPosition
                : reads().nextKept(source.number(), version, newest, Direction.BACKWARD));
  }

  /** Closes the open iterator. */
  void close() {
    if (reads != null) {
      reads.close();
      reads = null;
    }
  }

  private void load(String name, SourceEntry source) {
    long number = sources.number(name);
    if (number == 0) {
      source.set(0, 0, 0);
      return;
    }
    long version = reads().version(number, Long.MAX_VALUE);
    source.set(number, version, reads().position(number, version));
    if (reads().find(number, version) == 0) {
      source.expireNewest();
    }
  }

  private VersionReads reads() {
    if (reads == null) {
      reads = new VersionReads(log);
    }
    return reads;
  }
}
