package io.varve.node.api;

import static io.varve.node.Requests.append;
import static io.varve.node.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.varve.node.LocalNode;
import io.varve.node.Stream;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.CreateGroupRequest;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.GroupName;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.Join;
import io.varve.testing.Eventually;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Consumers leave a former leader without its coordinator's help. */
@Tag("integration")
class ConsumerWatchTest {
  private static final GroupName GROUP = GroupName.newBuilder().setName("g").build();

  @TempDir private Path directory;
  private final Stream<ConsumeRequest, ConsumeResponse> consumer = new Stream<>();
  private LocalNode leader;

  @BeforeEach
  void start() {
    leader = new LocalNode(directory.resolve("leader"));
    leader.raft.activate();
    GroupServiceGrpc.newBlockingStub(leader.channel())
        .createGroup(
            CreateGroupRequest.newBuilder().setGroup(Group.newBuilder().setName(GROUP)).build());
  }

  @AfterEach
  void stop() {
    leader.close();
  }

  @Test
  void callEndsWhileTheCoordinatorWaitsForTheStore() throws Exception {
    leader.stub().append(request(append("a", "T")));
    StreamObserver<ConsumeRequest> requests = join(leader);
    int entries = leader.raft.handedOver();
    leader.raft.hold();
    try {
      requests.onNext(ConsumeRequest.newBuilder().setCredit(1).build());
      Eventually.holds("the coordinator's write", () -> leader.raft.handedOver() > entries);
      leader.raft.setLeader(Optional.empty());
      assertEndedByTheWatch();
    } finally {
      leader.raft.release();
    }
  }

  @Test
  void forwardedCallEndsOnceAnotherNodeLeads() throws Exception {
    try (LocalNode follower = new LocalNode(directory.resolve("follower"))) {
      follower.others.put("n2", leader.address());
      follower.raft.setLeader(Optional.of("n2"));
      join(follower);

      follower.raft.setLeader(Optional.of("n1"));

      assertEndedByTheWatch();
    }
  }

  private StreamObserver<ConsumeRequest> join(LocalNode node) throws InterruptedException {
    StreamObserver<ConsumeRequest> requests =
        GroupServiceGrpc.newStub(node.channel()).consume(consumer);
    requests.onNext(
        ConsumeRequest.newBuilder()
            .setJoin(Join.newBuilder().setGroup(GROUP).setResumable(true))
            .build());
    assertThat(consumer.next().hasGroup()).isTrue();
    return requests;
  }

  private void assertEndedByTheWatch() throws Exception {
    assertThat(consumer.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(consumer.end().getDescription()).contains("the leader has changed");
  }
}
