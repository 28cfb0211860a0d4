package io.varve.testing.seeds;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SeedsTest {
  @ParameterizedTest
  @CsvSource({
    "'', 3, 50",
    "-Dvarve.simulation.runs=1, 1, 1",
    "-Dvarve.simulation.runs=100, 5, 100"
  })
  void tiersTogetherRunEachSeedOnce(String flags, int quick, int total) throws IOException {
    assertThat(run(seeds(flags).quick())).isEqualTo(LongStream.range(0, quick).boxed().toList());
    assertThat(run(seeds(flags).remaining()))
        .isEqualTo(LongStream.range(quick, total).boxed().toList());
  }

  @Test
  void givenSeedIsReplayedInEitherTier() throws IOException {
    Seeds seeds = seeds("-Dvarve.simulation.seed=77");

    assertThat(run(seeds.quick())).containsExactly(77L);
    assertThat(run(seeds.remaining())).containsExactly(77L);
  }

  @Test
  void printedPropertiesReplayTheSameRange() throws IOException {
    Seeds original = seeds("").remaining();

    assertThat(run(seeds(original.toString()).remaining())).isEqualTo(run(original));
  }

  @Test
  void failedAssertionOrExceptionNamesItsSeed() throws IOException {
    Seeds seeds = seeds("");

    assertThatThrownBy(() -> seeds.forEach(seed -> assertThat(seed).as("head").isLessThan(7)))
        .hasMessageStartingWith("-Dvarve.simulation.seed=7 fails")
        .hasMessageContaining("head");
    assertThatThrownBy(() ->
            seeds.forEach(seed -> {
              throw new IOException();
            }))
        .hasMessageStartingWith("-Dvarve.simulation.seed=0 fails")
        .hasCauseInstanceOf(IOException.class);
  }

  @Test
  void threadNamesTheSeedOnlyWhileItRuns() throws IOException {
    Thread thread = Thread.currentThread();

    seeds("").forEach(seed -> assertThat(thread.getName()).endsWith("seed=" + seed));

    assertThat(thread.getName()).doesNotContain("seed=");
  }

  @Test
  void malformedSeedAndZeroRunsAreRejected() {
    assertThatThrownBy(() -> seeds("-Dvarve.simulation.seed=7x")).hasMessageContaining("7x");
    assertThatThrownBy(() -> seeds("-Dvarve.simulation.runs=0")).hasMessageContaining("at least 1");
  }

  private static Seeds seeds(String flags) throws IOException {
    Properties overrides = new Properties();
    overrides.load(new StringReader(flags.replace("-D", "").replace(' ', '\n')));
    return Seeds.of(0, 50, overrides);
  }

  private static List<Long> run(Seeds seeds) {
    List<Long> ran = new ArrayList<>();
    seeds.forEach(ran::add);
    return ran;
  }
}
