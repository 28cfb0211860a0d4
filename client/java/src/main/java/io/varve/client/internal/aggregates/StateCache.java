package io.varve.client.internal.aggregates;

import io.varve.client.Filter;
import io.varve.client.aggregates.AggregateState;
import io.varve.client.internal.util.LruMap;
import io.varve.proto.v1.RemovalCounts;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** An LRU cache of the states of sources and filters, bounded by count. Thread-safe. */
public final class StateCache<S> {
  public sealed interface Cached<S> {
    /** The identity of the state's log. */
    Optional<UUID> identity();
  }

  /**
   * A source's state.
   *
   * @param snapshotVersion the version of the last snapshot
   * @param outdated whether the source is known to have later events
   */
  public record Entry<S>(
      AggregateState<S> state, Optional<UUID> identity, long snapshotVersion, boolean outdated)
      implements Cached<S> {
    public Entry(AggregateState<S> state, Optional<UUID> identity, long snapshotVersion) {
      this(state, identity, snapshotVersion, false);
    }
  }

  /**
   * A filter's state.
   *
   * @param head the position up to which it has all matches
   * @param matched whether there was any
   * @param removals what the log reported with that head; empty = nothing
   */
  public record FilterEntry<S>(
      S state,
      long head,
      boolean matched,
      Optional<UUID> identity,
      Optional<RemovalCounts> removals)
      implements Cached<S> {}

  /** The selector is a source's name or a filter. */
  private record Key(String log, Object selector) {}

  private final String log;
  private final Map<Key, Cached<S>> entries;
  private final ColdLoads coldLoads;

  private StateCache(String log, Map<Key, Cached<S>> entries, ColdLoads coldLoads) {
    this.log = log;
    this.entries = entries;
    this.coldLoads = coldLoads;
  }

  StateCache(int capacity) {
    this("", LruMap.create(capacity), new ColdLoads());
  }

  /** Returns a view for one log, which shares the capacity. */
  StateCache<S> forLog(String name) {
    return new StateCache<>(name, entries, coldLoads);
  }

  ColdLoads coldLoads() {
    return coldLoads;
  }

  /** Returns the cached entry if it has this log identity. */
  Optional<Entry<S>> get(String source, Optional<UUID> identity) {
    return entries.get(new Key(log, source)) instanceof Entry<S> entry
            && entry.identity().equals(identity)
        ? Optional.of(entry)
        : Optional.empty();
  }

  Optional<FilterEntry<S>> get(Filter filter, Optional<UUID> identity) {
    return entries.get(new Key(log, filter)) instanceof FilterEntry<S> entry
            && entry.identity().equals(identity)
        ? Optional.of(entry)
        : Optional.empty();
  }

  /** Caches a state unless a newer one from the same log is cached. */
  void put(Entry<S> entry) {
    entries.merge(
        new Key(log, entry.state().source()),
        entry,
        (cached, next) ->
            cached instanceof Entry<S> old
                    && old.identity().equals(entry.identity())
                    && old.state().version() > entry.state().version()
                ? cached
                : next);
  }

  void put(Filter filter, FilterEntry<S> entry) {
    entries.put(new Key(log, filter), entry);
  }

  /** Marks a source's state as outdated if it is below this version. */
  void outdate(String source, long version) {
    entries.computeIfPresent(
        new Key(log, source),
        (key, cached) ->
            cached instanceof Entry<S> old && old.state().version() < version
                ? new Entry<>(old.state(), old.identity(), old.snapshotVersion(), true)
                : cached);
  }

  void remove(String source) {
    entries.remove(new Key(log, source));
  }

  void remove(Filter filter) {
    entries.remove(new Key(log, filter));
  }
}
