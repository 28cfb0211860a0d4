package io.varve.client;

import java.util.Objects;

/**
 * A condition failed and nothing was appended. Thrown by a result's {@code orThrow()}, and by
 * reactions.
 */
public final class ConflictException extends VarveException {
  private static final long serialVersionUID = 1L;

  private final transient AppendResult.Conflict conflict;

  /**
   * Public for application tests.
   *
   * @param conflict every condition that failed
   */
  public ConflictException(AppendResult.Conflict conflict) {
    super(ErrorCode.CONFLICT, "conflict: " + conflict.failed(), "", null);
    this.conflict = Objects.requireNonNull(conflict, "conflict");
  }

  /** Every condition that failed. */
  public AppendResult.Conflict conflict() {
    return conflict;
  }
}
