package io.varve.node.api;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/**
 * Flow control of an append stream: requests messages while the in-flight appends are within their
 * count and size limits and the client reads its responses.
 *
 * <p>Messages are normally requested on the transport thread as others arrive, which is cheap.
 * Another thread requests them only to resume a paused stream. Thread-safe.
 */
final class InboundWindow {

  /** Messages that may still arrive after the stream is paused. */
  private final int ahead;

  private final int maxUnanswered;
  private final long maxBytes;
  private final BooleanSupplier takesAnswers;
  private final IntConsumer request;
  private final AtomicInteger asked = new AtomicInteger();
  private final AtomicInteger unanswered = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();
  private volatile boolean stopped;

  InboundWindow(
      int ahead,
      int maxUnanswered,
      long maxBytes,
      BooleanSupplier takesAnswers,
      IntConsumer request) {
    this.ahead = ahead;
    this.maxUnanswered = maxUnanswered;
    this.maxBytes = maxBytes;
    this.takesAnswers = takesAnswers;
    this.request = request;
  }

  /** Counts a message's appends, which hold {@code size} bytes until they are answered. */
  void arrived(int appends, long size) {
    asked.decrementAndGet();
    unanswered.addAndGet(appends);
    bytes.addAndGet(size);
    askForMore();
  }

  /** Releases the capacity of an answered append. */
  void answered(int size) {
    unanswered.decrementAndGet();
    bytes.addAndGet(-size);
    if (stopped) {
      askForMore();
    }
  }

  /** Requests more messages if the limits allow it. */
  void askForMore() {
    int outstanding = asked.get();
    int more = ahead - outstanding;
    // Request in batches.
    if (more < ahead / 4) {
      return;
    }
    if (!hasCapacity()) {
      stopped = true;
      if (!hasCapacity()) {
        return; // retried on the next response, or when the transport is writable again
      }
    }
    stopped = false;
    if (asked.compareAndSet(outstanding, ahead)) {
      request.accept(more);
    } else {
      stopped = true; // lost a race with another request or message: the next caller retries
    }
  }

  private boolean hasCapacity() {
    return unanswered.get() < maxUnanswered
        && bytes.get() < maxBytes
        && takesAnswers.getAsBoolean();
  }
}
