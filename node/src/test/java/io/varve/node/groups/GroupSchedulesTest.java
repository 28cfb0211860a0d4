package io.varve.node.groups;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Groups keep their promises under any order of failures, and the checker notices if they do not.
 */
class GroupSchedulesTest {
  private static final int RUNS = Integer.getInteger("varve.simulation.runs", 100);

  @TempDir Path directory;

  @Test
  void nothingIsSkippedOvertakenRepeatedOrReactedToTwice() {
    Long only = Long.getLong("varve.simulation.seed");
    long redeliveries = 0;
    try (SimulatedLeader.World world = new SimulatedLeader.World(directory)) {
      for (long seed : only == null ? LongStream.range(0, RUNS).toArray() : new long[] {only}) {
        GroupSchedule schedule = new GroupSchedule(world, seed, GroupSchedule.Bug.NONE);
        assertThat(schedule.run()).as("-Dvarve.simulation.seed=%d", seed).isEmpty();
        redeliveries += schedule.checker.redeliveries();
      }
    }
    assertThat(redeliveries)
        .as("the failures have mattered")
        .isGreaterThan(only == null ? RUNS * 5L : -1);
  }

  @ParameterizedTest
  @CsvSource({
    "FORGETS_A_SOURCE, skipped",
    "PASSES_AN_EVENT, overtook",
    "LOSES_PROGRESS, came back",
    "NO_FENCE, came back",
    "NO_MARK, twice"
  })
  void aSeededBugIsFound(GroupSchedule.Bug bug, String kind) {
    try (SimulatedLeader.World world = new SimulatedLeader.World(directory)) {
      assertThat(
              LongStream.range(0, 200)
                  .anyMatch(
                      seed ->
                          new GroupSchedule(world, seed, bug)
                              .run().stream().anyMatch(finding -> finding.startsWith(kind))))
          .isTrue();
    }
  }
}
