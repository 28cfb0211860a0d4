package io.varve.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.node.config.ClusterConfig;
import io.varve.node.config.JoinConfig;
import io.varve.node.config.MemberConfig;
import io.varve.node.membership.Membership;
import io.varve.proto.peer.v1.Belonging;
import io.varve.proto.v1.Member;
import io.varve.proto.v1.MemberRole;
import io.varve.testing.Eventually;
import io.varve.testing.StartsFirst;
import io.varve.testing.nodes.TestCluster;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests membership changes in a running cluster. */
@Timeout(240)
@StartsFirst
@Tag("integration")
class MembershipTest extends WithOwnCluster {

  private Membership leading() {
    return cluster.node(cluster.awaitLeader()).membership();
  }

  private Set<String> membersSeenBy(String id) {
    return cluster.node(id).describe().getMembersList().stream()
        .map(Member::getId)
        .collect(Collectors.toSet());
  }

  private MemberRole role(String id) {
    return cluster.node(id).ownRole();
  }

  private void remove(String id) {
    Eventually.holds(
        id + " to be removed",
        () -> {
          try {
            leading().remove(id, List.of(), false);
            return true;
          } catch (io.grpc.StatusRuntimeException e) {
            // The member was the leader, or an election is in progress.
            assertThat(e.getStatus().getCode()).isEqualTo(io.grpc.Status.Code.UNAVAILABLE);
            return false;
          }
        });
  }

  @Test
  void nodeJoinsViaOneContactAndStaysRemovedUntilAddedBack() {
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.STEADY).start().awaitReady();
    cluster.append("s", 10);
    cluster.addJoining("n4", "n2");

    cluster.start("n4");
    cluster.awaitReady();

    assertThat(role("n4")).isIn(MemberRole.MEMBER_ROLE_FOLLOWER, MemberRole.MEMBER_ROLE_LEADER);
    for (String id : cluster.ids()) {
      Eventually.holds(
          id + " to know all four", () -> membersSeenBy(id).equals(Set.copyOf(cluster.ids())));
    }
    assertThat(cluster.append("s", 10).lastPosition()).isGreaterThan(1);

    // It restarts even if its contact node is down.
    cluster.stop("n4");
    cluster.stop("n2");
    cluster.start("n4");
    cluster.awaitReady();
    cluster.start("n2");
    cluster.awaitReady();

    remove("n4");
    Eventually.holds("n4 to take no part", () -> cluster.node("n4").standing().isEmpty());
    Eventually.holds(
        "n4 to say why",
        () ->
            cluster
                .node("n4")
                .notReady()
                .filter(why -> why.contains("n4 was removed from this cluster"))
                .isPresent());
    assertThat(membersSeenBy("n1")).containsExactlyInAnyOrder("n1", "n2", "n3");

    // Its id is rejected even with an empty disk.
    cluster.stop("n4");
    cluster.wipe("n4");
    cluster.start("n4");
    Eventually.holds(
        "n4 to be refused",
        () ->
            cluster
                .node("n4")
                .notReady()
                .filter(why -> why.contains("n4 was removed from this cluster"))
                .isPresent());

