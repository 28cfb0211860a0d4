package io.varve.client.projections;

import io.varve.client.Event;
import io.varve.client.Head;
import io.varve.client.LatestPage;
import io.varve.client.LogDescription;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** A log in memory, for the threads of one {@link SimulatedScheduler}. */
final class SimulatedLog {
  final String name;

  private final UUID identity = UUID.randomUUID();
  private final List<Event> events = new ArrayList<>();
  private final Map<String, Long> versions = new HashMap<>();

  SimulatedLog(String name) {
    this.name = name;
  }

  long position() {
    return events.size();
  }

  Head head() {
    return new Head(position(), Optional.empty(), identity, 0);
  }

  LogDescription describe() {
    return new LogDescription(name, identity, position(), 0, Optional.empty(), Optional.empty());
  }

  long version(String source) {
    return versions.getOrDefault(source, 0L);
  }

  void append(NewEvent event) {
    long version = versions.merge(event.source(), 1L, Long::sum);
    events.add(event.recordedAt(position() + 1, version, Instant.EPOCH));
  }

  Event at(long position) {
    return events.get((int) position - 1);
  }

  /** Ignores the filter: the simulated projections select all events. */
  List<Event> read(ReadOptions options) {
    Comparator<Event> order = Comparator.comparingLong(Event::position);
    return events.stream()
        .skip(options.fromPosition().orElse(1) - 1)
        .filter(event -> options.source().map(event.source()::equals).orElse(true))
        .sorted(options.backward() ? order.reversed() : order)
        .limit(options.limit() == 0 ? Long.MAX_VALUE : options.limit())
        .toList();
  }

  LatestPage latest(String source) {
    Map<String, Event> latest = new LinkedHashMap<>();
    read(ReadOptions.ofSource(source)).forEach(event -> latest.put(event.key(), event));
    latest.values().removeIf(Event::tombstone);
    return new LatestPage(List.copyOf(latest.values()), position(), Optional.empty());
  }
}
