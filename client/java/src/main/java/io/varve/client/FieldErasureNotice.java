package io.varve.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/**
 * Announces that fields of one source's events were erased. The events remain, with {@code null} in
 * those fields. Consumers must replace their copies with the events as they are now.
 *
 * @param event the notice as stored in that source
 * @param versions the versions of the changed events, ascending
 * @param positions the positions of those events
 * @param reason the reason given for the erasure
 * @param by the name of the token used, and on whose behalf; may be empty
 */
public record FieldErasureNotice(
    Event event, List<Long> versions, List<Long> positions, String reason, String by) {
  static final String CHANGED_EVENTS = "redacted";

  public FieldErasureNotice {
    Objects.requireNonNull(event, "event");
    versions = List.copyOf(versions);
    positions = List.copyOf(positions);
  }

  /** Parses the event; returns empty if it is not the notice of a field erasure. */
  public static Optional<FieldErasureNotice> of(Event event) {
    return ErasureNotice.dataOf(event)
        .filter(data -> data.has(CHANGED_EVENTS))
        .map(data ->
            new FieldErasureNotice(
                event,
                numbers(data, "version"),
                numbers(data, "position"),
                data.path("reason").asString(""),
                data.path("by").asString("")));
  }

  private static List<Long> numbers(JsonNode data, String name) {
    List<Long> numbers = new ArrayList<>();
    data.path(CHANGED_EVENTS).forEach(changed -> numbers.add(changed.path(name).asLong(0)));
    return numbers;
  }

  /** The source whose events were changed. */
  public String source() {
    return event.source();
  }
}
