package io.varve.node.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.Delivery;
import io.varve.proto.v1.GroupStart;
import io.varve.proto.v1.Join;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tenants of one prefix group do not disturb each other. */
class SharedGroupTest extends CoordinatorFixture {

  @BeforeEach
  void createTenants() {
    name = TENANTS;
    world.create("t-a", "t-b");
    create(group -> group);
    world.append("t-a", "a", "T");
    world.append("t-b", "b", "T");
  }

  @Test
  void rewindingOneLogCancelsOnlyItsDeliveries() {
    SimulatedLeader.Call call = rejoin(9);
    List<Delivery> open = poll(call).getDeliveriesList();
    node.changes.rewind(GroupTarget.of(name, "t-a"::equals), GroupStart.getDefaultInstance());
    open.forEach(one -> call.send(0, acknowledge(one)));
    ConsumeResponse after = poll(call);
    assertThat(after.getCancelledList())
        .containsExactly(open.get(0).getNumber())
        .isEqualTo(after.getLateList());
    assertThat(after.getConfirmedList()).containsExactly(open.get(1).getNumber());
    assertThat(events(after.getDeliveriesList())).containsExactly("a1");
  }

  @Test
  void tenantCannotClaimOrCountOtherTenantsDeliveries() {
    SimulatedLeader.Call shared = rejoin(9);
    Delivery ofB = poll(shared).getDeliveries(1);
    Join.Builder join = Join.newBuilder().setGroup(name).setResumable(true);
    Stream.of("t-a", "t-b")
        .forEach(
            log -> join.addClaimsBuilder().setDelivery(ofB.getNumber()).setLog(log).addVersions(1));
    assertThat(poll(node.join(join.build(), "t-a"::equals, 0)).getKeptList()).isEmpty();
    assertThat(
            node.coordinator
                .group(GroupKey.of(name))
                .openPerConsumer(GroupTarget.of(name, "t-a"::equals)))
        .containsEntry(shared.worker, 1L);
  }

  @Test
  void ackTimeoutInOneLogDoesNotBlockOnlyConsumerOfAnother() {
    SimulatedLeader.Call shared = join(9, 1);
    shared.send(0, acknowledge(poll(shared).getDeliveries(1)));
    node.join(Join.newBuilder().setGroup(name).build(), "t-a"::equals, 0);
    pass(30_000);
    world.append("t-b", "b", "T");
    assertThat(events(List.of(only(shared)))).containsExactly("b2");
  }

  @Test
  void unusedCreditOfOneTenantStarvesNoOther() {
    node.join(Join.newBuilder().setGroup(name).build(), "t-idle"::equals, 4_096);
    IntStream.range(0, 50).forEach(i -> world.append("t-a", "s" + i, "T"));
    SimulatedLeader.Call shared = join(1, 1);
    shared.send(1, acknowledge(only(shared)));
    assertThat(only(shared).getLog()).isEqualTo("t-b");
  }
}
