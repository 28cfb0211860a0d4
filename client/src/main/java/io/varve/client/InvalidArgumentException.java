package io.varve.client;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The request is malformed or over a limit; {@link #field()} names what is at fault. Nothing was
 * appended.
 */
public final class InvalidArgumentException extends VarveException {
  private static final long serialVersionUID = 1L;

  private final @Nullable SchemaViolation violation;

  /**
   * Tests of applications may make their own.
   *
   * @param message for people
   * @param field the request's field at fault; empty when no one field is
   */
  public InvalidArgumentException(String message, String field) {
    this(message, field, null);
  }

  /**
   * The same for an event that breaks its schema.
   *
   * @param field the event, such as {@code append.events[3]}
   * @param violation null = the request is at fault in another way
   */
  public InvalidArgumentException(
      String message, String field, @Nullable SchemaViolation violation) {
    super(ErrorCode.INVALID_ARGUMENT, message, field, null);
    this.violation = violation;
  }

  /** How the event that {@link #field()} names breaks its schema, if that is what is wrong. */
  public Optional<SchemaViolation> violation() {
    return Optional.ofNullable(violation);
  }
}
