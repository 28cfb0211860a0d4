package io.varve.client.internal.append;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.AppendRequest;
import io.varve.client.NewEvent;
import io.varve.client.OutcomeUnknownException;
import io.varve.node.simulation.ModelRaft;
import io.varve.node.simulation.SimulatedNetwork;
import io.varve.node.simulation.SimulatedNode;
import io.varve.node.simulation.SlowReplicator;
import io.varve.node.simulation.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** One append's deadline must not fail the others. Runs in virtual time. */
class AppendRecoveryTest {

  private static final String NODE = "n1:1";
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final VirtualTime time = new VirtualTime(1);
  private final SimulatedNetwork network = new SimulatedNetwork(time);
  private final ModelRaft raft = new ModelRaft(time, network, List.of(NODE));
  private final SimulatedClient client = new SimulatedClient("c", List.of(NODE), time, network);
  private int appends;

  @ParameterizedTest
  @CsvSource({"false, 250, 20", "true, 250, 20", "true, 40, 200", "false, 2500, 10"})
  void busyClientRecoversWithinOneTimeoutAfterAnOutage(
      boolean failsAllAtATimeout, int millis, int rate) {
    SimulatedNode node = start(Duration.ofMillis(millis), failsAllAtATimeout);
    assertAcknowledgedInOrder(offer(rate, Duration.ofSeconds(2)), rate);

    node.kill();
    offer(rate, Duration.ofSeconds(12));
    node.start();
    offer(rate, TIMEOUT);

    assertAcknowledgedInOrder(offer(rate, Duration.ofSeconds(2)), rate);
    assertThat(raft.log().events()).doesNotHaveDuplicates();
  }

  @Test
  void shortDeadlineDoesNotFailALaterAppendThatCannotBeResent() {
    start(Duration.ofSeconds(4), false);
    AppendOp hurried = append(Duration.ofMillis(200), AppendRequest.Automatic.INSTANCE);
    AppendOp withoutId = append(TIMEOUT, AppendRequest.None.INSTANCE);

    time.pass(Duration.ofMillis(201));
    assertThat(hurried.handle((result, failure) -> failure).getNow(null))
        .isInstanceOf(OutcomeUnknownException.class);

    time.pass(TIMEOUT);
    assertThat(withoutId.join().orThrow().firstPosition()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void appendsWithoutIdSurviveTheEndOfTheirStream(boolean earlierOneInFlight) {
    SimulatedNode node = start(Duration.ofSeconds(2), false);
    AppendOp hurried = append(Duration.ofMillis(200), AppendRequest.Automatic.INSTANCE);
    List<AppendOp> withoutId = new ArrayList<>();
    if (earlierOneInFlight) {
      withoutId.add(append(TIMEOUT, AppendRequest.None.INSTANCE));
    }
    // The next append and the unknown outcome cross on the network.
    assertThat(time.runUntil(() -> node.responses() > 0, TIMEOUT)).isTrue();
    withoutId.add(append(TIMEOUT, AppendRequest.None.INSTANCE));
    time.pass(TIMEOUT);

    assertThat(hurried).isCompletedExceptionally();
    assertThat(withoutId).extracting(op -> op.join().orThrow().firstPosition()).isSorted();
    assertThat(raft.log().events()).doesNotHaveDuplicates();
  }

  private SimulatedNode start(Duration latency, boolean failsAllAtATimeout) {
    SimulatedNode node =
        new SimulatedNode(
            NODE, List.of(NODE), time, network, raft, r -> new SlowReplicator(r, time, latency));
    if (failsAllAtATimeout) {
      node.endStreamsAtFirstTimeout();
    }
    node.start();
    time.pass(Duration.ofSeconds(2));
    return node;
  }

  /** Keeps up the load while it waits, since an idle client recovers anyway. */
  private void assertAcknowledgedInOrder(List<AppendOp> ops, int rate) {
    offer(rate, TIMEOUT);
    assertThat(ops).allMatch(op -> op.isDone() && !op.isCompletedExceptionally(), "acknowledged");
    assertThat(ops).extracting(op -> op.join().orThrow().firstPosition()).isSorted();
  }

  /** Appends at a fixed rate per second, whether or not responses arrive. */
  private List<AppendOp> offer(int rate, Duration duration) {
    List<AppendOp> ops = new ArrayList<>();
    while (ops.size() < rate * duration.toSeconds()) {
      ops.add(append(TIMEOUT, AppendRequest.Automatic.INSTANCE));
      time.pass(Duration.ofSeconds(1).dividedBy(rate));
    }
    return ops;
  }

  private AppendOp append(Duration timeout, AppendRequest.Identity identity) {
    NewEvent event = NewEvent.builder("s", "T").data("event " + appends++).build();
    AppendOp op =
        new AppendOp(
            identity,
            AppendFrame.encodeBody(AppendRequest.builder().event(event).build(), true, List.of()),
            time.nanoTime() + timeout.toNanos());
    client.append("", op);
    return op;
  }
}
