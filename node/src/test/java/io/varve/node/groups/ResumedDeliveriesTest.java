package io.varve.node.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.proto.v1.Delivery;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.ParkedSource;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.UpdateGroupResponse;
import io.varve.proto.v1.Verdict;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Open deliveries across leader changes and broken streams. */
class ResumedDeliveriesTest extends CoordinatorFixture {

  @Test
  void newLeaderHoldsOpenDeliveriesForFiveSecondsAndServesOtherSources() {
    create(group -> group);
    append("a", "b", "a");
    List<Delivery> open = poll(rejoin(9)).getDeliveriesList();
    node = new SimulatedLeader(world);
    append("c");
    SimulatedLeader.Call other = join(9, 1);
    assertThat(drain(other)).extracting(RecordedEvent::getSource).containsExactly("c");
    pass(4_999);
    assertThat(drain(other)).isEmpty();

    SimulatedLeader.Call back = rejoin(0, open.get(0));
    assertThat(poll(back).getKeptList()).containsExactly(open.get(0).getNumber());
    pass(1);
    Delivery unclaimed = only(other);
    assertThat(events(List.of(unclaimed))).containsExactly("b1");
    assertThat(unclaimed.getAttempt()).isOne();
    back.send(0, acknowledge(open.get(0)));
    assertThat(events(List.of(only(other)))).containsExactly("a2");

    node = new SimulatedLeader(world);
    assertThat(poll(rejoin(0, open.get(0), open.get(1))).getKeptList()).isEmpty();
  }

  @Test
  void claimedBatchCanBePartiallyAcknowledged() {
    create(group -> group);
    append("a", "a", "a", "a", "a");
    SimulatedLeader.Call call = rejoin(9);
    Delivery first = only(call);
    expire("", 3L, 4L);
    call.send(0, acknowledge(first));
    Delivery batch = only(call);
    node = new SimulatedLeader(world);
    SimulatedLeader.Call back = rejoin(1, batch);
    back.send(0, answer(batch, Verdict.VERDICT_HAND_BACK).toBuilder().setHandled(1).build());
    assertThat(drain(back)).isEqualTo(batch.getEventsList().subList(1, 3));
  }

  @Test
  void brokenStreamCostsAttemptOnlyForUnclaimedDeliveries() {
    create(group -> group);
    append("a", "b");
    SimulatedLeader.Call call = rejoin(9);
    List<Delivery> open = poll(call).getDeliveriesList();
    node.coordinator.lose(call.worker);
    pass(4_999);
    SimulatedLeader.Call back = rejoin(9, open.get(0));
    assertThat(poll(back).getDeliveriesList()).isEmpty();
    pass(1);
    assertThat(only(back).getAttempt()).isEqualTo(2);
    assertThat(describe().getFailingList())
        .extracting(ParkedSource::getSource)
        .containsExactly("b");
    pass(29_999);
    assertThat(poll(back).getCancelledList()).containsExactly(open.get(0).getNumber());
  }

  @Test
  void updateKeepsOtherSettingsAndOpenDeliveries() {
    create(group -> group.setMaxBehind(7));
    append("a");
    Delivery open = only(rejoin(1));
    Group.Builder changes = Group.newBuilder().setName(name);
    changes.getBackoffBuilder().setNanos(5);
    UpdateGroupResponse updated = node.changes.update(changes.build());
    assertThat(updated.getGroup())
        .isEqualTo(updated.getPrevious().toBuilder().setBackoff(changes.getBackoff()).build());
    assertThat(poll(rejoin(0, open)).getKeptList()).containsExactly(open.getNumber());
    changes.getBackoffBuilder().setSeconds(61);
    assertThatThrownBy(() -> node.changes.update(changes.build()))
        .hasMessageContaining("max_backoff");
  }

  @Test
  void deliveryCannotBeClaimedAfterRestoreTruncatesLog() {
    create(group -> group);
    append("a", "b");
    Delivery open = poll(rejoin(9)).getDeliveries(0);
    RestoredGroups.cutBack(world.core, Map.of("default", 1L), world::apply);
    node = new SimulatedLeader(world);
    assertThat(poll(rejoin(0, open)).getKeptList()).isEmpty();
  }
}
