package io.varve.node.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.Answer;
import io.varve.proto.v1.Delivery;
import io.varve.proto.v1.EraseRequest;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.Verdict;
import io.varve.sources.SystemType;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DeferredSourcesTest extends CoordinatorFixture {

  private static Answer defer(Delivery delivery) {
    return answer(delivery, Verdict.VERDICT_DEFER).toBuilder().setError("unknown").build();
  }

  private SimulatedLeader.Call joinAndDefer() {
    SimulatedLeader.Call old = join(9, 9);
    old.send(1, defer(only(old)));
    return old;
  }

  @Test
  void eventIsOfferedOnceToEachConsumerAndCostsNoAttempt() {
    create(group -> group.setAttempts(1));
    append("a", "a");
    SimulatedLeader.Call first = joinAndDefer();
    append("b");
    assertThat(drain(first)).extracting(RecordedEvent::getSource).containsExactly("b");
    SimulatedLeader.Call second = joinAndDefer();
    pass(3_600_000);
    assertThat(poll(first).getDeliveriesList()).isEmpty();
    assertThat(poll(second).getDeliveriesList()).isEmpty();
    assertThat(describe().getWaiting()).isEqualTo(2);
    assertThat(describe().getFailing(0).getError()).isEqualTo("deferred: unknown");

    Delivery delivery = only(join(9, 9));
    assertThat(events(List.of(delivery))).containsExactly("a1");
    assertThat(delivery.getAttempt()).isOne();
  }

  @Test
  void eventWaitsForABusyConsumer() {
    create(group -> group);
    append("a");
    SimulatedLeader.Call busy = join(0, 1);
    assertThat(poll(joinAndDefer()).getIdle()).isTrue();
    busy.send(1);
    assertThat(drain(busy)).hasSize(1);
    assertThat(describe().getFailingSources()).isZero();
  }

  @Test
  void newLeaderContinuesAtTheDeferredEventOfABatch() {
    create(group -> group);
    append("a", "a", "a", "a");
    SimulatedLeader.Call old = join(9, 9);
    old.send(1, acknowledge(only(old)));
    old.send(1, defer(only(old)).toBuilder().setHandled(1).build());
    node.settle();
    node = new SimulatedLeader(world);
    assertThat(drain(join(9, 9))).extracting(RecordedEvent::getVersion).containsExactly(3L, 4L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void erasingTheEventReleasesItsSource(boolean inFlight) {
    create(group -> group);
    append("a");
    SimulatedLeader.Call old = join(9, 9);
    Delivery open = only(old);
    if (inFlight) {
      erase("", 1);
      node.settle();
      old.send(1, defer(open));
    } else {
      old.send(1, defer(open));
      node.settle();
      erase("", 1);
    }
    assertThat(drain(old)).extracting(RecordedEvent::getType).endsWith(SystemType.NOTICE.type());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void deferralStallsAndBlocksNoticesUntilItIsSkipped(boolean newLeader) {
    create(group -> group.setMaxBehind(1));
    append("a", "b");
    joinAndDefer();
    node.settle();
    assertThat(describe().getStalledLogsList()).containsExactly("default");
    assertThat(
            BlockedNotices.groups(
                node.coordinator.journal().records(),
                EraseRequest.newBuilder().addWholeSources("a").build()))
        .hasSize(1);
    if (newLeader) {
      node = new SimulatedLeader(world);
    }

    assertThat(node.changes.skip(whole(), "a", 1).getSkipped()).isTrue();
    assertThat(describe().getStalledLogsList()).isEmpty();
    assertThat(describe().getWaiting()).isOne();
  }

  @Test
  void erasingALaterEventOffersTheDeferredOneAgain() {
    create(group -> group);
    append("a", "a");
    SimulatedLeader.Call old = joinAndDefer();
    node.settle();
    erase("", 2);
    assertThat(drain(old)).extracting(RecordedEvent::getVersion).startsWith(1L);
  }
}
