package io.varve.node.groups;

import com.google.common.hash.Hashing;
import io.varve.statemachine.StoredEvent;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/**
 * The events that an operator has skipped before the group's scan reached them. Not thread-safe.
 */
final class SkippedAhead {
  /** Keeps a progress record within one Raft entry. */
  static final int MAX_SOURCES = 8_192;

  /** By a hash of the source, whose name may be long, the position of its last skipped event. */
  private final Map<Long, Long> positions;

  SkippedAhead(Map<Long, Long> stored) {
    positions = new HashMap<>(stored);
  }

  private static long hash(String source) {
    return Hashing.sha256().hashString(source, StandardCharsets.UTF_8).asLong();
  }

  boolean isEmpty() {
    return positions.isEmpty();
  }

  boolean isFull() {
    return positions.size() >= MAX_SOURCES;
  }

  void add(String source, long position) {
    positions.put(hash(source), position);
  }

  boolean includes(StoredEvent event) {
    return !isEmpty() && event.position() <= positions.getOrDefault(hash(event.source()), 0L);
  }

  /** Forgets what the scan has passed, and returns the rest as it is stored. */
  Map<Long, Long> retainAfter(long scanned) {
    positions.values().removeIf(position -> position <= scanned);
    return positions;
  }
}
