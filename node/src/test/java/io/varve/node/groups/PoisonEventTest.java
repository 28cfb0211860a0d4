package io.varve.node.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.Answer;
import io.varve.proto.v1.Delivery;
import io.varve.proto.v1.ParkedSource;
import io.varve.proto.v1.Verdict;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An event that crashes or freezes its consumer harms no other source. */
class PoisonEventTest extends CoordinatorFixture {

  @ParameterizedTest
  @CsvSource({"1, false", "3, false", "1, true", "3, true"})
  void onlyThePoisonEventIsParked(int attempts, boolean freezes) {
    create(group -> group.setAttempts(attempts));
    IntStream.range(0, 200).forEach(i -> append("s" + (i % 20) + "-"));
    SimulatedLeader.Call call = join(32, 64);
    int crashes = 0;
    for (int step = 0; describe().getWaiting() > 0; step++) {
      assertThat(step).isLessThan(1_000);
      List<Delivery> some = poll(call).getDeliveriesList();
      if (events(some).contains("s7-9")) {
        crashes++;
        if (freezes) {
          pass(30_000);
          node.settle();
        }
        node.coordinator.lose(call.worker);
        call = join(32, 64);
        pass(60_000);
      } else {
        call.send(
            some.size(), some.stream().map(CoordinatorFixture::acknowledge).toArray(Answer[]::new));
      }
    }
    assertThat(describe().getParkedList())
        .extracting(one -> one.getSource() + one.getVersion())
        .containsExactly("s7-9");
    assertThat(crashes).isBetween(attempts, attempts + 4);
  }

  @Test
  void suspectsAlternateWithOtherWorkAndSurviveALeaderChange() {
    makeSuspects("a", "b");
    crash(1);
    crash(1);
    node = new SimulatedLeader(world);
    SimulatedLeader.Call call = join(9, 1);
    Delivery first = only(call);
    append("c", "d");
    assertThat(poll(call).getDeliveriesList()).isEmpty();
    pass(100);
    call.send(1, acknowledge(first));
    List<Delivery> others = poll(call).getDeliveriesList();
    assertThat(events(others)).containsExactly("c1", "d1");
    pass(100);
    append("e");
    others.forEach(one -> call.send(1, acknowledge(one)));
    assertThat(events(List.of(first, only(call)))).containsExactly("a1", "b1");
  }

  @Test
  void consumerReservationExpiresDuringLongDelivery() {
    makeSuspects("a");
    crash(1);
    node = new SimulatedLeader(world);
    append("long");
    SimulatedLeader.Call call = join(9, 1);
    Delivery running = only(call);
    pass(1);
    node.settle();
    append("next");
    pass(20_000);
    call.send(0, answer(running, Verdict.VERDICT_MORE_TIME));
    assertThat(poll(call).getDeliveriesList()).isEmpty();
    pass(10_001);
    assertThat(events(List.of(only(call)))).containsExactly("next1");
  }

  @Test
  void suspectsOfTwoCrashesDelayNoOtherSource() {
    makeSuspects("a", "b");
    SimulatedLeader.Call call = join(9, 1);
    Delivery first = only(call);
    append("c");
    assertThat(events(List.of(only(call)))).containsExactly("c1");
    call.send(1, acknowledge(first));
    assertThat(events(List.of(first, only(call)))).containsExactlyInAnyOrder("a1", "b1");
  }

  @Test
  void timeoutsParkPoisonEventAndClearOtherSuspects() {
    makeSuspects("a", "b", "c");
    SimulatedLeader.Call call = join(99, 1);
    for (int step = 0; step < 60; step++) {
      poll(call).getDeliveriesList().stream()
          .filter(one -> !one.getEvents(0).getSource().equals("a"))
          .forEach(one -> call.send(1, acknowledge(one)));
      pass(60_000);
    }
    assertThat(describe().getParkedList()).map(ParkedSource::getSource).containsExactly("a");
    assertThat(describe().getWaiting()).isZero();
  }

  @Test
  void frozenConsumerParksNoSuspect() {
    makeSuspects("a", "b", "c");
    SimulatedLeader.Call call = join(999, 1);
    for (int step = 0; step < 200; step++) {
      node.settle();
      pass(60_000);
    }
    assertThat(poll(call).getDeliveriesList()).hasSizeGreaterThan(60);
    assertThat(describe().getParkedSources()).isZero();
  }

  private void makeSuspects(String... sources) {
    create(group -> group);
    append(sources);
    crash(sources.length);
    crash(sources.length);
  }

  private void crash(int deliveries) {
    SimulatedLeader.Call call = join(9, 1);
    assertThat(poll(call).getDeliveriesList()).hasSize(deliveries);
    node.coordinator.lose(call.worker);
    pass(60_000);
    node.settle();
  }
}
