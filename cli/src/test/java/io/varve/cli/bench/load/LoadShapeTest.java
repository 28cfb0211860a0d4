package io.varve.cli.bench.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the load generator's pacing, warm-up and source distributions. */
class LoadShapeTest {
  @Test
  void delayedOperationIsTimedFromScheduledStart() throws InterruptedException {
    List<Long> begun = new CopyOnWriteArrayList<>();
    Slots.Work slow =
        slot -> {
          begun.add(slot.begunNanos());
          CompletableFuture.delayedExecutor(5, TimeUnit.MILLISECONDS).execute(slot::done);
        };
    new Slots(1, new Timing(Optional.of(Duration.ZERO), Duration.ofSeconds(2), 1_000), slot -> slow)
        .run(new Meter(), Optional.empty());

    assertThat(begun).hasSizeBetween(2, 1_000);
    assertThat(begun.get(begun.size() - 1) - begun.get(0))
        .isEqualTo((begun.size() - 1) * 1_000_000L);
  }

  @Test
  void warmUpEndsOnceNeitherRateNorLatencyImproves() {
    assertThat(warmUp(second -> 100, second -> 100)).isEqualTo(20);
    assertThat(warmUp(second -> Math.min(second, 40), second -> 100)).isBetween(50, 60);
    assertThat(warmUp(second -> 100, second -> Math.max(50 - second, 10))).isBetween(50, 60);
    assertThat(warmUp(second -> 0, second -> 0)).isEqualTo(180);
  }

  private static int warmUp(IntUnaryOperator rate, IntUnaryOperator latency) {
    List<Measurement> seconds = new ArrayList<>();
    while (!WarmUp.isOver(seconds)) {
      seconds.add(
          new Measurement(
              0,
              rate.applyAsInt(seconds.size()),
              latency.applyAsInt(seconds.size()),
              0,
              0,
              0,
              0,
              0));
    }
    return seconds.size();
  }

  @ParameterizedTest
  @CsvSource({
    "OWNED, 0, 0, 50, 50",
    "UNIFORM, 25, 25, 25, 25",
    "ZIPF, 48, 24, 16, 12",
    "HOT, 100, 0, 0, 0"
  })
  void spreadYieldsExpectedSourceDistribution(Spread spread, int a, int b, int c, int d) {
    double[] percent = new double[4];
    IntStream.generate(spread.over(4, 2).apply(1))
        .limit(100_000)
        .forEach(source -> percent[source] += 0.001);

    assertThat(percent).containsExactly(new double[] {a, b, c, d}, within(1.0));
  }
}
