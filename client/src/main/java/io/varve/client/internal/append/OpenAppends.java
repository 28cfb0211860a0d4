package io.varve.client.internal.append;

import io.varve.client.OverloadedException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Bounds how many appends a client holds that have no answer yet, and their bytes. Thread-safe. */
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
   * Takes an append in. A single one may be larger than the bound.
   *
   * @return why there is no room for it; empty = it was taken in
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
                + " bytes outstanding; at most "
                + maxAppends
                + " and "
                + maxBytes
                + " bytes",
            Duration.ZERO));
  }

  /** An append has its answer. */
  void remove(int size) {
    appends.decrementAndGet();
    bytes.addAndGet(-size);
  }
}
