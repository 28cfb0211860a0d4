package io.varve.client.aggregates;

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

  private final int capacity;
  private final Map<String, Entry<S>> entries;

  StateCache(int capacity) {
    this.capacity = capacity;
    this.entries =
        new LinkedHashMap<>(16, 0.75f, true) {
          private static final long serialVersionUID = 1L;

          @Override
          protected boolean removeEldestEntry(Map.Entry<String, StateCache.Entry<S>> eldest) {
            return size() > StateCache.this.capacity;
          }
        };
  }

  /** Returns the cached entry if it has this log identity. */
  synchronized Optional<Entry<S>> get(String source, Optional<UUID> identity) {
    @Nullable Entry<S> entry = entries.get(source);
    if (entry == null || !entry.identity().equals(identity)) {
      return Optional.empty();
    }
    return Optional.of(entry);
  }

  /** Caches a state unless a newer one from the same log is cached. */
  synchronized void put(Entry<S> entry) {
    entries.merge(
        entry.state().source(),
        entry,
        (old, next) ->
            old.identity().equals(next.identity()) && old.state().version() > next.state().version()
                ? old
                : next);
  }

  synchronized void remove(String source) {
    entries.remove(source);
  }

  synchronized int size() {
    return entries.size();
  }
}
