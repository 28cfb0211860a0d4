package io.varve.client.serialization;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * An event object together with a key, tags or metadata. Commands and aggregates may return it in
 * place of the object, and {@link EventCodec#encode} accepts it. Immutable.
 *
 * <pre>{@code
 * EventWith.of(new SeatTaken(who)).key("12A").tags("guest:" + who).metadata("request", id)
 * }</pre>
 *
 * @param event the event object
 * @param key the entity within the source that it overwrites; empty = none
 * @param tombstone whether it removes its key from the latest state
 * @param tags its tags
 * @param metadata application metadata; stored as a JSON object
 */
public record EventWith(
    Object event, String key, boolean tombstone, List<String> tags, Map<String, String> metadata) {

  public EventWith {
    Objects.requireNonNull(event, "event");
    Objects.requireNonNull(key, "key");
    tags = List.copyOf(tags);
    metadata = Collections.unmodifiableMap(new LinkedHashMap<>(metadata));
  }

  /** Wraps an event object, unless it is already wrapped. */
  public static EventWith of(Object event) {
    return event instanceof EventWith with
        ? with
        : new EventWith(event, "", false, List.of(), Map.of());
  }

  /** Returns a copy that overwrites this key. */
  public EventWith key(String key) {
    return new EventWith(event, key, false, tags, metadata);
  }

  /** Returns a copy that is a tombstone for this key. */
  public EventWith removing(String key) {
    return new EventWith(event, key, true, tags, metadata);
  }

  /** Returns a copy with these tags added, ignoring duplicates. */
  public EventWith tags(String first, String... more) {
    Set<String> all = new LinkedHashSet<>(tags);
    all.add(first);
    all.addAll(List.of(more));
    return new EventWith(event, key, tombstone, List.copyOf(all), metadata);
  }

  /** Returns a copy with this metadata entry added. */
  public EventWith metadata(String name, String value) {
    Map<String, String> all = new LinkedHashMap<>(metadata);
    all.put(Objects.requireNonNull(name, "name"), Objects.requireNonNull(value, "value"));
    return new EventWith(event, key, tombstone, tags, all);
  }
}
