package io.varve.client;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The request is malformed or over a limit; {@link #field()} names the offending field. Nothing was
 * appended.
 */
public final class InvalidArgumentException extends VarveException {
  private static final long serialVersionUID = 1L;

  private final @Nullable SchemaViolation violation;

  private final InvalidArgumentException[] others;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   * @param field the offending request field, or empty
   */
  public InvalidArgumentException(String message, String field) {
    this(message, field, null);
  }

  /**
   * Creates the exception with a schema violation.
   *
   * @param field the event, such as {@code append.events[3]}
   * @param violation null if the request is invalid for another reason
   */
  public InvalidArgumentException(
      String message, String field, @Nullable SchemaViolation violation) {
    this(message, field, violation, List.of());
  }

  /** Creates the exception with a schema violation and those of {@link #others() later events}. */
  public InvalidArgumentException(
      String message,
      String field,
      @Nullable SchemaViolation violation,
      List<InvalidArgumentException> others) {
    super(ErrorCode.INVALID_ARGUMENT, message, field, null);
    this.violation = violation;
    this.others = others.toArray(InvalidArgumentException[]::new);
  }

  /**
   * Returns the schema violation of the event that {@link #field()} names, if that is the cause.
   */
  public Optional<SchemaViolation> violation() {
    return Optional.ofNullable(violation);
  }

  /**
   * For a schema violation in an append with an {@link Origin}, returns the errors of later events
   * that also violate their schemas, in order. The list may be incomplete.
   */
  public List<InvalidArgumentException> others() {
    return List.of(others);
  }
}
