package io.varve.statemachine.store.index;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A cache with second-chance eviction. It evicts only in {@link #trim}, which runs between entries,
 * so staged changes are never lost. Not thread-safe.
 *
 * <p>A hit only sets a flag. Exact LRU order would update references between old objects, which is
 * work for the garbage collector.
 */
public final class SecondChanceMap<K, V extends SecondChanceMap.Value> {
  /** The base class of cached values. */
  public static class Value {
    private boolean used;
  }

  private final Map<K, V> map = new LinkedHashMap<>();
  private final int capacity;

  public SecondChanceMap(int capacity) {
    this.capacity = capacity;
  }

  /** Returns a key's value and marks it as used; null if there is none. */
  public @Nullable V get(K key) {
    V value = map.get(key);
    if (value != null) {
      ((Value) value).used = true;
    }
    return value;
  }

  public void put(K key, V value) {
    map.put(key, value);
  }

  public void remove(K key) {
    map.remove(key);
  }

  public int size() {
    return map.size();
  }

  /** Evicts values until the map is within its capacity. */
  public void trim() {
    while (map.size() > capacity) {
      K key = map.keySet().iterator().next();
      V eldest = map.remove(key);
      if (((Value) eldest).used) {
        ((Value) eldest).used = false;
        map.put(key, eldest);
      }
    }
  }
}
