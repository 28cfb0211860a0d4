package io.varve.client.internal.util;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/** Creates maps that evict their least recently used entry. */
public final class LruMap {
  private LruMap() {}

  /** Returns a synchronized map. */
  public static <K, V> Map<K, V> create(int capacity) {
    return Collections.synchronizedMap(
        new LinkedHashMap<>(16, 0.75f, true) {
          private static final long serialVersionUID = 1L;

          @Override
          protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
            return size() > capacity;
          }
        });
  }
}
