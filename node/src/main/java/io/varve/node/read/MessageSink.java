package io.varve.node.read;

import io.varve.proto.v1.Error;

/**
 * Where a stream writes its messages. Written to by one thread at a time.
 *
 * @param <T> the messages
 */
public interface MessageSink<T> {

  /** The caller's name for metrics; empty if unknown. */
  default String caller() {
    return "";
  }

  /**
   * Whether the caller can accept a message. The {@link #onReady} action runs when it can again.
   */
  boolean isReady();

  /** Writes a message. */
  void next(T message);

  /** Ends the stream. */
  void completed();

  /** Ends the stream with an error. */
  void failed(Error error);

  /**
   * Sets the action to run when the caller becomes ready. Set it before the opening call returns.
   */
  void onReady(Runnable action);

  /** Sets the action to run when the caller is gone. Set it before the opening call returns. */
  void onCancel(Runnable action);
}
