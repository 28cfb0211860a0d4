package io.varve.client.commands;

import io.varve.client.Event;
import java.util.AbstractMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A result's versions with its log and events, which must stay out of the record's JSON. */
final class AppendDetails extends AbstractMap<String, Long> {
  final String log;
  final Supplier<List<Event>> events;
  private final Map<String, Long> versions;

  /** The versions must be unmodifiable. */
  AppendDetails(String log, Map<String, Long> versions, Supplier<List<Event>> events) {
    this.log = log;
    this.versions = versions;
    this.events = events;
  }

  @Override
  public Set<Entry<String, Long>> entrySet() {
    return versions.entrySet();
  }

  @Override
  public @Nullable Long get(Object source) {
    return versions.get(source);
  }
}
