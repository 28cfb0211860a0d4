package io.varve.node.cluster;

import io.varve.config.HostAndPort;
import io.varve.node.config.ClusterConfig;
import io.varve.testing.Elections;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import io.varve.testing.nodes.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * When adding a member fails, Ratis stops replicating to every member that joined as a listener
 * under the same leader. Those members must keep receiving entries.
 */
@Timeout(180)
@Tag("integration")
class CutOffMemberTest extends WithOwnCluster {

  /** Ratis aborts an addition when a peer is silent for three maximum election timeouts. */
  private static final Duration STAGING_TIMEOUT =
      TestCluster.QUICK.electionTimeoutMax().multipliedBy(3);

  /** Grows the cluster under one leader; a new leader would not know how the members joined. */
  @BeforeEach
  void growFromOneToThree() {
    cluster = TestCluster.raftOnly(directory, 1, TestCluster.QUICK).start().awaitReady();
    for (String id : List.of("n2", "n3")) {
      cluster.addJoining(id, "n1");
      cluster.start(id);
      cluster.awaitReady();
    }
  }

  private void awaitSilenceOf(String id, Duration silence) {
    Eventually.holds(
        id + " to be reported silent",
        () ->
            cluster.node("n2").describe().getMembersList().stream()
                .anyMatch(member ->
                    member.getId().equals(id)
                        && member.getLink().getSilentMillis() > silence.toMillis()));
  }

  @Elections
  @Test
  void voterThatWasDownDuringJoinCatchesUp() {
    cluster.stop("n3");
    awaitSilenceOf("n3", STAGING_TIMEOUT);
    cluster.addJoining("n4", "n1");
    cluster.start("n4");
    cluster.awaitReady();
    long head = cluster.append("s", 10).lastPosition();

    cluster.start("n3");

    cluster.awaitHead("n3", head);
  }

  @Elections
  @Test
  void unreachableNewMemberDoesNotStopReplication() {
    cluster.addJoining("n4", "n1");
    cluster.reconfigure(
        "n4",
        config ->
            new ClusterConfig(
                "n4",
                config.dataDirectory(),
                Optional.of(HostAndPort.parse(Ports.reserveAddress())),
                config.members(),
                config.joining(),
                config.founding(),
                config.tuning()));
    cluster.start("n4");
    awaitSilenceOf("n4", STAGING_TIMEOUT.multipliedBy(2));

    long head = cluster.append("s", 10).lastPosition();

    cluster.awaitHead("n2", head);
    cluster.awaitHead("n3", head);
  }
}
