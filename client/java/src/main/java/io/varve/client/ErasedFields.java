package io.varve.client;

import io.varve.client.internal.text.Names;
import java.util.List;
import java.util.stream.Stream;

/**
 * The parts of an event that {@link Erasures#eraseFields(Erasures.Selection, ErasedFields, String)}
 * removes, such as {@code ErasedFields.data("/name", "/email").withTags("email")}. Immutable.
 * Duplicates are dropped. The server requires at least one part, and at most 32 of each kind.
 *
 * @param data JSON pointers (RFC 6901) into the payload, whose values become {@code null}. The
 *     token {@code *} stands for every element of an array, or every member of an object
 * @param metadata JSON pointers into the metadata
 * @param tagNames the names of the tags to remove: {@code email} for {@code email:ada@example.com}
 */
public record ErasedFields(List<String> data, List<String> metadata, List<String> tagNames) {
  public ErasedFields {
    data = distinct(data, "data");
    metadata = distinct(metadata, "metadata");
    tagNames = distinct(tagNames, "tagName");
  }

  /** Names fields of the payload. To erase only metadata or tags, name none. */
  public static ErasedFields data(String... pointers) {
    return new ErasedFields(List.of(pointers), List.of(), List.of());
  }

  /** Returns a copy that also names these fields of the metadata. */
  public ErasedFields withMetadata(String... pointers) {
    return new ErasedFields(data, concat(metadata, pointers), tagNames);
  }

  /** Returns a copy that also names the tags with these names. */
  public ErasedFields withTags(String... names) {
    return new ErasedFields(data, metadata, concat(tagNames, names));
  }

  private static List<String> concat(List<String> first, String... more) {
    return Stream.concat(first.stream(), Stream.of(more)).toList();
  }

  private static List<String> distinct(List<String> texts, String name) {
    return Names.requireAll(texts, name).stream().distinct().toList();
  }
}
