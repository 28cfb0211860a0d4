package io.varve.node.routing;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits a node's unanswered appends across all callers, whether queued, in flight, forwarded or
 * waiting for a leader. Thread-safe.
 */
final class AppendBudget {

  private final int maxAppends;
  private final long maxBytes;
  private final AtomicInteger appends = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();

  AppendBudget(int maxAppends, long maxBytes) {
    this.maxAppends = maxAppends;
    this.maxBytes = maxBytes;
  }

  /** Reserves capacity for an append; false if that would exceed a limit. */
  boolean acquire(int size) {
    if (appends.incrementAndGet() > maxAppends) {
      appends.decrementAndGet();
      return false;
    }
    if (bytes.addAndGet(size) > maxBytes) {
      release(size);
      return false;
    }
    return true;
  }

  void release(int size) {
    appends.decrementAndGet();
    bytes.addAndGet(-size);
  }

  /** How many appends are held. */
  int held() {
    return appends.get();
  }

  long bytes() {
    return bytes.get();
  }

  String bounds() {
    return maxAppends + " unanswered appends and " + maxBytes + " bytes of them";
  }
}
