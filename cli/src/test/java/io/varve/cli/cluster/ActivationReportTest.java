package io.varve.cli.cluster;

import static io.varve.proto.features.Capability.NEWEST_LEVEL;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Grpc;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.stub.StreamObserver;
import io.varve.cli.Cli;
import io.varve.proto.v1.ActivateRequest;
import io.varve.proto.v1.ActivateResponse;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.DescribeRequest;
import io.varve.proto.v1.DescribeResponse;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Activates mock clusters whose members support other format levels than this release. */
class ActivationReportTest {

  @Test
  void failsUnderLeaderOfOlderRelease() throws Exception {
    Cli.Result result = activate(NEWEST_LEVEL - 1, NEWEST_LEVEL);

    assertThat(result.exit()).isOne();
    JsonNode error = result.onlyJson();
    assertThat(error.get("code").asString()).isEqualTo("FAILED_PRECONDITION");
    assertThat(error.get("message").asString())
        .contains("level " + NEWEST_LEVEL + " is not", "Upgrade leader, and run");
  }

  @Test
  void failsIfNoMemberIsUpgraded() throws Exception {
    assertThat(activate(NEWEST_LEVEL - 1, NEWEST_LEVEL - 1).onlyJson().get("message").asString())
        .contains("Upgrade leader, follower, and run");
  }

  @Test
  void failsIfOnlyFollowerIsNewerThanCommand() throws Exception {
    assertThat(activate(NEWEST_LEVEL, NEWEST_LEVEL + 1).onlyJson().get("message").asString())
        .contains("level " + (NEWEST_LEVEL + 1) + " is not", "Upgrade leader, and run");
  }

  @Test
  void activatesClusterThatIsNewerThanCommand() throws Exception {
    assertThat(activate(NEWEST_LEVEL + 1, NEWEST_LEVEL + 1).done().get("formatLevel").asInt())
        .isEqualTo(NEWEST_LEVEL + 1);
  }

  private static Cli.Result activate(int leaderLevel, int followerLevel) throws Exception {
    Server node =
        Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create())
            .addService(new MockCluster(leaderLevel, followerLevel))
            .build()
            .start();
    try {
      return new Cli()
          .with("VARVE_TARGET", "127.0.0.1:" + node.getPort())
          .run("cluster", "activate", "--json", "--deadline=60");
    } finally {
      node.shutdownNow().awaitTermination();
    }
  }

  private static final class MockCluster extends ClusterServiceGrpc.ClusterServiceImplBase {
    private final int leaderLevel;
    private final int followerLevel;

    MockCluster(int leaderLevel, int followerLevel) {
      this.leaderLevel = leaderLevel;
      this.followerLevel = followerLevel;
    }

    @Override
    public void describe(DescribeRequest request, StreamObserver<DescribeResponse> observer) {
      DescribeResponse.Builder cluster =
          DescribeResponse.newBuilder().setFormatLevel(NEWEST_LEVEL - 1);
      cluster.addMembersBuilder().setId("leader").setReachable(true).setFormatLevel(leaderLevel);
      cluster
          .addMembersBuilder()
          .setId("follower")
          .setReachable(true)
          .setFormatLevel(followerLevel);
      observer.onNext(cluster.build());
      observer.onCompleted();
    }

    @Override
    public void activate(ActivateRequest request, StreamObserver<ActivateResponse> observer) {
      observer.onNext(ActivateResponse.newBuilder().setFormatLevel(leaderLevel).build());
      observer.onCompleted();
    }
  }
}
