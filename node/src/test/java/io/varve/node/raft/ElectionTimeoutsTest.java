package io.varve.node.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ElectionTimeoutsTest {
  private record Configured(
      TimeDuration minRpcTimeout,
      TimeDuration maxRpcTimeout,
      TimeDuration rpcSleepTime,
      TimeDuration rpcSlownessTimeout)
      implements DivisionProperties {}

  private long term = 7;
  private boolean leads;
  private @Nullable RaftPeerId leader;
  private Duration now = Duration.ZERO;

  private final ElectionTimeouts timeouts =
      new ElectionTimeouts(
          new Configured(
              TimeDuration.ONE_SECOND,
              TimeDuration.valueOf(1_500, TimeUnit.MILLISECONDS),
              TimeDuration.ZERO,
              TimeDuration.ZERO),
          (DivisionInfo)
              Proxy.newProxyInstance(
                  getClass().getClassLoader(),
                  new Class<?>[] {DivisionInfo.class},
                  (proxy, method, arguments) ->
                      switch (method.getName()) {
                        case "getCurrentTerm" -> term;
                        case "getLeaderId" -> leader;
                        case "isLeader" -> leads;
                        default -> throw new UnsupportedOperationException(method.getName());
                      }),
          () -> now.toNanos());

  private List<Integer> range() {
    return List.of(timeouts.minRpcTimeoutMs(), timeouts.maxRpcTimeoutMs());
  }

  @BeforeEach
  void startsAsConfigured() {
    assertThat(range()).containsExactly(1_000, 1_500);
  }

  @Test
  void doubleWithEachFailedTermUntilALeaderIsKnown() {
    term++;
    assertThat(range()).as("the first election").containsExactly(1_000, 1_500);
    term++;
    assertThat(range()).containsExactly(2_000, 3_000);
    term += 1_000;
    assertThat(range()).containsExactly(20_000, 30_000);
    assertThat(timeouts.minRpcTimeout()).isEqualTo(TimeDuration.ONE_SECOND);

    leader = RaftPeerId.valueOf("b");
    assertThat(range()).containsExactly(1_000, 1_500);
  }

  @Test
  void electionAfterOwnLeadershipIsAsQuickAsConfigured() {
    term += 5;
    leads = true;
    leader = RaftPeerId.valueOf("a");
    assertThat(range()).containsExactly(1_000, 1_500);

    leads = false;
    leader = null;
    term++;
    assertThat(range()).containsExactly(1_000, 1_500);
  }

  @Test
  void slowMemberWaitsForTheOthersUnlessItLeads() {
    timeouts.setSlow(true);
    assertThat(range()).containsExactly(5_500, 6_000);

    leads = true;
    assertThat(range()).as("heartbeats keep their interval").containsExactly(1_000, 1_500);
  }

  @Test
  void leaderThatResignedSkipsOneElection() {
    timeouts.deferNextElection();
    assertThat(range()).containsExactly(5_500, 6_000);

    now = now.plusMillis(4_500);
    assertThat(range()).containsExactly(1_000, 1_500);
  }

  @Test
  void maximumIsNeverBelowTheMinimumJustRead() {
    timeouts.setSlow(true);
    int min = timeouts.minRpcTimeoutMs();
    timeouts.setSlow(false);

    assertThat(timeouts.maxRpcTimeoutMs()).isEqualTo(min);
  }
}
