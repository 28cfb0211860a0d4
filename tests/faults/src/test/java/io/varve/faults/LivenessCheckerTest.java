package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.faults.LivenessChecker.Bound;
import io.varve.faults.LivenessChecker.Call;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class LivenessCheckerTest {
  private static final Bound BOUND =
      new Bound(Duration.ofSeconds(15), Duration.ofSeconds(5), Duration.ofMillis(400));
  private static final long FAILS = -1;

  /** Makes a call every 20 ms, whose latency in milliseconds depends on when it is due. */
  private static List<Call> history(int seconds, LongUnaryOperator latency) {
    return LongStream.range(0, seconds * 50L)
        .map(n -> n * 20)
        .mapToObj(due -> call(due, latency.applyAsLong(due)))
        .toList();
  }

  private static Call call(long dueMillis, long latencyMillis) {
    return new Call(
        dueMillis * 1_000_000,
        latencyMillis == FAILS
            ? OptionalLong.empty()
            : OptionalLong.of((dueMillis + latencyMillis) * 1_000_000));
  }

  private static Optional<Duration> recovery(List<Call> calls) {
    return LivenessChecker.recovery(calls, 0, BOUND);
  }

  @Test
  void reportsTheEndOfAnOutage() {
    assertThat(recovery(history(30, due -> due < 15_000 ? FAILS : 5)))
        .contains(Duration.ofSeconds(15));
  }

  @Test
  void toleratesOneSlowCallInTen() {
    assertThat(recovery(history(30, due -> due % 200 == 100 ? 900 : 5))).contains(Duration.ZERO);
  }

  @Test
  void detectsALateRecovery() {
    assertThat(recovery(history(30, due -> due <= 15_000 ? FAILS : 5))).isEmpty();
  }

  @Test
  void detectsLatencyThatStaysHigh() {
    assertThat(recovery(history(30, due -> 500))).isEmpty();
  }

  @Test
  void detectsThatOneCallInFiveFails() {
    assertThat(recovery(history(30, due -> due % 100 == 0 ? FAILS : 5))).isEmpty();
  }

  @Test
  void detectsRepeatedOutages() {
    assertThat(recovery(history(30, due -> due % 4_000 < 1_000 ? FAILS : 5))).isEmpty();
  }

  @Test
  void rejectsALoadThatEndsWithinTheWindow() {
    assertThat(recovery(history(4, due -> 5))).isEmpty();
    assertThat(recovery(List.of())).isEmpty();
  }

  @Test
  void rejectsAClosedLoopThatHidesAStall() {
    List<Call> calls =
        history(30, due -> due % 5_000 == 200 ? 4_800 : 5).stream()
            .filter(call -> call.dueNanos() / 1_000_000 % 5_000 <= 200)
            .toList();

    assertThat(recovery(calls)).isEmpty();
  }

  @Test
  void failureShowsEachSecond() {
    Duration brief = Duration.ofMillis(10);
    List<Call> calls = history(2, due -> due < 1_000 ? FAILS : 500);

    assertThatThrownBy(() ->
            LivenessChecker.assertRecovers(
                "appends", since -> calls, 0, new Bound(brief, brief, brief)))
        .hasMessageContaining("0/0/50 0/50/50");
  }
}
