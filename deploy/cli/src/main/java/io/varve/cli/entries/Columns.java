package io.varve.cli.entries;

import java.time.ZoneId;
import java.util.List;
import java.util.Optional;

/**
 * Which columns of a table make which part of an event. A part is a column's name, or text in which
 * {@code {column}} stands for the column's value. Without one, the column of the part's own name is
 * it.
 *
 * @param source the event source
 * @param type the event type
 * @param time when the event occurred; empty text = never said
 * @param key the event's key
 * @param tags tags
 * @param data the columns that make the payload; empty = those that make no other part
 * @param numbers the columns of the payload that are numbers; the others are text
 * @param zone the zone of times that name none
 */
public record Columns(
    Optional<String> source,
    Optional<String> type,
    Optional<String> time,
    Optional<String> key,
    List<String> tags,
    List<String> data,
    List<String> numbers,
    Optional<ZoneId> zone) {

  public Columns {
    tags = List.copyOf(tags);
    data = List.copyOf(data);
    numbers = List.copyOf(numbers);
  }

  /** Whether nothing is said. */
  public boolean isDefault() {
    return source.isEmpty()
        && type.isEmpty()
        && time.isEmpty()
        && key.isEmpty()
        && tags.isEmpty()
        && data.isEmpty()
        && numbers.isEmpty()
        && zone.isEmpty();
  }
}
