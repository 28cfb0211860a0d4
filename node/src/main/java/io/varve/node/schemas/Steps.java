package io.varve.node.schemas;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Limits the work of validating one event. Counts steps rather than time, so that a process pause
 * never rejects a valid event. Used by one thread.
 */
final class Steps {

  /** A keyword's base cost. A step takes on the order of ten nanoseconds. */
  static final int KEYWORD = 10;

  private static final long FOR_ANY_EVENT = 1_000_000;
  private static final long FOR_EACH_BYTE = 30;

  /** Thread-local because the validator passes patterns no context. */
  private static final ThreadLocal<@Nullable Steps> CURRENT = new ThreadLocal<>();

  /** Validation exceeded a limit, which the message states. */
  static final class Exhausted extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Exhausted(String message) {
      super(message, null, false, false);
    }
  }

  private final long limit;
  private long taken;

  Steps(long limit) {
    this.limit = limit;
  }

  /** The budget beyond which an event with a payload of this size is rejected. */
  static Steps forPayload(int bytes) {
    return new Steps(FOR_ANY_EVENT + FOR_EACH_BYTE * bytes);
  }

  /** The budget of the validation running on this thread. */
  static Steps current() {
    return Objects.requireNonNull(CURRENT.get());
  }

  /** Runs a check on this thread. */
  void count(Runnable check) {
    CURRENT.set(this);
    try {
      check.run();
      take(0);
    } finally {
      CURRENT.set(null);
    }
  }

  /** Charges steps. Returns false if over the limit; the next {@link #take} then throws. */
  boolean afford(long steps) {
    taken += steps;
    return taken <= limit;
  }

  /**
   * Charges steps.
   *
   * @throws Exhausted if over the limit
   */
  void take(long steps) {
    if (!afford(steps)) {
      throw new Exhausted("takes more than " + limit + " steps to check");
    }
  }

  long taken() {
    return Math.min(taken, limit);
  }
}
