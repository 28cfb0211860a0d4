package io.varve.statemachine.store;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A map that forgets what was not used lately, but only when told to: between entries, so that
 * nothing staged is ever forgotten. Not thread-safe.
 *
 * <p>A use only marks its value, which then gets a second chance. Keeping the exact order would
 * change references between old objects, and each such change is work for the collector.
 */
final class SecondChanceMap<K, V extends SecondChanceMap.Value> {
  /** What the map can hold. */
  static class Value {
    private boolean used;
  }

  private final Map<K, V> map = new LinkedHashMap<>();
  private final int capacity;

  SecondChanceMap(int capacity) {
    this.capacity = capacity;
  }

  /** The value of a key, which counts as used; null if there is none. */
  @Nullable V get(K key) {
    V value = map.get(key);
    if (value != null) {
      ((Value) value).used = true;
    }
    return value;
  }

  void put(K key, V value) {
    map.put(key, value);
  }

  void remove(K key) {
    map.remove(key);
  }

  int size() {
    return map.size();
  }

  /** Forgets down to the capacity. */
  void trim() {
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
