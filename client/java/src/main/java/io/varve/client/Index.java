package io.varve.client;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The definition of a field index, such as {@code Index.data("coupon", "/coupon", "OrderPlaced")}.
 * It indexes strings, integers, and the elements of arrays of them. Immutable; the server checks
 * the limits.
 *
 * @param name 1 to 64 characters of {@code A-Za-z0-9._-}, starting with a letter or digit
 * @param fields 1 to 16. An event has the values of all fields that apply to its type
 * @param ignoreCase whether A-Z match a-z
 */
public record Index(String name, List<Field> fields, boolean ignoreCase) {

  /** The part of an event that holds a field. */
  public enum Place {
    DATA,
    METADATA,
    EVENT_ID
  }

  /**
   * Where events have an index's values.
   *
   * @param pointer a JSON pointer (RFC 6901) of at most 512 bytes; empty for the whole document,
   *     and for {@link Place#EVENT_ID}
   * @param types at most 64 event types as they are stored, former names included; empty = all
   */
  public record Field(Place place, String pointer, List<String> types) {
    public Field {
      Objects.requireNonNull(place, "place");
      Objects.requireNonNull(pointer, "pointer");
      types = List.copyOf(types);
      if (place == Place.EVENT_ID && !pointer.isEmpty()) {
        throw new IllegalArgumentException("the event id takes no pointer: " + pointer);
      }
    }
  }

  public Index {
    Objects.requireNonNull(name, "name");
    fields = List.copyOf(fields);
  }

  /** Indexes a JSON pointer into the data of these event types, or of all if none is given. */
  public static Index data(String name, String pointer, String... types) {
    return new Index(name, List.of(), false).andData(pointer, types);
  }

  /** Indexes a JSON pointer into the metadata of these event types, or of all if none is given. */
  public static Index metadata(String name, String pointer, String... types) {
    return new Index(name, List.of(), false).andMetadata(pointer, types);
  }

  /** Indexes the ids of events of these types, or of all if none is given. */
  public static Index eventId(String name, String... types) {
    return new Index(name, List.of(), false).and(Place.EVENT_ID, "", types);
  }

  /** Returns a copy with a further field in the data. */
  public Index andData(String pointer, String... types) {
    return and(Place.DATA, pointer, types);
  }

  /** Returns a copy with a further field in the metadata. */
  public Index andMetadata(String pointer, String... types) {
    return and(Place.METADATA, pointer, types);
  }

  /** Returns a copy in which A-Z match a-z. Other letters keep their case. */
  public Index ignoringCase() {
    return new Index(name, fields, true);
  }

  private Index and(Place place, String pointer, String... types) {
    Field field = new Field(place, pointer, List.of(types));
    return new Index(name, Stream.concat(fields.stream(), Stream.of(field)).toList(), ignoreCase);
  }
}
