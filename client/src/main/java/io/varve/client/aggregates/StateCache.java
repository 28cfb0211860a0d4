package io.varve.client.aggregates;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** An LRU cache of aggregate states, bounded by count. Thread-safe. */
final class StateCache<S> {

  /**
   * A cached state.
   *
   * @param identity the identity of its log
   * @param snapshotVersion the version of the last snapshot
   */
  record Entry<S>(AggregateState<S> state, Optional<UUID> identity, long snapshotVersion) {}

  private record Key(String log, String source) {}

  private final String log;
  private final Map<Key, Entry<S>> entries;

  private StateCache(String log, Map<Key, Entry<S>> entries) {
    this.log = log;
    this.entries = entries;
  }

  StateCache(int capacity) {
    this.log = "";
    this.entries =
        Collections.synchronizedMap(
            new LinkedHashMap<>(16, 0.75f, true) {
              private static final long serialVersionUID = 1L;

              @Override
              protected boolean removeEldestEntry(Map.Entry<Key, StateCache.Entry<S>> eldest) {
                return size() > capacity;
              }
            });
  }

  /** Returns a view for one log, which shares the capacity. */
  StateCache<S> forLog(String name) {
    return new StateCache<>(name, entries);
  }

  /** Returns the cached entry if it has this log identity. */
  Optional<Entry<S>> get(String source, Optional<UUID> identity) {
    @Nullable Entry<S> entry = entries.get(new Key(log, source));
    if (entry == null || !entry.identity().equals(identity)) {
      return Optional.empty();
    }
    return Optional.of(entry);
  }

  /** Caches a state unless a newer one from the same log is cached. */
  void put(Entry<S> entry) {
    entries.merge(
        new Key(log, entry.state().source()),
        entry,
        (old, next) ->
            old.identity().equals(next.identity()) && old.state().version() > next.state().version()
                ? old
                : next);
  }

  void remove(String source) {
    entries.remove(new Key(log, source));
  }

  int size() {
    return entries.size();
  }
}
