package io.varve.cli.entries;

import java.time.ZoneId;
import java.util.List;
import java.util.Optional;

/**
 * Which columns of a table, or fields of JSON objects, make which part of an event. A part is a
 * column's name, or text in which {@code {column}} stands for the column's value. Without one, the
 * column of the part's own name is it.
 *
 * @param source the event source
 * @param type the event type
 * @param time when the event occurred; empty text = never said
 * @param key the event's key
 * @param id the application's own id of the event
 * @param tags tags
 * @param payload what makes payload and metadata
 * @param zone the zone of times that name none
 */
public record Columns(
    Optional<String> source,
    Optional<String> type,
    Optional<String> time,
    Optional<String> key,
    Optional<String> id,
    List<String> tags,
    Payload payload,
    Optional<ZoneId> zone) {

  /** Nothing is said. */
  public static final Columns NONE =
      new Columns(
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          List.of(),
          Payload.NONE,
          Optional.empty());

  /**
   * Which columns make payload and metadata.
   *
   * @param data those of the payload; empty = those that make no other part
   * @param numbers those of them that are numbers
   * @param json those of them that are JSON
   * @param texts those of them that are text, whatever they look like
   * @param metadata the one that is the metadata, as JSON
   */
  public record Payload(
      List<String> data,
      List<String> numbers,
      List<String> json,
      List<String> texts,
      Optional<String> metadata) {
    static final Payload NONE =
        new Payload(List.of(), List.of(), List.of(), List.of(), Optional.empty());

    public Payload {
      data = List.copyOf(data);
      numbers = List.copyOf(numbers);
      json = List.copyOf(json);
      texts = List.copyOf(texts);
    }
  }

  public Columns {
    tags = List.copyOf(tags);
  }

  /** Whether any column is named. */
  boolean namesAny() {
    return !equals(
        new Columns(
            NONE.source, NONE.type, NONE.time, NONE.key, NONE.id, List.of(), Payload.NONE, zone));
  }

  /** The same, with these parts where none is said; an empty text is no part. */
  Columns withDefaults(String source, String type, String time, String key, String id) {
    return new Columns(
        or(this.source, source),
        or(this.type, type),
        this.time.or(() -> Optional.of(time)),
        this.key.or(() -> Optional.of(key)),
        or(this.id, id),
        tags,
        payload,
        zone);
  }

  private static Optional<String> or(Optional<String> said, String otherwise) {
    return said.or(() -> Optional.of(otherwise).filter(text -> !text.isEmpty()));
  }
}