    leading()
        .add(cluster.config("n4").self(), Belonging.BELONGING_VOTER, List.of("n1", "n2", "n3"));
    cluster.awaitReady();
    long head = cluster.append("s", 10).lastPosition();
    cluster.awaitHead("n4", head);
  }

  /** A config shared by all pods lists both the initial members and the join addresses. */
  @Test
  void bootstrapSucceedsWithJoinAddressesConfigured() {
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.STEADY);
    List<String> contacts =
        cluster.config("n1").members().stream().map(MemberConfig::clientAddress).toList();
    for (String id : cluster.ids()) {
      cluster.reconfigure(
          id,
          config ->
              new ClusterConfig(
                  id,
                  config.dataDirectory(),
                  config.peerListen(),
                  config.members(),
                  Optional.of(new JoinConfig(config.self(), contacts)),
                  config.founding(),
                  config.tuning()));
    }

    cluster.start().awaitReady();

    assertThat(cluster.append("s", 10).lastPosition()).isPositive();
  }

  @Test
  void removedNodeCatchesUpWhenAddedBack() {
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.STEADY).start().awaitReady();
    String gone = cluster.othersThan(cluster.awaitLeader()).get(0);
    remove(gone);
    Eventually.holds(gone + " to take no part", () -> cluster.node(gone).standing().isEmpty());
    cluster.append("while it was gone", 10);

    leading().add(cluster.config(gone).self(), Belonging.BELONGING_VOTER, List.of());
    cluster.awaitReady();

    cluster.awaitHead(gone, cluster.append("s", 10).lastPosition());
  }

  @Test
  void listenerReplicatesAndBecomesVoterWhenPromoted() {
    cluster = TestCluster.raftOnly(directory, 1, TestCluster.STEADY).start().awaitReady();
    cluster.append("s", 10);
    cluster.addJoining("n2", "n1");
    leading().add(cluster.config("n2").self(), Belonging.BELONGING_LISTENER, List.of());

    cluster.start("n2");
    cluster.awaitReady();
    assertThat(role("n2")).isEqualTo(MemberRole.MEMBER_ROLE_LISTENER);
    cluster.awaitHead("n2", cluster.append("s", 10).lastPosition());

    leading().promote("n2", List.of("n1", "n2"));
    Eventually.holds("n2 to vote", () -> role("n2") == MemberRole.MEMBER_ROLE_FOLLOWER);
  }

  @Test
  void removalThatWouldLoseQuorumIsRejected() {
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.STEADY).start().awaitReady();
    String leader = cluster.awaitLeader();
    List<String> others = cluster.othersThan(leader);
    cluster.stop(others.get(0));

    assertThatThrownBy(() -> leading().remove(others.get(1), List.of(), false))
        .hasMessageContaining("only 1 of 2 voters would answer");
    assertThatThrownBy(() -> leading().remove(others.get(0), List.of("n1"), false))
        .hasMessageContaining("the members are [n1, n2, n3], not [n1]");
    assertThatThrownBy(() -> leading().remove("n9", List.of(), false))
        .hasMessageContaining("there is no member n9; the members are [n1, n2, n3]");

    leading().remove(others.get(0), List.of("n1", "n2", "n3"), false);
    leading().remove(others.get(0), List.of("n1", "n2", "n3"), false);
    assertThat(membersSeenBy(leader)).doesNotContain(others.get(0));
    assertThat(cluster.append("s", 10).lastPosition()).isPositive();
  }

  /** The quorum is three of four and one is down, so the change needs the removed member's vote. */
  @Test
  void oneOfFourVotersCanBeRemovedWhileAnotherIsDown() {
    cluster = TestCluster.raftOnly(directory, 4, TestCluster.STEADY).start().awaitReady();
    String leader = cluster.awaitLeader();
    List<String> others = cluster.othersThan(leader);
    cluster.stop(others.get(0));

    remove(others.get(1));

    Eventually.holds(
        others.get(1) + " to take no part", () -> cluster.node(others.get(1)).standing().isEmpty());
    assertThat(cluster.append("s", 10).lastPosition()).isPositive();
  }

  /** After a forced removal, appends resume once another voter is back. */
  @Test
  void forcedRemovalSkipsQuorumCheck() {
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.STEADY).start().awaitReady();
    String leader = cluster.awaitLeader();
    List<String> others = cluster.othersThan(leader);
    cluster.stop(others.get(0));

    leading().remove(others.get(1), List.of(), true);
    assertThat(membersSeenBy(leader)).doesNotContain(others.get(1));
    cluster.start(others.get(0));

    Eventually.holds(
        others.get(1) + " to take no part", () -> cluster.node(others.get(1)).standing().isEmpty());
    assertThat(cluster.append("s", 10).lastPosition()).isPositive();
  }

  @Test
  void leadershipTransfersOnlyToRunningVoter() {
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.STEADY).start().awaitReady();
    String leader = cluster.awaitLeader();
    String next = cluster.othersThan(leader).get(1);

    assertThat(leading().transfer(next, "")).isEqualTo(next);
    assertThat(cluster.awaitLeader()).isEqualTo(next);
    assertThatThrownBy(() -> leading().transfer("n9", ""))
        .hasMessageContaining("n9 is not a voter");

    cluster.stop(leader);
    assertThatThrownBy(() -> leading().transfer(leader, ""))
        .as("clients must not retry, since each attempt pauses appends")
        .hasMessageStartingWith("FAILED_PRECONDITION: " + leader + " has not taken over");
  }
}
