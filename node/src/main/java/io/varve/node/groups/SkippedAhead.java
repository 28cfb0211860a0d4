package io.varve.node.groups;

import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The events that an operator has skipped before the group's scan reached them. Not thread-safe.
 */
final class SkippedAhead {
  /** Keeps a progress record within one Raft entry. */
  private static final int MAX_SOURCES = 8_192;

  /** By source, the position of its last skipped event. */
  private final Map<String, Long> positions = new HashMap<>();

  SkippedAhead(LogReader log, List<Long> stored) {
    for (long position : stored) {
      if (log.event(position) instanceof StoredEvent event && !event.isMissing()) {
        positions.put(event.source(), position);
      }
    }
  }

  boolean isEmpty() {
    return positions.isEmpty();
  }

  boolean isFull() {
    return positions.size() >= MAX_SOURCES;
  }

  void add(String source, long position) {
    positions.put(source, position);
  }

  boolean includes(StoredEvent event) {
    return !isEmpty() && event.position() <= positions.getOrDefault(event.source(), 0L);
  }

  /** Forgets what the scan has passed, and returns the remaining positions. */
  Collection<Long> retainAfter(long scanned) {
    positions.values().removeIf(position -> position <= scanned);
    return positions.values();
  }
}
