package io.varve.client.commands;

import java.util.Objects;

/**
 * A decision returned a {@link Rejection}, and nothing was appended. Thrown by {@link Commands#run}
 * and {@link CommandResult#orThrow()}.
 */
public final class RejectedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient Rejection rejection;

  /** Public for application tests. */
  public RejectedException(Rejection rejection) {
    super("rejected: " + rejection);
    this.rejection = Objects.requireNonNull(rejection, "rejection");
  }

  /** The first rejection that the decision returned. */
  public Rejection rejection() {
    return rejection;
  }

  /** The rejection's text, or the {@code toString} of a rejection of the application's class. */
  public String reason() {
    return rejection instanceof Rejection.Because text ? text.reason() : rejection.toString();
  }
}
