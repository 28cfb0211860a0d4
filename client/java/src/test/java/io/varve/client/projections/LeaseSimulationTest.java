package io.varve.client.projections;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.projections.LeaseSimulation.Protocol;
import io.varve.client.projections.LeaseSimulation.Result;
import io.varve.testing.seeds.Seeds;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class LeaseSimulationTest {
  private static final Seeds SEEDS = Seeds.fixed(1, 40);

  @ParameterizedTest
  @EnumSource
  void eventsAreAppliedOnceAndInOrderUnderFaults(Protocol protocol) {
    simulate(protocol, SEEDS.quick());
  }

  @Tag("extended")
  @ParameterizedTest
  @EnumSource
  void eventsAreAppliedOnceAndInOrderWithRemainingSeeds(Protocol protocol) {
    simulate(protocol, SEEDS.remaining());
  }

  private static void simulate(Protocol protocol, Seeds seeds) {
    List<ProjectionMetrics> metrics = new ArrayList<>();
    seeds.forEach(seed -> {
      Result result = LeaseSimulation.run(protocol, SeededBug.NONE, seed);
      assertThat(result.violations()).as(() -> String.join("\n", result.history())).isEmpty();
      metrics.addAll(result.metrics());
    });
    if (!seeds.isReplay()) {
      assertThat(metrics)
          .as("the effects of the faults with %s", seeds)
          .anyMatch(runner -> runner.fenced() > 0)
          .anyMatch(runner -> runner.storeFailures() > 0)
          .anyMatch(runner -> runner.retried() > 0)
          .anyMatch(runner -> runner.parked() > 0);
    }
  }

  @Tag("integration")
  @ParameterizedTest
  @EnumSource
  void sameSeedGivesSameHistory(Protocol protocol) throws SQLException {
    Result first = LeaseSimulation.run(protocol, SeededBug.NONE, 0);
    assertThat(LeaseSimulation.run(protocol, SeededBug.NONE, 0)).isEqualTo(first);
  }

  @Tag("integration")
  @ParameterizedTest
  @CsvSource({
    "COMMIT_IS_NOT_FENCED, a stale holder committed",
    "CLAIM_IS_NOT_FENCED, a stale holder claimed",
    "LEASE_NEVER_EXPIRES, work was not taken over",
    "LEASE_IS_NOT_RENEWED, a healthy holder lost its lease",
    "RESUMES_TOO_EARLY, was applied 2 times",
    "RESUMES_TOO_LATE, was left out"
  })
  void seededBugIsDetectedWithBothProtocols(SeededBug bug, String violation) throws SQLException {
    for (Protocol protocol : Protocol.values()) {
      boolean detected = false;
      for (long seed = 1; seed <= 40 && !detected; seed++) {
        detected =
            LeaseSimulation.run(protocol, bug, seed).violations().stream()
                .anyMatch(found -> found.contains(violation));
      }
      assertThat(detected).as("%s is detected with %s", bug, protocol).isTrue();
    }
  }
}
