package io.varve.client.serialization;

import io.varve.client.EventSchema;
import io.varve.client.commands.EventType;

/**
 * Derives the JSON Schema of an event record as {@link JsonEventSerializer#standard()} writes it.
 * Thread-safe.
 *
 * <ul>
 *   <li>A component is required and non-null, unless it is an {@code Optional} or has a
 *       runtime-retained annotation named {@code Nullable}. Collection elements are non-null.
 *   <li>Additional properties are allowed, since readers ignore them.
 *   <li>Integers have the range of their type. A {@code UUID}, date or time must match a pattern.
 *   <li>The schema contains no Java class names, so renaming a class does not change it.
 * </ul>
 */
public final class EventSchemas {

  private EventSchemas() {}

  /**
   * Returns a record's schema, for the type and generation of its {@link EventType}.
   *
   * @throws IllegalArgumentException if the annotation is missing, or a component's JSON form
   *     cannot be derived from its type; the message names it
   */
  public static EventSchema of(Class<? extends Record> event) {
    return of(event, EventTypes.none());
  }

  /** Returns a record's schema, using the name it is registered under in {@code types}, if any. */
  public static EventSchema of(Class<? extends Record> event, EventTypes types) {
    EventTypeId id = types.idOf(event);
    return new EventSchema(id.name(), id.generation(), RecordSchema.of(event).toString());
  }
}
