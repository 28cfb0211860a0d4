package io.varve.node.schemas;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Counts the work of checking one event, and ends it at a limit. Steps are counted rather than
 * time, so that a pause of the node never refuses a valid event. Used by one thread.
 */
final class Steps {

  /** What a keyword costs, beside what it looks at. A step takes some ten nanoseconds. */
  static final int KEYWORD = 10;

  private static final long FOR_ANY_EVENT = 1_000_000;
  private static final long FOR_EACH_BYTE = 10;

  /** The validator gives its patterns nothing but the text. */
  private static final ThreadLocal<@Nullable Steps> CURRENT = new ThreadLocal<>();

  /** The check takes too much. Its message says how much is allowed. */
  static final class Exhausted extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Exhausted(String message) {
      super(message, null, false, false);
    }
  }

  private final long limit;
  private long taken;

  /** For a payload of a size. */
  Steps(int bytes) {
    this.limit = FOR_ANY_EVENT + FOR_EACH_BYTE * bytes;
  }

  /** Those of the check that runs on this thread. */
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

  /** Whether so many more are allowed. If not, the next {@link #take} throws. */
  boolean afford(long steps) {
    taken += steps;
    return taken <= limit;
  }

  /**
   * Counts some.
   *
   * @throws Exhausted at the limit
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
