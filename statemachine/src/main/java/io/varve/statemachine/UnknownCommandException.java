package io.varve.statemachine;

import com.google.protobuf.InvalidProtocolBufferException;

/**
 * This node cannot understand a committed command. Nothing was applied. The node must halt, since
 * skipping the entry would make it diverge.
 */
public final class UnknownCommandException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public UnknownCommandException(String message) {
    super(message);
  }

  /** Reports a command that cannot be parsed. */
  public UnknownCommandException(InvalidProtocolBufferException cause) {
    super("the command cannot be parsed: " + cause.getMessage(), cause);
  }
}
