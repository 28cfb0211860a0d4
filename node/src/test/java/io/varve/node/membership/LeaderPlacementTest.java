package io.varve.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.peer.v1.LeaderLoss;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.peer.v1.Speed;
import io.varve.proto.v1.MemberRole;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LeaderPlacementTest {
  private final ProbeResponse.Builder near = voter("near", 1);

  /** Has the higher id, and has applied slightly more because its probe arrives later. */
  private final ProbeResponse.Builder remote = voter("remote", 80).setAppliedIndex(102);

  private static ProbeResponse.Builder voter(String id, long roundTripMillis) {
    return ProbeResponse.newBuilder()
        .setNodeId(id)
        .setRole(MemberRole.MEMBER_ROLE_FOLLOWER)
        .setLeaderId("leader")
        .setAppliedIndex(100)
        .setSpeed(speed(roundTripMillis))
        .setLeaderLoss(
            LeaderLoss.newBuilder().setLastIndex(102).setRoundTripMillis(roundTripMillis));
  }

  private static Speed speed(long roundTripMillis) {
    return Speed.newBuilder()
        .setRoundTripMillis(roundTripMillis)
        .setDelayMillis(roundTripMillis + 5)
        .build();
  }

  private List<ProbeResponse> both() {
    return List.of(near.build(), remote.build());
  }

  private void assertChosen(String id) {
    assertThat(LeaderPlacement.candidate(both())).isEqualTo(id);
    assertThat(LeaderPlacement.successor(both().stream())).contains(id);
  }

  @Test
  void nearVoterIsPreferred() {
    assertChosen("near");
  }

  @Test
  void nearVoterThatIsBehindIsNotPreferred() {
    near.setAppliedIndex(50).getLeaderLossBuilder().setLastIndex(101);

    assertChosen("remote");
  }

  @Test
  void nearVoterThatIsSlowIsNotPreferred() {
    near.getLeaderLossBuilder().setSlow(true);
    near.getSpeedBuilder().setDelayMillis(500);

    assertChosen("remote");
  }

  @Test
  void voterThatHasNotMeasuredItsDistanceIsNotPreferred() {
    near.clearSpeed();

    assertThat(LeaderPlacement.successor(both().stream())).contains("remote");
  }

  @Test
  void nearVoterThatIsCutOffOrFullIsNoSuccessor() {
    for (var unfit : List.of(near.clone().clearLeaderId(), near.clone().setDiskFull(true))) {
      assertThat(LeaderPlacement.successor(Stream.of(unfit.build(), remote.build())))
          .contains("remote");
    }
  }

  @Test
  void adviceNeedsAMuchNearerVoterAndAllVotersUp() {
    assertThat(LeaderPlacement.advice(speed(80), both(), 3)).get().asString().endsWith(" near");
    assertThat(LeaderPlacement.advice(speed(10), both(), 3)).isEmpty();
    assertThat(LeaderPlacement.advice(speed(80), List.of(near.build()), 3)).isEmpty();
  }
}
