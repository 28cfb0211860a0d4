package io.varve.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.GroupSettings;
import io.varve.client.GroupStart;
import io.varve.client.Groups;
import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.aggregates.Aggregates;
import io.varve.client.commands.EventType;
import io.varve.client.groups.Delivered;
import io.varve.client.groups.GroupConsumer;
import io.varve.client.serialization.EventTypes;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

@VarveTest(freshLogPerTest = true)
@SuppressWarnings("deprecation") // Released calls keep working.
class AggregateReactionTest {
  @EventType
  record Due() {}

  @EventType
  record Billed() {}

  private static final EventTypes TYPES = EventTypes.of(Due.class, Billed.class);
  private static final NewEvent DUE = NewEvent.builder("s", "Due").data("{}").build();

  private static Aggregates<Integer> bills(VarveClient varve) {
    return Aggregates.of(
        varve,
        TYPES,
        Aggregate.<Integer>of(0, (count, event) -> event instanceof Billed ? count + 1 : count));
  }

  private static GroupConsumer.Builder consumer(VarveClient varve, Consumer<Delivered> handler) {
    return GroupConsumer.builder(varve, "billing")
        .createIfMissing(GroupSettings.defaults().withAttempts(1))
        .eventTypes(TYPES)
        .on(Due.class, (due, it) -> handler.accept(it));
  }

  private static void drain(VarveClient varve, Consumer<Delivered> handler) {
    consumer(varve, handler).untilIdle().start().done().join();
    AwaitGroup.done(varve, "billing");
  }

  private static List<Object> bill(int count) {
    return List.of(new Billed());
  }

  private static List<Object> reject(int count) {
    throw new IllegalStateException("rejected at " + count);
  }

  @Test
  void redeliveryIsDeduplicatedEvenIfTheDecisionThrows(VarveClient varve) {
    Aggregates<Integer> bills = bills(varve);
    List<Function<Integer, List<Object>>> decisions =
        List.of(
            AggregateReactionTest::bill,
            AggregateReactionTest::bill,
            AggregateReactionTest::reject);
    List<Boolean> doneBefore = new CopyOnWriteArrayList<>();
    varve.append(DUE);
    for (var decide : decisions) {
      drain(
          varve,
          it -> doneBefore.add(it.update(bills, "other", decide).orElseThrow().doneBefore()));
      varve.groups().rewind("billing", GroupStart.first());
    }

    assertThat(doneBefore).containsExactly(false, true, true);
    assertThat(bills.load("other").state()).isOne();
  }

  @Test
  void failedDecisionAndSecondReactionAreReported(VarveClient varve) {
    Aggregates<Integer> bills = bills(varve);
    varve.append(DUE);
    drain(
        varve,
        it -> {
          assertThatThrownBy(() -> it.update(bills, AggregateReactionTest::reject))
              .hasMessage("rejected at 0");
          assertThat(it.update(bills, count -> List.of())).isEmpty();
          it.update(bills, AggregateReactionTest::bill);
          assertThatThrownBy(() -> it.update(bills, AggregateReactionTest::bill))
              .hasMessageContaining("only one reaction");
        });

    assertThat(bills.load("s").state()).isOne();
  }

  @Test
  void multiTenantGroupUpdatesEachTenantsAggregate(VarveClient varve) {
    Aggregates<Integer> bills = bills(varve);
    Groups tenants = varve.groups().ofPrefix("billed-");
    try (GroupConsumer consumer =
        consumer(varve, it -> it.update(bills, AggregateReactionTest::bill))
            .among(tenants)
            .start()) {
      for (String tenant : List.of("billed-a", "billed-b")) {
        varve.logs().create(tenant);
        varve.log(tenant).append(DUE);
        AwaitGroup.done(varve.log(tenant), "billing");
        assertThat(bills.forLog(tenant).load("s").state()).isOne();
      }
      tenants.rewind("billing", GroupStart.first());
      AwaitGroup.done(tenants, "billing");
      assertThat(consumer.done()).isNotDone();
    }

    assertThat(bills.forLog("billed-a").load("s").state()).isOne();
    assertThat(varve.version("s")).isZero();
  }
}
