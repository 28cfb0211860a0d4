package io.varve.client.localfirst;

import java.time.Duration;

/**
 * How much is pushed at once, and how long it may take. Nobody can see how far an upload has come,
 * since buffers on the way take it whole. So pushes shrink until they are answered in time, and one
 * that cannot shrink is given longer each time. For the thread that pushes.
 */
final class Pace {
  static final int MAX_BYTES = 1 << 20;

  private static final int FIRST_BYTES = 128 << 10;
  private static final int MIN_BYTES = 2 << 10;

  /** A link that is slower than 4 kbit/s counts as none. */
  private static final long MAX_MILLIS_A_BYTE = 2;

  private final Duration timeout;
  private int bytes = FIRST_BYTES;
  private Duration patience;

  /**
   * @param timeout for an answer to a request of no size
   */
  Pace(Duration timeout) {
    this.timeout = timeout;
    this.patience = timeout;
  }

  /** The most bytes of the next push, unless one event is larger. */
  int bytes() {
    return bytes;
  }

  /** How long to wait for the answer to a push of this size. */
  Duration timeout(int size) {
    Duration most = timeout.plusMillis(size * MAX_MILLIS_A_BYTE);
    return patience.compareTo(most) < 0 ? patience : most;
  }

  void answered(int size, Duration took) {
    if (took.compareTo(timeout.dividedBy(2)) > 0) {
      bytes = Math.max(MIN_BYTES, Math.min(bytes, size) / 2);
    } else if (took.compareTo(timeout.dividedBy(8)) < 0 && size > bytes / 2) {
      bytes = Math.min(MAX_BYTES, bytes * 2);
      patience = timeout;
    }
  }

  /** No answer has come: it was late, or something on the way has cut the request. */
  void unanswered(int size, Duration took) {
    if (took.compareTo(timeout(size)) >= 0) {
      patience = timeout(size).multipliedBy(2);
    }
    bytes = Math.max(MIN_BYTES, Math.min(bytes, size / 4));
  }
}
