package io.varve.node.routing;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the bytes that all of a node's streams have forwarded without a response. gRPC keeps a
 * copy of them, without a limit, until the leader reads them. Thread-safe.
 */
final class ForwardWindow {

  /** An idle stream may always send this much, so that large appends cannot starve small ones. */
  private static final int FREE_BYTES = 16 << 10;

  private final long maxBytes;
  private final AtomicLong total = new AtomicLong();

  /** The total can exceed {@code maxBytes} by the last append, so that any size gets through. */
  ForwardWindow(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /**
   * Reserves capacity for an append, if there is any. Streams that already await responses get only
   * half, which leaves the rest to the others.
   */
  boolean tryAcquire(int bytes, boolean streamIsIdle) {
    long before = total.getAndAdd(bytes);
    if (streamIsIdle ? bytes <= FREE_BYTES || before < maxBytes : before < maxBytes / 2) {
      return true;
    }
    release(bytes);
    return false;
  }

  void release(int bytes) {
    total.addAndGet(-bytes);
  }
}
