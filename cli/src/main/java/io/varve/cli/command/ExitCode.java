package io.varve.cli.command;

import io.varve.client.VarveException;

/** Process exit codes. */
public enum ExitCode {
  /** The command succeeded. */
  DONE(0),
  /** The request is invalid or was refused; nothing was appended. */
  REFUSED(1),
  /** The command line itself is wrong. */
  USAGE(2),
  /** A condition did not hold; nothing was appended. */
  CONFLICT(3),
  /** The cluster was not reached, or did not answer, in time; nothing was appended. */
  UNAVAILABLE(4),
  /** The append was sent and its answer was lost: it may have committed, or may commit yet. */
  UNKNOWN(5);

  private final int code;

  ExitCode(int code) {
    this.code = code;
  }

  /** Maps a client error to its exit code. */
  public static ExitCode of(VarveException error) {
    return switch (error.code()) {
      case CONFLICT -> CONFLICT;
      case OUTCOME_UNKNOWN -> UNKNOWN;
      case UNAVAILABLE, DEADLINE_EXCEEDED, OVERLOADED, STORAGE_FULL -> UNAVAILABLE;
      default -> REFUSED;
    };
  }

  public int code() {
    return code;
  }
}
