package io.varve.client.serialization;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * An event object with what the log keeps beside its payload. Commands and aggregates return it in
 * place of the object, and {@link EventCodec#encode} takes it. Immutable.
 *
 * <pre>{@code
 * EventWith.of(new SeatTaken(who)).key("12A").tags("guest:" + who).metadata("request", id)
 * }</pre>
 *
 * @param event an object of an event type
 * @param key the entity within the source that it overwrites; empty = none
 * @param tombstone whether it removes its key from the latest state
 * @param tags its tags
 * @param metadata the application's own metadata; becomes a JSON object
 */
public record EventWith(
    Object event, String key, boolean tombstone, List<String> tags, Map<String, String> metadata) {

  public EventWith {
    Objects.requireNonNull(event, "event");
    Objects.requireNonNull(key, "key");
    tags = List.copyOf(tags);
    metadata = Collections.unmodifiableMap(new LinkedHashMap<>(metadata));
  }

  /** An event object with nothing yet. */
  public static EventWith of(Object event) {
    return event instanceof EventWith with
        ? with
        : new EventWith(event, "", false, List.of(), Map.of());
  }

  /** The same, overwriting this entity of its source. */
  public EventWith key(String key) {
    return new EventWith(event, key, false, tags, metadata);
  }

  /** The same, removing this entity from its source's latest state. */
  public EventWith removing(String key) {
    return new EventWith(event, key, true, tags, metadata);
  }

  /** The same with further tags; one that it has already is not repeated. */
  public EventWith tags(String first, String... more) {
    Set<String> all = new LinkedHashSet<>(tags);
    all.add(first);
    all.addAll(List.of(more));
    return new EventWith(event, key, tombstone, List.copyOf(all), metadata);
  }

  /** The same with a further entry of metadata. */
  public EventWith metadata(String name, String value) {
    Map<String, String> all = new LinkedHashMap<>(metadata);
    all.put(Objects.requireNonNull(name, "name"), Objects.requireNonNull(value, "value"));
    return new EventWith(event, key, tombstone, tags, all);
  }
}
