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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Timeouts on an append stream to the leader or to a follower, in virtual time. */
class StreamTimeoutsTest {

  private static final List<String> NODES = List.of("n1:1", "n2:1", "n3:1");

  private final VirtualTime time = new VirtualTime(1);
  private final SimulatedNetwork network = new SimulatedNetwork(time);
  private final ModelRaft raft = new ModelRaft(time, network, NODES);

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
  void busyStreamEndsAfterItsLongestTimeoutWithoutAnOutcome(boolean forwarded) {
    Appends appends = open(forwarded, Duration.ofHours(1));

    appends.send(100);
    for (int i = 0; i < 4; i++) {
      appends.send(5_000);
      time.pass(Duration.ofSeconds(1));
    }
    assertThat(appends.responses).isEmpty();
    time.pass(Duration.ofMillis(1_100));

    assertThat(appends.responses.get(0).getError().getCode())
        .isEqualTo(ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN);
    assertThat(appends.ended).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void timeoutOfAnAnsweredAppendNoLongerCounts(boolean forwarded) {
    Appends appends = open(forwarded, Duration.ofSeconds(1));

    appends.send(60_000);
    time.pass(Duration.ofMillis(900));
    appends.send(500);
    time.pass(Duration.ofMillis(600));

    assertThat(appends.responses)
        .extracting(response -> response.getError().getCode())
        .containsExactly(ErrorCode.ERROR_CODE_UNSPECIFIED, ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN);
  }

  private Appends open(boolean forwarded, Duration latency) {
    for (String id : NODES) {
      new SimulatedNode(id, NODES, time, network, raft, r -> new SlowReplicator(r, time, latency))
          .start();
    }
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
