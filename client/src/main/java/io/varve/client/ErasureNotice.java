package io.varve.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Tells that events of one source were erased. Whoever keeps something of them must drop it.
 *
 * @param event the notice as it stands in the log, in that source
 * @param versions of the erased events, rising
 * @param positions of the same events
 * @param reason why, as whoever erased them said
 * @param by the name of the token that was used, and for whom; may be empty
 */
public record ErasureNotice(
    Event event, List<Long> versions, List<Long> positions, String reason, String by) {
  private static final ObjectMapper JSON = new ObjectMapper();

  public ErasureNotice {
    Objects.requireNonNull(event, "event");
    versions = List.copyOf(versions);
    positions = List.copyOf(positions);
  }

  /** What an event says, if it is a notice. */
  public static Optional<ErasureNotice> of(Event event) {
    if (!event.isErasureNotice()) {
      return Optional.empty();
    }
    try {
      JsonNode data = JSON.readTree(event.data().toUtf8());
      return Optional.of(
          new ErasureNotice(
              event,
              numbers(data.path("versions")),
              numbers(data.path("positions")),
              data.path("reason").asText(),
              data.path("by").asText()));
    } catch (JsonProcessingException e) {
      // Somebody's own event, from before the type was reserved.
      return Optional.empty();
    }
  }

  private static List<Long> numbers(JsonNode array) {
    List<Long> numbers = new ArrayList<>();
    array.forEach(number -> numbers.add(number.asLong()));
    return numbers;
  }

  /** The source whose events were erased. */
  public String source() {
    return event.source();
  }
}
