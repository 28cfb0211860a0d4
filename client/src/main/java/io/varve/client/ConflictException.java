package io.varve.client;

import java.util.Objects;

/** A condition failed and nothing was appended. Thrown only by {@link AppendResult#orThrow()}. */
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
