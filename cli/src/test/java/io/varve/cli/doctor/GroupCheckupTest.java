package io.varve.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Group;
import io.varve.client.GroupSettings;
import io.varve.client.GroupStatus;
import io.varve.testing.Eventually;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class GroupCheckupTest {
  private static final List<Group> GROUPS =
      IntStream.range(0, 30)
          .mapToObj(i -> new Group("g" + i, "t-", true, new UUID(0, i), GroupSettings.defaults()))
          .toList();

  private static GroupStatus status(Group group, int parked, boolean stalled) {
    return new GroupStatus(
        group,
        0,
        false,
        Optional.empty(),
        OptionalLong.empty(),
        List.of(),
        parked,
        parked,
        List.of(),
        stalled ? List.of("t-a") : List.of(),
        0,
        List.of());
  }

  @Test
  void healthyGroupsMakeOneFinding() throws InterruptedException {
    assertThat(GroupCheckup.of(GROUPS, group -> status(group, 0, false), Eventually.TIMEOUT))
        .containsExactly(
            Finding.ok("groups", "", "30 groups visible to this token, no parked sources"));
  }

  @Test
  void stalledGroupsAreNamedFirstAndTheRestAreCounted() throws InterruptedException {
    assertThat(
            GroupCheckup.of(
                GROUPS, group -> status(group, 2, group.name().equals("g29")), Eventually.TIMEOUT))
        .extracting(finding -> finding.severity() + " " + finding.seen())
        .hasSize(21)
        .startsWith(
            "PROBLEM g29 of t-* has 2 parked sources and is stalled in 1 log",
            "WARNING g0 of t-* has 2 parked sources")
        .endsWith("WARNING 10 more groups with parked or deferred sources");
  }

  @Test
  void slowGroupsAreReportedAsUnchecked() throws InterruptedException {
    CompletableFuture<GroupStatus> never = new CompletableFuture<>();
    try {
      assertThat(GroupCheckup.of(GROUPS, group -> never.join(), Duration.ofMillis(10)))
          .extracting(Finding::seen)
          .containsExactly("30 of 30 groups not checked: --deadline has passed");
    } finally {
      never.cancel(false);
    }
  }

  @Test
  void deferredEventsAreAWarning() throws InterruptedException {
    GroupStatus deferring =
        new GroupStatus(
            GROUPS.get(0),
            1,
            false,
            Optional.empty(),
            OptionalLong.empty(),
            List.of(),
            0,
            0,
            List.of(),
            List.of(),
            1,
            List.of(new GroupStatus.Failing("t-a", "s", 1, 1, 0, "deferred: unknown")));
    assertThat(GroupCheckup.of(GROUPS.subList(0, 1), group -> deferring, Eventually.TIMEOUT))
        .extracting(Finding::seen)
        .containsExactly("g0 of t-* has deferred events");
  }
}
