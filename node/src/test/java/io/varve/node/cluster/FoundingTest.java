package io.varve.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.node.config.ClusterConfig;
import io.varve.node.config.FoundingSettings;
import io.varve.node.config.MemberConfig;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.disk.NodeIdentity.Stage;
import io.varve.node.raft.RaftStorageFiles;
import io.varve.proto.replicated.v1.Founding;
import io.varve.proto.v1.Member;
import io.varve.proto.v1.MemberRole;
import io.varve.testing.Elections;
import io.varve.testing.Eventually;
import io.varve.testing.StartsFirst;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A cluster bootstraps exactly once, despite crashes and late members. */
@Timeout(180)
@StartsFirst
@Elections
@Tag("integration")
class FoundingTest extends WithOwnCluster {

  private static final UUID CLUSTER = new UUID(0x1234, 0x5678);
  private static final ByteString LOG = NodeIdentity.bytes(new UUID(0x9abc, 0xdef0));

  @Test
  void bootstrapWaitsForEveryConfiguredMember() {
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.QUICK);
    cluster.start("n1");
    cluster.start("n2");
    Eventually.holds(
        "n1 to see n2 waiting", () -> roleSeenBy("n1", "n2") == MemberRole.MEMBER_ROLE_WAITING);
    assertThat(cluster.node("n1").describe().getClusterId()).isEmpty();
    assertThat(cluster.config("n1").identityFile()).doesNotExist();
    String n3 = "n3 at " + cluster.config("n3").self().clientAddress();
    assertThat(cluster.node("n1").notReady().orElseThrow())
        .isEqualTo(
            "it has not joined a cluster yet: n1 founds one as soon as every member answers; "
                + n3
                + " does not answer");

    cluster.start("n3");
    cluster.awaitReady();

    assertThat(cluster.append("s", 1).firstPosition()).isEqualTo(1);
  }

  @Test
  void bootstrapWaitsForMatchingMemberLists() {
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.QUICK);
    ClusterConfig right = cluster.config("n2");
    cluster.reconfigure("n2", config -> withMembers(config, "n1", "n2", "n4"));
    cluster.start();
    Eventually.holds(
        "n1 to name the difference",
        () ->
            cluster
                .node("n1")
                .notReady()
                .filter(why -> why.contains("n4 is a member on n2 and not here"))
                .isPresent());
    assertThat(cluster.config("n1").identityFile()).doesNotExist();

    cluster.stop("n2");
    cluster.reconfigure("n2", wrong -> right);
    cluster.start("n2");
    cluster.awaitReady();

    Eventually.holds(
        "n1 to see that all agree", () -> cluster.node("n1").configuredDifferently().isEmpty());
    assertThat(cluster.append("s", 1).firstPosition()).isEqualTo(1);
  }

  /** Copies the config with these members, generating addresses for unknown ids. */
  private static ClusterConfig withMembers(ClusterConfig config, String... ids) {
    List<MemberConfig> members =
        Stream.of(ids)
            .map(id -> config.member(id).orElseGet(() -> TestCluster.newMember(id)))
            .toList();
    return new ClusterConfig(
        config.nodeId(), config.dataDirectory(), members, config.founding(), config.tuning());
  }

  @Test
  void bootstrapResumesAfterCrashBeforeNotifyingPeers() {
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.QUICK);
    identity("n1", Stage.FOUNDING);

    cluster.start().awaitReady();

    assertBootstrappedWithOriginalIds();
  }

  @Test
  void bootstrapResumesAfterCrashWithOnePeerNotified() {
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.QUICK);
    identity("n1", Stage.FOUNDING);
    identity("n3", Stage.FOUNDING);

    cluster.start().awaitReady();

    assertBootstrappedWithOriginalIds();
  }

  @Test
  void notifiedPeersFinishBootstrapWithoutFounder() {
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.QUICK);
    cluster.ids().forEach(id -> identity(id, Stage.FOUNDING));
    cluster.start("n2");
    cluster.start("n3");
    cluster.awaitReady();
    cluster.append("s", 1);

    cluster.start("n1");
    cluster.awaitReady();
    cluster.awaitHead("n1", 1);

    assertBootstrappedWithOriginalIds();
  }

  @Test
  void bootstrapResumesAfterCrashBetweenFormattingAndVoting() {
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.QUICK);
    cluster.ids().forEach(id -> identity(id, Stage.FOUNDING));
    new RaftStorageFiles(cluster.config("n2").raftDirectory(), CLUSTER).format();

    cluster.start().awaitReady();

    assertBootstrappedWithOriginalIds();
  }

  @Test
  void bootstrapSurvivesFounderDiskLossAfterNotifyingPeers() {
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.QUICK);
    identity("n2", Stage.FOUNDING);
    identity("n3", Stage.FOUNDING);

    cluster.start().awaitReady();

    assertBootstrappedWithOriginalIds();
    Eventually.holds("n1 to vote", () -> stage("n1") == Stage.VOTER);
  }

  @Test
  void singleNodeBootstrapsAndSurvivesRestart() {
    cluster = TestCluster.raftOnly(directory, 1, TestCluster.QUICK).start().awaitReady();

    assertThat(cluster.append("s", 1).firstPosition()).isEqualTo(1);
    cluster.stop("n1");
    cluster.start().awaitReady();
    assertThat(cluster.append("s", 1).firstPosition()).isEqualTo(2);
  }

  @Test
  void bootstrapSettingsApplyOnEveryNode() {
    cluster =
        TestCluster.raftOnly(
            directory, 3, TestCluster.QUICK, new FoundingSettings("default", 17, 1_000));
    cluster.start().awaitReady();
    for (String id : cluster.ids()) {
      Eventually.holds(
          id + " to know the window", () -> cluster.node(id).reader().dedupWindow() == 17);
    }
  }

  private void identity(String id, Stage stage) {
    try {
      Files.createDirectories(cluster.config(id).dataDirectory());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Founding founding =
        Founding.newBuilder()
            .setLogIdentity(LOG)
            .setLog("default")
            .setDedupWindow(1_000)
            .setScopeStepLimit(1_000)
            .build();
    new NodeIdentity(id, CLUSTER, stage, List.of("n1", "n2", "n3"), Optional.of(founding))
        .store(cluster.config(id).identityFile());
  }

  private Stage stage(String id) {
    return NodeIdentity.load(cluster.config(id).identityFile()).orElseThrow().stage();
  }

  private void assertBootstrappedWithOriginalIds() {
    long before = cluster.maxHead();
    assertThat(cluster.append("s", 1).firstPosition()).isEqualTo(before + 1);
    for (String id : cluster.ids()) {
      cluster.awaitHead(id, before + 1);
      assertThat(cluster.node(id).describe().getClusterId()).isEqualTo(NodeIdentity.bytes(CLUSTER));
      assertThat(cluster.node(id).reader().logIdentity()).isEqualTo(LOG);
    }
  }

  private MemberRole roleSeenBy(String observer, String id) {
    return cluster.node(observer).describe().getMembersList().stream()
        .filter(member -> member.getId().equals(id))
        .map(Member::getRole)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void restartedMemberReportsMissingLeaderInsteadOfBootstrap() {
    cluster = TestCluster.raftOnly(directory, 3, TestCluster.STEADY).start().awaitReady();
    cluster.stop();

    ClusterNode alone = cluster.start("n1");

    Eventually.holds(
        "it to miss a leader",
        () -> {
          String why = alone.notReady().orElseThrow();
          assertThat(why).doesNotContain("found");
          return why.contains("leader");
        });
  }
}
