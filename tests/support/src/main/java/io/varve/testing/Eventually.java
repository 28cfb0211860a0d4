package io.varve.testing;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** Polls for conditions, with timeouts that suit a slow, busy machine. */
public final class Eventually {

  /** The default timeout, which only a failing test reaches. */
  public static final Duration TIMEOUT = Duration.ofMinutes(1);

  private Eventually() {}

  /** Waits for a condition that needs no description. */
  public static void holds(Callable<Boolean> condition) {
    holds("the condition", condition);
  }

  /**
   * Waits until a condition holds.
   *
   * @throws AssertionError if it does not within {@link #TIMEOUT}
   */
  public static void holds(String what, Callable<Boolean> condition) {
    holds(what, TIMEOUT, condition);
  }

  /** Waits for a condition, building its description only on failure. */
  public static void holds(Supplier<String> what, Callable<Boolean> condition) {
    holds("the condition", TIMEOUT, condition, what);
  }

  /** Waits up to {@code limit} for a condition. */
  public static void holds(String what, Duration limit, Callable<Boolean> condition) {
    holds(what, limit, condition, () -> "");
  }

  /**
   * Waits up to {@code limit} for a condition.
   *
   * @param seen describes the actual state on timeout
   */
  public static void holds(
      String what, Duration limit, Callable<Boolean> condition, Supplier<String> seen) {
    long[] pollNanos = {0};
    try {
      Awaitility.await()
          .pollInSameThread()
          .pollDelay(Duration.ZERO)
          .pollInterval((polls, before) -> pause(polls, pollNanos[0]))
          .atMost(limit)
          .until(() -> {
            long began = System.nanoTime();
            boolean holds = condition.call();
            pollNanos[0] = System.nanoTime() - began;
            return holds;
          });
    } catch (ConditionTimeoutException e) {
      throw new AssertionError("waited " + limit + " in vain for " + what + suffix(seen), e);
    }
  }

  /** Waits until a value matches the predicate, and returns it. */
  public static <T> T value(Supplier<T> value, Predicate<T> predicate) {
    AtomicReference<T> last = new AtomicReference<>();
    holds(
        "a value",
        TIMEOUT,
        () -> {
          last.set(value.get());
          return predicate.test(last.get());
        },
        () -> String.valueOf(last.get()));
    return last.get();
  }

  /** Waits until there is a value, and returns it. */
  public static <T> T value(String what, Duration limit, Supplier<Optional<T>> probe) {
    return value(what, limit, probe, () -> "");
  }

  /**
   * Waits until there is a value, and returns it.
   *
   * @param seen describes the actual state on timeout
   */
  public static <T> T value(
      String what, Duration limit, Supplier<Optional<T>> probe, Supplier<String> seen) {
    AtomicReference<Optional<T>> found = new AtomicReference<>(Optional.empty());
    holds(
        what,
        limit,
        () -> {
          found.set(probe.get());
          return found.get().isPresent();
        },
        seen);
    return found.get().orElseThrow();
  }

  /**
   * Polls a condition for the whole period.
   *
   * @throws AssertionError as soon as the condition does not hold
   */
  public static void throughout(
      String what, Duration period, Callable<Boolean> condition, Supplier<String> seen) {
    long end = System.nanoTime() + period.toNanos();
    holds(
        what,
        period.plus(TIMEOUT),
        () -> {
          if (!condition.call()) {
            throw new AssertionError("did not hold throughout: " + what + suffix(seen));
          }
          return System.nanoTime() - end >= 0;
        });
  }

  /**
   * Returns the poll interval. Cheap checks run every 5 ms, to catch transient states. Expensive
   * checks back off to 200 ms, to leave CPU for the processes that they query.
   */
  private static Duration pause(int polls, long pollNanos) {
    double max = Math.min(200, 5 * Math.pow(1.1, polls));
    return Duration.ofMillis((long) Math.min(max, Math.max(5, 50 * pollNanos / 1e6)));
  }

  private static String suffix(Supplier<String> seen) {
    String text = seen.get();
    return text.isEmpty() ? "" : "; seen: " + text;
  }
}
