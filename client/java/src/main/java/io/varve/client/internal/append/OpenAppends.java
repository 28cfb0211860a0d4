package io.varve.client.internal.append;

import io.varve.client.OverloadedException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Limits the number and total size of a client's outstanding appends. Thread-safe. */
final class OpenAppends {

  private final int maxAppends;
  private final long maxBytes;
  private final AtomicInteger appends = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();

  OpenAppends(int maxAppends, long maxBytes) {
    this.maxAppends = maxAppends;
    this.maxBytes = maxBytes;
  }

  /**
   * Reserves capacity for an append. A lone append may exceed the byte limit.
   *
   * @return the error if a limit is exceeded; empty on success
   */
  Optional<OverloadedException> add(int size) {
    int count = appends.incrementAndGet();
    long total = bytes.addAndGet(size);
    if (count <= maxAppends && (total <= maxBytes || count == 1)) {
      return Optional.empty();
    }
    remove(size);
    return Optional.of(
        new OverloadedException(
            "this client has "
                + (count - 1)
                + " appends of "
                + (total - size)
                + " bytes outstanding; the limits are "
                + maxAppends
                + " appends and "
                + maxBytes
                + " bytes",
            Duration.ZERO));
  }

  /** Releases an append's capacity. */
  void remove(int size) {
    appends.decrementAndGet();
    bytes.addAndGet(-size);
  }
}
