package io.varve.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.peer.v1.Speed;
import io.varve.proto.v1.MemberRole;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What a leader concludes from probes while some followers run a release that reports no speed. */
class MixedVersionSpeedsTest {
  private static final ProbeResponse OLD =
      ProbeResponse.newBuilder().setRole(MemberRole.MEMBER_ROLE_FOLLOWER).build();
  private static final Map<String, ProbeResponse> MIXED =
      Map.of(
          "old",
          OLD,
          "new",
          OLD.toBuilder()
              .setSpeed(Speed.newBuilder().setDelayMillis(7).setLeaderProbeMillis(5_000))
              .build());

  @Test
  void bestRoundTripIgnoresFollowersThatReportNone() {
    Duration own = Duration.ofMillis(70);
    ProbeResponse near = OLD.toBuilder().setSpeed(Speed.newBuilder().setRoundTripMillis(2)).build();

    assertThat(LeaderWatchdog.bestRoundTrip(own, MIXED)).isEqualTo(own);
    assertThat(LeaderWatchdog.bestRoundTrip(own, Map.of("old", OLD, "near", near))).hasMillis(2);
  }

  @Test
  void olderFollowerDoesNotHideAnUnreachableLeader() {
    assertThat(LeaderWatchdog.timeToReachLeader(MIXED)).hasSeconds(5);
  }

  @Test
  void olderFollowerCountsLikeANewerOne() {
    assertThat(LeaderWatchdog.reportedDelays(MIXED).get("old")).hasMillis(7);
    assertThat(LeaderWatchdog.reportedDelays(Map.of("old", OLD))).isEmpty();
  }
}
