package io.varve.gateway.http;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** Limits the total bytes that concurrent requests hold in memory. Thread-safe. */
public final class ByteBudget {
  private static final Duration RETRY = Duration.ofSeconds(1);

  private final String what;
  private final long limit;
  private final AtomicLong taken = new AtomicLong();

  /**
   * Creates an empty budget.
   *
   * @param what describes the data in overload errors
   * @param limit the capacity in bytes
   */
  public ByteBudget(String what, long limit) {
    this.what = what;
    this.limit = limit;
  }

  /**
   * Reserves bytes and returns an idempotent release action.
   *
   * @throws ProblemException {@code OVERLOADED} if the limit would be exceeded
   */
  public Runnable take(long bytes) {
    if (taken.addAndGet(bytes) > limit) {
      taken.addAndGet(-bytes);
      throw new ProblemException(
          Problem.of(
                  ProblemCode.OVERLOADED,
                  "the gateway is buffering too many " + what + " (limit " + limit + " bytes)")
              .retryAfter(RETRY));
    }
    AtomicBoolean released = new AtomicBoolean();
    return () -> {
      if (released.compareAndSet(false, true)) {
        taken.addAndGet(-bytes);
      }
    };
  }

  /** Returns the bytes currently reserved. */
  public long taken() {
    return taken.get();
  }
}
