package io.varve.faults;

import io.varve.testing.Eventually;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/**
 * Checks that a client succeeds again in bounded time. It has recovered at the start of the first
 * window in which 90 % of its calls succeed within a latency limit.
 */
final class LivenessChecker {
  private static final double MIN_PROMPT_SHARE = 0.9;

  /** Rejects a closed loop, which makes few calls while it is stuck. */
  private static final int MIN_CALLS_PER_WINDOW = 30;

  /** Added to the product's promises, because the nodes and the test share two cores. */
  private static final Duration SLACK = Duration.ofSeconds(5);

  /**
   * A call of a fixed-rate load.
   *
   * @param dueNanos when it was scheduled to start
   * @param succeededNanos empty if it failed or is still pending
   */
  record Call(long dueNanos, OptionalLong succeededNanos) {
    boolean succeededWithin(Duration latency) {
      return succeededNanos.isPresent()
          && succeededNanos.getAsLong() - dueNanos <= latency.toNanos();
    }
  }

  /**
   * What counts as a recovery.
   *
   * @param within the latest start of the window
   * @param window how long calls must keep succeeding
   * @param latency the limit for each call
   */
  record Bound(Duration within, Duration window, Duration latency) {
    /** Appends are acknowledged again one call timeout after the cluster is healthy. */
    static final Bound AFTER_OUTAGE =
        new Bound(Duration.ofSeconds(10).plus(SLACK), Duration.ofSeconds(2), Duration.ofSeconds(2));

    /** Latency is back to normal 15 s after one node became slow. */
    static final Bound ONE_SLOW_NODE =
        new Bound(
            Duration.ofSeconds(15).plus(SLACK), Duration.ofSeconds(5), Duration.ofMillis(400));

    Bound withWindow(Duration length) {
      return new Bound(within, length, latency);
    }

    Bound withLatency(Duration limit) {
      return new Bound(within, window, limit);
    }
  }

  private LivenessChecker() {}

  /**
   * Returns the time from {@code sinceNanos} to the recovery; empty if there is none in the bound.
   *
   * @param calls those due since then, in order
   */
  static Optional<Duration> recovery(List<Call> calls, long sinceNanos, Bound bound) {
    int end = 0;
    int prompt = 0;
    for (int start = 0; start < calls.size(); start++) {
      Call first = calls.get(start);
      while (end < calls.size()
          && calls.get(end).dueNanos() - first.dueNanos() < bound.window().toNanos()) {
        prompt += calls.get(end++).succeededWithin(bound.latency()) ? 1 : 0;
      }
      Duration elapsed = Duration.ofNanos(first.dueNanos() - sinceNanos);
      if (end == calls.size() || elapsed.compareTo(bound.within()) > 0) {
        break;
      }
      if (first.succeededWithin(bound.latency())) {
        if (end - start >= MIN_CALLS_PER_WINDOW && prompt >= MIN_PROMPT_SHARE * (end - start)) {
          return Optional.of(elapsed);
        }
        prompt--;
      }
    }
    return Optional.empty();
  }

  /**
   * Waits for a recovery, and prints how long it took.
   *
   * @param callsSince returns the calls due since a time, in order
   * @throws AssertionError if there is none in the bound
   */
  static void assertRecovers(
      String what, LongFunction<List<Call>> callsSince, long sinceNanos, Bound bound) {
    Duration took =
        Eventually.value(
            "recovery of " + what + " by " + bound,
            bound.within().plus(bound.window()).plus(bound.latency()),
            () -> recovery(callsSince.apply(sinceNanos), sinceNanos, bound),
            () -> timeline(callsSince.apply(sinceNanos), sinceNanos, bound.latency()));
    System.out.printf("%s: recovered after %d ms%n", what, took.toMillis());
  }

  private static String timeline(List<Call> calls, long sinceNanos, Duration latency) {
    return calls.stream()
        .collect(
            Collectors.groupingBy(
                call -> Duration.ofNanos(call.dueNanos() - sinceNanos).toSeconds(),
                TreeMap::new,
                Collectors.toList()))
        .values()
        .stream()
        .map(second ->
            "%d/%d/%d"
                .formatted(
                    second.stream().filter(call -> call.succeededWithin(latency)).count(),
                    second.stream().filter(call -> call.succeededNanos().isPresent()).count(),
                    second.size()))
        .collect(Collectors.joining(" ", "prompt/successful/all calls in each second: ", ""));
  }
}
