package io.varve.client.aggregates;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.NewEvent;
import io.varve.client.RealNode;
import io.varve.client.Timer;
import io.varve.client.VarveClient;
import io.varve.client.commands.EventType;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.EventWith;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An aggregate appends only events that it can fold, and its cached state equals a fresh load. */
@SuppressWarnings("deprecation") // Released calls keep working.
class FoldBeforeAppendTest {

  @RegisterExtension static final RealNode NODE = new RealNode();

  @EventType("Deposited")
  record DepositedEuros(long euros) {}

  @EventType(value = "Deposited", generation = 2)
  record Deposited(@Nullable Long cents) {}

  @EventType
  record Bonus(long cents) {}

  @EventType
  record Noted() {}

  private static final EventTypes TYPES =
      EventTypes.builder()
          .upcast(DepositedEuros.class, Deposited.class, old -> new Deposited(old.euros() * 100))
          .build();

  private final VarveClient client = NODE.client();
  private final String account = RealNode.unique("account");

  private Aggregates<Long> accounts() {
    return Aggregates.of(
        client,
        TYPES,
        Aggregate.<Long>of(
            0L,
            (sum, event) ->
                event instanceof Deposited in
                    ? sum + in.cents()
                    : event instanceof Bonus bonus ? sum + bonus.cents() : sum));
  }

  @Test
  void foldExceptionPreventsAppend() {
    assertThatThrownBy(() ->
            accounts().update(account, sum -> List.of(new Deposited(1L), new Deposited(null))))
        .isInstanceOf(NullPointerException.class);
    assertThat(client.version(account)).isZero();
  }

  @Test
  void unregisteredEventThatChangesStateIsNotAppended() {
    assertThatThrownBy(() -> accounts().update(account, sum -> List.of(new Bonus(5))))
        .hasMessageContaining("Bonus changes the aggregate's state");
    assertThat(client.version(account)).isZero();
  }

  @Test
  void cachedStateEqualsFreshLoad() {
    Aggregates<Long> cached = accounts();
    cached.update(
        account,
        sum ->
            List.of(new DepositedEuros(2), new Noted(), EventWith.of(new Deposited(5L)).key("k")));
    assertThat(cached.load(account)).isEqualTo(accounts().load(account));
    assertThat(cached.load(account).state()).isEqualTo(205);
  }

  @Test
  void undecodableEventOfKnownTypeFailsLoad() {
    client
        .append(
            NewEvent.builder(account, "Deposited")
                .data("x")
                .contentType("application/cbor")
                .build())
        .orThrow();
    assertThatThrownBy(() -> accounts().load(account))
        .hasMessageContaining("no serializer reads 'application/cbor'");
  }

  private static Timer timer(Object event) {
    return Timer.after(Duration.ofDays(1), "t", event);
  }

  @Test
  void timerIsRejectedOnlyIfLoadsWouldMissItsEffect() {
    assertThatThrownBy(() ->
            accounts()
                .update(
                    account, sum -> List.of(timer(EventWith.of(new Bonus(5))), new Deposited(1L))))
        .hasMessageContaining("Bonus changes the aggregate's state");
    assertThat(client.version(account)).isZero();

    var casting =
        Aggregates.of(
            client,
            TYPES,
            Aggregate.<Long>of(0L, (sum, event) -> sum + ((Deposited) event).cents()));
    for (Aggregates<Long> accounts : List.of(accounts(), casting)) {
      assertThat(accounts.update(account, sum -> List.of(timer(new Noted()))))
          .isInstanceOf(UpdateResult.Updated.class);
    }
  }

  @Test
  void deferringAggregateAppendsNoUnknownType() {
    var accounts =
        Aggregates.builder(client, TYPES, Aggregate.of(0, (sum, event) -> sum))
            .deferUnknownTypes()
            .build();
    for (Object unknown : List.of(new Noted(), timer(new Noted()))) {
      assertThatThrownBy(() -> accounts.update(account, sum -> List.of(unknown)))
          .hasMessageContaining("'Noted' is not registered");
    }
  }
}
