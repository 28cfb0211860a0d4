package io.varve.statemachine.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.statemachine.core.ApplyBenchmark;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;

/** Runs this module's benchmarks at a tiny size. */
@Tag("system")
class StoreBenchmarksTest {
  @Test
  void restartBenchmarkRuns() {
    assertThat(RestartBench.secondsToOpen(100)).hasSize(5);
  }

  @Test
  void applyBenchmarkRuns() throws IOException {
    assertThat(ApplyBenchmark.sample())
        .matches("sources 100( [\\d.]+){3} # \\d+ bytes an event\\R");
  }

  @Test
  void appendIdBenchmarkRuns() throws IOException {
    assertThat(AppendIdBenchmark.sample()).hasSize(10).allMatch(line -> line.contains(", ratio "));
  }

  @Test
  void scopeCostBenchmarkRuns() throws RunnerException {
    // The widest scope must reach the limit of 100,000 steps.
    assertThat(
            ScopeCostBench.measure(
                new OptionsBuilder()
                    .param("stored", "110000")
                    .param("compacted", "true")
                    .forks(0)
                    .warmupIterations(0)
                    .measurementIterations(1)
                    .measurementTime(TimeValue.milliseconds(1))))
        .hasSize(ScopeCost.Asks.values().length);
  }
}
