package io.varve.client;

import java.util.List;
import java.util.Optional;

/**
 * Manages the JSON Schemas of a log's event types. The leader rejects an invalid event with an
 * {@link InvalidArgumentException} that carries the {@linkplain InvalidArgumentException#violation
 * violation}.
 *
 * <p>Thread-safe. Every method blocks and is safe to retry. Changes require the right {@code
 * schemas}, and throw {@link FailedPreconditionException} below format level 4.
 */
public interface Schemas {

  /**
   * Returns the schemas shared by all current and future logs with this name prefix. An event must
   * satisfy the schemas of its log and of every matching prefix.
   *
   * @param logPrefix ends in {@code .}, {@code -} or {@code _}
   * @throws IllegalArgumentException if the prefix is empty
   */
  Schemas ofPrefix(String logPrefix);

  /**
   * Registers a schema permanently. It applies to every append sent after this method returns.
   * {@code EventSchemas.of} derives a schema from an event's record class.
   *
   * @return false if the same schema was already registered
   * @throws InvalidArgumentException if the schema is invalid or unsupported
   * @throws FailedPreconditionException if that generation has a different schema
   */
  boolean add(EventSchema schema);

  /** Registers a schema for generation 1 of an event type. */
  default boolean add(String type, String definition) {
    return add(new EventSchema(type, 1, definition));
  }

  /**
   * Sets the mode. A log's mode overrides that of a prefix, and a longer prefix overrides a shorter
   * one.
   */
  void setMode(SchemaMode mode);

  /**
   * Clears the mode set here, falling back to that of a prefix or to {@link SchemaMode#ENFORCE}.
   */
  void clearMode();

  /** Returns the effective mode. */
  SchemaMode mode();

  /** Lists the effective schemas, shortest prefix first. */
  List<RegisteredSchema> list();

  /**
   * Validates all stored events against the registered schemas, regardless of the mode. Requires
   * the right to read all sources.
   *
   * @throws IllegalStateException if called on a prefix; check each log instead
   */
  SchemaCheck check();

  /**
   * Validates the stored events of one type and generation against a schema, which need not be
   * registered.
   */
  SchemaCheck check(EventSchema schema);

  /**
   * Runs one step of a check, for about half a second at most.
   *
   * @param schema empty = the registered schemas
   * @param afterPosition 0 at first, then {@link SchemaCheck#nextAfter}
   */
  SchemaCheck checkPart(Optional<EventSchema> schema, long afterPosition);
}
