package io.varve.statemachine;

import com.google.protobuf.InvalidProtocolBufferException;

/**
 * A committed command this node cannot understand. Nothing was applied; the node must halt, for to
 * skip the entry would be to diverge.
 */
public final class UnknownCommandException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public UnknownCommandException(String message) {
    super(message);
  }

  /** For bytes that are no command. */
  public UnknownCommandException(InvalidProtocolBufferException cause) {
    super("the command cannot be parsed: " + cause.getMessage(), cause);
  }
}
