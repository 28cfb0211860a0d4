package io.varve.client.serialization;

import io.varve.client.EventSchema;
import io.varve.client.commands.EventType;

/**
 * Makes the JSON Schema of an event's record, for what {@link JsonEventSerializer#standard()}
 * writes. Thread-safe.
 *
 * <ul>
 *   <li>A component is required and not null, unless it is an {@code Optional} or has an annotation
 *       named {@code Nullable} that is kept at run time. Elements of collections are not null.
 *   <li>Further properties are allowed, since readers ignore them.
 *   <li>Whole numbers have the range of their type. A {@code UUID}, a date and a time must look
 *       like one.
 *   <li>No name of a Java class is part of it, so renaming one does not change it.
 * </ul>
 */
public final class EventSchemas {

  private EventSchemas() {}

  /**
   * The schema of a record, for the type and generation of its {@link EventType}.
   *
   * @throws IllegalArgumentException if it has no such annotation, or a component whose JSON cannot
   *     be told from its type; the message names it
   */
  public static EventSchema of(Class<? extends Record> event) {
    return of(event, EventTypes.none());
  }

  /** The same for a record that may be registered under another name. */
  public static EventSchema of(Class<? extends Record> event, EventTypes types) {
    EventTypeId id = types.idOf(event);
    return new EventSchema(id.name(), id.generation(), RecordSchema.of(event).toString());
  }
}
