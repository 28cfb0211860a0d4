package io.varve.client;

import java.util.List;
import java.util.Optional;

/**
 * The JSON Schemas of a log's event types. The leader refuses an append that breaks one with an
 * {@link InvalidArgumentException} that has a {@linkplain InvalidArgumentException#violation
 * violation}.
 *
 * <p>Thread-safe. Every method blocks, and may be called again after a failure. Changes need the
 * right {@code schemas}, and throw {@link FailedPreconditionException} below format level 4.
 */
public interface Schemas {

  /**
   * The schemas of all logs whose names begin with a prefix, later ones too. An event must satisfy
   * those of its log and those of each prefix.
   *
   * @param logPrefix ends in {@code .}, {@code -} or {@code _}
   * @throws IllegalArgumentException if it is empty
   */
  Schemas ofPrefix(String logPrefix);

  /**
   * Registers a schema, for ever. It holds for every append that is sent after this has returned.
   * {@code EventSchemas.of} makes one of an event's record.
   *
   * @return false if the same schema was there before
   * @throws InvalidArgumentException if it is no schema that can be used; the message says why
   * @throws FailedPreconditionException if that generation has another schema
   */
  boolean add(EventSchema schema);

  /** The same for the first generation of an event type. */
  default boolean add(String type, String definition) {
    return add(new EventSchema(type, 1, definition));
  }

  /**
   * Sets the mode. A log's own mode counts before that of a prefix, a longer prefix before a
   * shorter.
   */
  void setMode(SchemaMode mode);

  /** Takes the mode away that was set here: that of a prefix holds again, or else enforcing. */
  void clearMode();

  /** The mode that holds. */
  SchemaMode mode();

  /** The schemas that hold, those of the shortest prefix first. */
  List<RegisteredSchema> list();

  /**
   * Tries the registered schemas on all stored events, whatever the mode. Needs the right to read
   * all sources.
   *
   * @throws IllegalStateException for the schemas of a prefix: check each of its logs
   */
  SchemaCheck check();

  /**
   * The same for one schema, which need not be registered, and the events of its type and
   * generation.
   */
  SchemaCheck check(EventSchema schema);

  /**
   * One step of a check, which takes about half a second at most.
   *
   * @param schema empty = the registered ones
   * @param afterPosition 0, and then {@link SchemaCheck#nextAfter}
   */
  SchemaCheck checkPart(Optional<EventSchema> schema, long afterPosition);
}
