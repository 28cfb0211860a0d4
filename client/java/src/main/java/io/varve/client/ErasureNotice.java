package io.varve.client;

import io.varve.client.internal.json.Json;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * Announces that events of one source were erased. Consumers must delete any data they hold from
 * those events.
 *
 * @param event the notice as stored in that source
 * @param versions the versions of the erased events, ascending; empty if all had already expired
 * @param positions the positions of those events
 * @param reason the reason given for the erasure
 * @param by the name of the token used, and on whose behalf; may be empty
 * @param upToVersion all events of the source up to this version are erased or expired, and their
 *     copies must be deleted too; 0 = the notice covers only {@code versions}
 */
public record ErasureNotice(
    Event event,
    List<Long> versions,
    List<Long> positions,
    String reason,
    String by,
    long upToVersion) {

  public ErasureNotice {
    Objects.requireNonNull(event, "event");
    versions = List.copyOf(versions);
    positions = List.copyOf(positions);
  }

  /** Parses the event; returns empty if it is no notice, or a {@link FieldErasureNotice}. */
  public static Optional<ErasureNotice> of(Event event) {
    return dataOf(event)
        .filter(data -> !data.has(FieldErasureNotice.CHANGED_EVENTS))
        .map(data ->
            new ErasureNotice(
                event,
                numbers(data.path("versions")),
                numbers(data.path("positions")),
                data.path("reason").asString(""),
                data.path("by").asString(""),
                data.path("upToVersion").asLong(0)));
  }

  /** The data of either kind of notice. */
  static Optional<JsonNode> dataOf(Event event) {
    if (!event.isErasureNotice()) {
      return Optional.empty();
    }
    try {
      return Optional.of(Json.MAPPER.readTree(event.data().toUtf8()));
    } catch (JacksonException e) {
      // An application event from before the type was reserved.
      return Optional.empty();
    }
  }

  private static List<Long> numbers(JsonNode array) {
    List<Long> numbers = new ArrayList<>();
    array.forEach(number -> numbers.add(number.asLong(0)));
    return numbers;
  }

  /** The source whose events were erased. */
  public String source() {
    return event.source();
  }

  /** Whether copies of the event with this source and version must be deleted. */
  public boolean covers(String source, long version) {
    return source.equals(source())
        && (version <= upToVersion || Collections.binarySearch(versions, version) >= 0);
  }
}
