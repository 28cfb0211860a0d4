package io.varve.node.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.Delivery;
import io.varve.proto.v1.Verdict;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A leader pause must not use up an ack timeout or an event's only attempt. */
class StalledLeaderTest extends CoordinatorFixture {
  private static final Duration MAX_GAP = Duration.ofMillis(500);

  private SimulatedLeader.Call call;
  private Delivery open;

  @BeforeEach
  void deliver() {
    node = new SimulatedLeader(world, MAX_GAP);
    create(group -> group.setAttempts(1));
    append("a");
    call = rejoin(9);
    open = only(call);
  }

  /** Lets time pass with a running coordinator, whereas {@link #pass} stalls it. */
  private void run(long millis) {
    for (long passed = 0; passed < millis; passed += 250) {
      pass(250);
      node.settle();
    }
  }

  @Test
  void ackThatWaitedOutAStallIsConfirmed() {
    pass(60_000);
    node.settle();
    call.send(0, acknowledge(open));

    ConsumeResponse response = poll(call);
    assertThat(response.getConfirmedList()).containsExactly(open.getNumber());
    assertThat(response.getCancelledList()).isEmpty();
  }

  @Test
  void ackTimeoutResumesAfterAStall() {
    run(20_000);
    pass(60_000);
    run(9_000);
    assertThat(poll(call).getCancelledList()).isEmpty();
    run(1_000);
    assertThat(poll(call).getCancelledList()).containsExactly(open.getNumber());
  }

  @Test
  void deliveryOfABrokenStreamIsHeldThroughAStall() {
    node.coordinator.lose(call.worker);
    pass(12_000);
    node.settle();

    assertThat(poll(rejoin(0, open)).getKeptList()).containsExactly(open.getNumber());
  }

  @Test
  void deliveryOfTheFormerLeaderIsHeldThroughAStall() {
    node = new SimulatedLeader(world, MAX_GAP);
    assertThat(poll(rejoin(9)).getDeliveriesList()).isEmpty();
    pass(12_000);
    node.settle();

    assertThat(poll(rejoin(0, open)).getKeptList()).containsExactly(open.getNumber());
  }

  @Test
  void refusalAfterAnOutageCostsNoAttempt() {
    pass(12_000);
    assertOnlyTheSecondRefusalParks();
  }

  @Test
  void refusalAfterALeaderChangeCostsNoAttempt() {
    node = new SimulatedLeader(world, MAX_GAP);
    call = rejoin(9, open);
    assertOnlyTheSecondRefusalParks();
  }

  @Test
  void refusalAfterAShortStallCounts() {
    pass(2_000);
    refuse(open);
    assertThat(describe().getParkedList()).hasSize(1);
  }

  private void assertOnlyTheSecondRefusalParks() {
    refuse(open);
    assertThat(describe().getParkedList()).isEmpty();
    run(1_000);
    refuse(only(call));
    assertThat(describe().getParkedList()).hasSize(1);
  }

  private void refuse(Delivery delivery) {
    call.send(0, answer(delivery, Verdict.VERDICT_REFUSE));
    node.settle();
  }
}
