package io.varve.client;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Tells {@link Erasures} where stored events have a person's data. Thread-safe. */
public interface PersonalFields {
  /**
   * A personal field of one generation of an event type.
   *
   * @param types the type's current and former names
   * @param subjectPointers the JSON pointers at which the data may have the person's id; empty if
   *     the source is the id
   * @param fields the field's pointers and tag name
   */
  record Mark(List<String> types, List<String> subjectPointers, ErasedFields fields) {
    public Mark {
      types = List.copyOf(types);
      subjectPointers = List.copyOf(subjectPointers);
    }
  }

  /** Returns the marks of all types. */
  List<Mark> marks();

  /**
   * Returns the fields of an event that belong to these persons; empty if none does.
   *
   * @throws io.varve.client.serialization.EventSerializationException if the event may have such
   *     fields, but cannot be read, now or with its nulls
   */
  Optional<ErasedFields> of(Event event, Set<String> subjects);
}
