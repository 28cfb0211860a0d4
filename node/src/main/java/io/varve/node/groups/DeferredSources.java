package io.varve.node.groups;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A lane's sources that wait for a consumer that has not deferred their next event. They are queued
 * by who has, so a round's cost does not grow with their number. Not thread-safe.
 */
final class DeferredSources {

  /** Has no empty queue. */
  private final Map<Set<ConsumerSession>, Deque<PendingSource>> queues = new LinkedHashMap<>();

  void add(PendingSource source, ConsumerSession deferring) {
    source.deferredBy =
        Stream.concat(
                source.deferredBy.stream().filter(earlier -> !earlier.isOver()),
                Stream.of(deferring))
            .collect(Collectors.toUnmodifiableSet());
    queues.computeIfAbsent(source.deferredBy, any -> new ArrayDeque<>()).add(source);
  }

  boolean isEmpty() {
    return queues.isEmpty();
  }

  int countDeferredBy(ConsumerSession consumer) {
    return queues.entrySet().stream()
        .filter(queue -> queue.getKey().contains(consumer))
        .mapToInt(queue -> queue.getValue().size())
        .sum();
  }

  /** Whether there is a source that the consumer has not deferred. */
  boolean hasAnyFor(ConsumerSession consumer) {
    return queues.keySet().stream().anyMatch(deferring -> !deferring.contains(consumer));
  }

  /** Removes a source that the consumer has not deferred, if there is one. */
  Optional<PendingSource> takeFor(ConsumerSession consumer) {
    Optional<PendingSource> taken =
        queues.entrySet().stream()
            .filter(queue -> !queue.getKey().contains(consumer))
            .findFirst()
            .map(queue -> queue.getValue().remove());
    queues.values().removeIf(Deque::isEmpty);
    return taken;
  }

  /** Removes and returns the matching sources. */
  Set<PendingSource> takeAll(Predicate<PendingSource> filter) {
    Set<PendingSource> taken =
        queues.values().stream()
            .flatMap(Deque::stream)
            .filter(filter)
            .collect(Collectors.toCollection(LinkedHashSet::new));
    queues.values().forEach(queue -> queue.removeAll(taken));
    queues.values().removeIf(Deque::isEmpty);
    return taken;
  }
}
