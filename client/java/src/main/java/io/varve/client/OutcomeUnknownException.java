package io.varve.client;

import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The append was sent but its response was lost: it may have committed, or may still commit.
 *
 * <p>If it had an append id, retry with {@link AppendRequest.Builder#appendId} and the same events
 * to get the result without writing twice, or call {@link VarveClient#getAppend} once the append
 * can no longer be in flight. An {@link Origin} run can simply be resent.
 */
public final class OutcomeUnknownException extends VarveException {
  private static final long serialVersionUID = 1L;

  private final transient @Nullable AppendId appendId;

  /**
   * Public for application tests.
   *
   * @param message the detail message
   * @param appendId the append's id, if it had one
   * @param cause the cause, or null
   */
  public OutcomeUnknownException(
      String message, Optional<AppendId> appendId, @Nullable Throwable cause) {
    super(ErrorCode.OUTCOME_UNKNOWN, message, "", cause);
    this.appendId = Objects.requireNonNull(appendId, "appendId").orElse(null);
  }

  /** Returns the append's id, if it had one. */
  public Optional<AppendId> appendId() {
    return Optional.ofNullable(appendId);
  }
}
