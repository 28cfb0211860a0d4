package io.varve.node;

import static io.varve.node.Requests.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.config.MemberConfig;
import io.varve.proto.v1.AddMemberRequest;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.ClusterServiceGrpc.ClusterServiceBlockingStub;
import io.varve.proto.v1.DescribeRequest;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.Member;
import io.varve.proto.v1.PromoteMemberRequest;
import io.varve.proto.v1.RemoveMemberRequest;
import io.varve.proto.v1.TransferLeadershipRequest;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the membership RPCs on leaders and followers. */
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class MembershipApiTest {

  private static final MemberConfig UNSTARTED_MEMBER = TestCluster.newMember("n4");

  private NodeCluster cluster;

  @BeforeAll
  void start(@TempDir Path directory) {
    cluster = new NodeCluster(directory);
  }

  @AfterAll
  void stop() {
    cluster.close();
    assertThat(cluster.cluster().halts()).isEmpty();
  }

  private ClusterServiceBlockingStub stub(String node) {
    return ClusterServiceGrpc.newBlockingStub(cluster.channel(node))
        .withDeadlineAfter(30, TimeUnit.SECONDS);
  }

  /** Builds a request with unused local addresses. */
  private static AddMemberRequest.Builder add(String id) {
    return AddMemberRequest.newBuilder()
        .setId(id)
        .setPeerAddress(UNSTARTED_MEMBER.peerAddress())
        .setClientAddress(UNSTARTED_MEMBER.clientAddress());
  }

  private static RemoveMemberRequest.Builder remove(String id) {
    return RemoveMemberRequest.newBuilder().setId(id);
  }

  @Test
  @Order(1)
  void invalidRequestErrorNamesField() {
    String taken = cluster.address("node-2");
    assertInvalid("id", "an id must have 1 to 64 characters", add(""));
    assertInvalid("id", "is 'a b'", add("a b"));
    assertInvalid(
        "peer_address", "not HOST:PORT: '127.0.0.1'", add("n4").setPeerAddress("127.0.0.1"));
    assertInvalid("client_address", "the port must be", add("n4").setClientAddress("127.0.0.1:0"));
    assertInvalid(
        "client_address",
        "is the same as peer_address",
        add("n4").setClientAddress(UNSTARTED_MEMBER.peerAddress()));
    assertInvalid(
        "client_address", "already an address of node-2", add("n4").setClientAddress(taken));
    assertInvalid("peer_address", "n4 was never a member", add("n4").setPeerAddress(""));
    assertInvalid(
        "expected_members[1]",
        "an id must have",
        add("n4").addExpectedMembers("node-1").addExpectedMembers(""));

    for (Error error :
        List.of(
            errorOf(() -> stub(cluster.follower()).removeMember(remove("").build())),
            errorOf(() ->
                stub(cluster.follower())
                    .promoteMember(PromoteMemberRequest.getDefaultInstance())))) {
      assertThat(error.getCode()).isEqualTo(ErrorCode.ERROR_CODE_INVALID_ARGUMENT);
      assertThat(error.getField()).isEqualTo("id");
    }
  }

  private void assertInvalid(String field, String why, AddMemberRequest.Builder request) {
    Error error = errorOf(() -> stub(cluster.follower()).addMember(request.build()));
    assertThat(error.getCode())
        .as(error.toString())
        .isEqualTo(ErrorCode.ERROR_CODE_INVALID_ARGUMENT);
    assertThat(error.getField()).isEqualTo(field);
    assertThat(error.getMessage()).startsWith(field).contains(why);
  }

  @Test
  @Order(2)
  void expectedMembersMismatchFailsPrecondition() {
    for (String node : List.of(cluster.leader(), cluster.follower())) {
      Error error =
          errorOf(
              () -> stub(node).removeMember(remove("node-1").addExpectedMembers("node-1").build()));

      assertThat(error.getCode()).isEqualTo(ErrorCode.ERROR_CODE_FAILED_PRECONDITION);
      assertThat(error.getMessage())
          .isEqualTo(
              "the members are [node-1, node-2, node-3], not [node-1] as the caller expects");
    }
  }

  @Test
  @Order(3)
  void leadershipTransferViaFollowerIsIdempotent() {
    String leader = cluster.leader();
    String next = cluster.follower();
    TransferLeadershipRequest away =
        TransferLeadershipRequest.newBuilder().setTo(next).setFrom(leader).build();

    assertThat(stub(next).transferLeadership(away).getLeaderId()).isEqualTo(next);
    // A retry that names no successor is a no-op.
    assertThat(stub(leader).transferLeadership(away.toBuilder().clearTo().build()).getLeaderId())
        .isEqualTo(next);
    assertThat(cluster.leader()).isEqualTo(next);
  }

  @Test
  @Order(4)
  void leaderCanBeRemovedAndAddedBack() {
    String leader = cluster.leader();
    String asked = cluster.follower();
    RemoveMemberRequest request =
        remove(leader).addAllExpectedMembers(List.of("node-1", "node-2", "node-3")).build();

    for (int time = 1; time <= 2; time++) {
      var _ = stub(asked).removeMember(request);
    }

    DescribeResponse without = stub(asked).describe(DescribeRequest.getDefaultInstance());
    assertThat(without.getMembersList())
        .extracting(Member::getId)
        .hasSize(2)
        .doesNotContain(leader);
    assertThat(without.getRemovedMembersList()).containsExactly(leader);

    var _ = stub(asked).addMember(AddMemberRequest.newBuilder().setId(leader).build());

    cluster.cluster().awaitReady();
    DescribeResponse with = stub(asked).describe(DescribeRequest.getDefaultInstance());
    assertThat(with.getMembersList()).extracting(Member::getId).hasSize(3).contains(leader);
    assertThat(with.getRemovedMembersList()).isEmpty();
  }
}
