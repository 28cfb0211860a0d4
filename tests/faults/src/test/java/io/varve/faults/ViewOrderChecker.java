package io.varve.faults;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks that a client's view does not flicker: for each key, a replaced event never reappears, and
 * each writer's events appear in order. This covers the client's own pending events, and events
 * that are pulled again after a reconnect. Thread-safe.
 */
final class ViewOrderChecker {
  private static final int MAX_FINDINGS = 5;

  /** Identifies an event by its origin. */
  private record Shown(String writer, long number) {}

  private final Map<String, Shown> shown = new HashMap<>();
  // The minimum sequence number that may still appear, by key and writer.
  private final Map<String, Map<String, Long>> minSequences = new HashMap<>();
  private final List<String> findings = new ArrayList<>();
  private long changes;

  /** Records the event that the view currently has for a key. */
  synchronized void shows(String key, String writer, long number) {
    Shown now = new Shown(writer, number);
    if (now.equals(shown.get(key))) {
      return;
    }
    replace(key);
    shown.put(key, now);
    changes++;
    long min = minSequences.computeIfAbsent(key, any -> new HashMap<>()).getOrDefault(writer, 1L);
    if (number < min && findings.size() < MAX_FINDINGS) {
      findings.add(
          "%s shows number %d of %s, after number %d had been replaced"
              .formatted(key, number, writer, min - 1));
    }
    minSequences.get(key).merge(writer, number, Long::max);
  }

  /** Records that the view currently has no event for a key. */
  synchronized void showsNothing(String key) {
    replace(key);
  }

  private void replace(String key) {
    Shown before = shown.remove(key);
    if (before != null) {
      minSequences.get(key).merge(before.writer(), before.number() + 1, Long::max);
    }
  }

  /** Returns up to five violations. */
  synchronized List<String> findings() {
    return List.copyOf(findings);
  }

  /** Returns the number of observed changes, so that tests can rule out a vacuous check. */
  synchronized long changes() {
    return changes;
  }
}
