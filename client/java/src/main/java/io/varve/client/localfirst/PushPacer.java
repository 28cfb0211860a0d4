package io.varve.client.localfirst;

import java.time.Duration;

/**
 * Adapts the size and timeout of pushes to the link. Network buffers hide an upload's progress, so
 * pushes shrink until they are answered in time, and one that cannot shrink gets a longer timeout
 * on each attempt. Push thread only.
 */
final class PushPacer {
  static final int MAX_BYTES = 1 << 20;

  private static final int FIRST_BYTES = 128 << 10;
  private static final int MIN_BYTES = 2 << 10;

  /** A link slower than 4 kbit/s is treated as down. */
  private static final long MAX_MILLIS_A_BYTE = 2;

  private final Duration timeout;
  private int bytes = FIRST_BYTES;
  private Duration maxWait;

  /** Takes the base timeout, which applies to an empty request. */
  PushPacer(Duration timeout) {
    this.timeout = timeout;
    this.maxWait = timeout;
  }

  /** The size limit of the next push; a single event may exceed it. */
  int bytes() {
    return bytes;
  }

  /** How long to wait for the answer to a push of this size. */
  Duration timeout(int size) {
    Duration max = timeout.plusMillis(size * MAX_MILLIS_A_BYTE);
    return maxWait.compareTo(max) < 0 ? maxWait : max;
  }

  void answered(int size, Duration took) {
    if (took.compareTo(timeout.dividedBy(2)) > 0) {
      bytes = Math.max(MIN_BYTES, Math.min(bytes, size) / 2);
    } else if (took.compareTo(timeout.dividedBy(8)) < 0 && size > bytes / 2) {
      bytes = Math.min(MAX_BYTES, bytes * 2);
      maxWait = timeout;
    }
  }

  /** Records a push that timed out or was cut off. */
  void unanswered(int size, Duration took) {
    if (took.compareTo(timeout(size)) >= 0) {
      maxWait = timeout(size).multipliedBy(2);
    }
    bytes = Math.max(MIN_BYTES, Math.min(bytes, size / 4));
  }
}
