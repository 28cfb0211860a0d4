package io.varve.statemachine.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.statemachine.bench.ScopeCost.Asks;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.ChainedOptionsBuilder;
import org.openjdk.jmh.runner.options.OptionsBuilder;

/** Runs {@link ScopeCost} and checks its thresholds. Uses ratios, since machines differ. */
class ScopeCostBench {

  @Test
  void scopeCostStaysWithinThresholds() throws RunnerException {
    // Not the flags of the tests' JVM, which has a larger heap and one compiler.
    Map<String, Double> micros =
        measure(new OptionsBuilder().jvmArgs("-Xmx1g").param("stored", "1000000"));
    // A seek visits every sorted run, and their number depends on the compaction cycle, not on
    // size.
    Map<String, Double> compacted =
        measure(
            new OptionsBuilder()
                .jvmArgs("-Xmx1g")
                .param("compacted", "true")
                .param("asks", Asks.NEAR_THE_HEAD.name(), Asks.RARE_SINCE_100_000.name()));
    double version = micros.get(Asks.EXPECTED_VERSION + "1000000");
    double near = micros.get(Asks.NEAR_THE_HEAD + "1000000");
    double rare = micros.get(Asks.RARE_SINCE_100_000 + "1000000");
    double busy = micros.get(Asks.TWO_BUSY_LABELS + "1000000");
    double nearGrowth = growth(compacted, Asks.NEAR_THE_HEAD);
    double rareGrowth = growth(compacted, Asks.RARE_SINCE_100_000);
    System.out.printf(
        "expected version %.1f us; three labels near the head %.1f us (%.2f times);%n"
            + "rare label since 100,000 %.1f us; two busy labels up to the limit %.1f ms;%n"
            + "1,000,000 stored against 200,000: near the head %.2f times, rare %.2f times%n",
        version, near, near / version, rare, busy / 1e3, nearGrowth, rareGrowth);

    assertThat(near / version).as("near the head, against an expected version").isLessThan(1.5);
    assertThat(rare).as("rare label since 100,000, in microseconds").isLessThan(5_000);
    // The log is five times as long; only the depth of the store's trees may grow.
    assertThat(nearGrowth).as("growth with the log: near the head").isLessThan(1.5);
    assertThat(rareGrowth).as("growth with the log: rare label").isLessThan(1.5);
    assertThat(busy).as("two busy labels, in microseconds").isLessThan(500_000);
  }

  private static double growth(Map<String, Double> micros, Asks asks) {
    return micros.get(asks + "1000000") / micros.get(asks + "200000");
  }

  /** Returns microseconds by the concatenated parameters. */
  static Map<String, Double> measure(ChainedOptionsBuilder options) throws RunnerException {
    Map<String, Double> micros = new HashMap<>();
    for (RunResult run :
        new Runner(options.include(ScopeCost.class.getName()).shouldFailOnError(true).build())
            .run()) {
      String key = run.getParams().getParam("asks") + run.getParams().getParam("stored");
      micros.put(key, run.getPrimaryResult().getScore());
    }
    return micros;
  }
}
