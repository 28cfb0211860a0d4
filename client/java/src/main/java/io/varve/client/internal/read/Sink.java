package io.varve.client.internal.read;

/** Receives a stream's responses. Called under the stream's lock, so methods must not block. */
interface Sink {

  /**
   * Accepts a chunk.
   *
   * @return whether it was queued, in which case {@link ResumableStream#consumed} will follow
   */
  boolean take(ResponseItems chunk);

  /** Called when the stream completes. */
  void ended();

  /** Called when the stream fails. */
  void failed(Throwable error);
}
