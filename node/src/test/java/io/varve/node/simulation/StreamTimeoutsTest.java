package io.varve.node.simulation;

import static io.varve.node.Requests.append;
import static io.varve.node.Requests.streamed;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.varve.proto.v1.AppendStreamRequest;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.LogServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Timeouts on an append stream to the leader or to a follower, in virtual time. */
class StreamTimeoutsTest {

  private static final List<String> NODES = List.of("n1:1", "n2:1", "n3:1");
  private static final String UNKNOWN = ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN.name();
  private static final String UNAVAILABLE = ErrorCode.ERROR_CODE_UNAVAILABLE.name();

  private final VirtualTime time = new VirtualTime(1);
  private final SimulatedNetwork network = new SimulatedNetwork(time);
  private final ModelRaft raft = new ModelRaft(time, network, NODES);
  private final Map<String, SimulatedNode> nodes = new TreeMap<>();

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void backlogCommitsInOrderAlthoughItsOldestAppendsExpireInFlight(boolean forwarded) {
    Appends appends = open(forwarded, Duration.ofMillis(250));

    appends.send(50);
    for (int millis = 1_000; millis < 10_000; millis += 50) {
      appends.send(millis);
    }
    time.pass(Duration.ofSeconds(1));

    assertThat(appends.responses)
        .hasSize(181)
        .allMatch(AppendStreamResponse::hasAppended)
        .extracting(response -> response.getAppended().getFirstPosition())
        .isSorted();
    assertThat(appends.ended).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void slowCommitTimesOutBeforeClientsGiveUpAndSparesLaterAppends(boolean forwarded) {
    Appends appends = open(forwarded, Duration.ofMillis(2_500));

    appends.send(100);
    // The first of these fills the pipeline, and the others queue.
    for (int i = 0; i < 3; i++) {
      time.pass(Duration.ofMillis(100));
      appends.send(10_000);
    }
    // Released clients abandon a stream 2 s after its oldest append's deadline.
    time.pass(Duration.ofMillis(1_700));
    assertThat(appends.outcomes()).containsExactly(UNKNOWN);
    appends.send(10_000);
    time.pass(Duration.ofSeconds(5));

    assertThat(appends.outcomes()).containsExactly(UNKNOWN, "2", "3", "4", UNAVAILABLE);
    assertThat(appends.ended).isTrue();
    assertThat(raft.log().events()).hasSize(4);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void appendsBehindAnUnknownOneAreNotSentToTheNextLeader(boolean forwarded) {
    Appends appends = open(forwarded, Duration.ofHours(1));

    for (int millis : new int[] {100, 100, 10_000}) {
      appends.send(millis);
      time.pass(Duration.ofMillis(100));
    }
    time.pass(Duration.ofSeconds(2));
    electAnotherThan(raft.leader().orElseThrow());
    time.pass(Duration.ofSeconds(2));

    assertThat(appends.outcomes()).containsExactly(UNKNOWN, UNKNOWN, UNAVAILABLE);
    assertThat(appends.ended).isTrue();
    assertThat(raft.log().events()).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyUnansweredAppendTimesOutAtItsDeadline(boolean forwarded) {
    Appends appends = open(forwarded, Duration.ofSeconds(1));

    appends.send(60_000);
    time.pass(Duration.ofMillis(900));
    appends.send(500);
    time.pass(Duration.ofMillis(600));

    assertThat(appends.outcomes()).containsExactly("1", UNKNOWN);
  }

  @Test
  void formerLeaderWithAHungPipelineAnswersItsAppends() {
    Appends appends = open(false, Duration.ofHours(1));
    String leader = raft.leader().orElseThrow();
    appends.send(60_000);
    time.pass(Duration.ofSeconds(1));
    nodes.get(leader).hangPipeline();
    appends.send(60_000);
    time.pass(Duration.ofSeconds(1));

    electAnotherThan(leader);
    time.pass(Duration.ofMillis(2_500));

    assertThat(appends.outcomes()).containsExactly(UNKNOWN, UNAVAILABLE);
    assertThat(appends.ended).isTrue();
  }

  @Test
  void appendThatExpiresWhileConnectingToAFormerLeaderIsAnswered() {
    Appends appends = open(true, Duration.ZERO);
    String leader = raft.leader().orElseThrow();
    NODES.forEach(node -> network.cut(leader, node));

    appends.send(1_500);
    time.pass(Duration.ofSeconds(2));

    assertThat(raft.leader()).isPresent().isNotEqualTo(Optional.of(leader));
    assertThat(appends.outcomes()).containsExactly(UNKNOWN);
    assertThat(appends.ended).isTrue();
  }

  private void electAnotherThan(String leader) {
    do {
      raft.stepDown();
      time.runUntil(() -> raft.leader().isPresent(), Duration.ofSeconds(2));
    } while (raft.leader().orElseThrow().equals(leader));
  }

  private Appends open(boolean forwarded, Duration latency) {
    for (String id : NODES) {
      nodes.put(
          id,
          new SimulatedNode(
              id, NODES, time, network, raft, r -> new SlowReplicator(r, time, latency)));
    }
    nodes.values().forEach(SimulatedNode::start);
    time.pass(Duration.ofSeconds(2));
    int leader = NODES.indexOf(raft.leader().orElseThrow());
    Appends appends = new Appends(NODES.get((leader + (forwarded ? 1 : 0)) % NODES.size()));
    appends.call.start(appends, new Metadata());
    return appends;
  }

  private final class Appends extends ClientCall.Listener<AppendStreamResponse> {
    final List<AppendStreamResponse> responses = new ArrayList<>();
    final ClientCall<AppendStreamRequest, AppendStreamResponse> call;
    boolean ended;

    Appends(String node) {
      call =
          network
              .channel("client", node)
              .newCall(LogServiceGrpc.getAppendStreamMethod(), CallOptions.DEFAULT);
    }

    void send(int timeoutMillis) {
      call.sendMessage(
          streamed(append("s", "T")).toBuilder().setTimeoutMillis(timeoutMillis).build());
    }

    /** Each response's position or error code. */
    List<String> outcomes() {
      return responses.stream()
          .map(response ->
              response.hasAppended()
                  ? String.valueOf(response.getAppended().getFirstPosition())
                  : response.getError().getCode().name())
          .toList();
    }

    @Override
    public void onMessage(AppendStreamResponse response) {
      responses.add(response);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      ended = true;
    }
  }
}
