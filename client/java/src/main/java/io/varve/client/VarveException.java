package io.varve.client;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the client's errors. Conflicts are returned as results instead. Each kind of
 * error has its own subclass and {@link #code()}.
 *
 * <p>For appends, {@link OutcomeUnknownException} means that the append may have committed. With
 * {@link FateUnknownException}, {@link SequenceGapException}, {@link OriginDivergedException} and
 * {@link LogIdentityMismatchException}, an earlier attempt may have committed. Every other kind
 * means that nothing was appended.
 */
public abstract class VarveException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final ErrorCode code;
  private final String field;

  VarveException(ErrorCode code, String message, String field, @Nullable Throwable cause) {
    super(message, cause);
    this.code = Objects.requireNonNull(code, "code");
    this.field = Objects.requireNonNull(field, "field");
  }

  /** Returns the error code. */
  public final ErrorCode code() {
    return code;
  }

  /**
   * Returns the offending request field, such as {@code append.events[3].source}; empty if there is
   * no single one.
   */
  public final String field() {
    return field;
  }
}
