package io.varve.node.wire;

import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;

/** Carries an {@link Error} to the caller. Has no stack trace, as it is an expected response. */
public final class ErrorException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient Error error;

  public ErrorException(Error error) {
    super(error.getMessage(), null, false, false);
    this.error = error;
  }

  /** Creates an error that refers to no particular field. */
  public ErrorException(ErrorCode code, String message) {
    this(Errors.of(code, message));
  }

  public Error error() {
    return error;
  }
}
