package io.varve.client.aggregates;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.NewEvent;
import io.varve.client.RealNode;
import io.varve.client.VarveClient;
import io.varve.client.commands.EventType;
import io.varve.client.serialization.EventTypes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@SuppressWarnings("deprecation") // Released calls keep working.
class MutableStateTest {
  @RegisterExtension static final RealNode NODE = new RealNode();

  @EventType
  record Moved(long amount) {}

  static final class Account {
    long balance;

    Account apply(Object event) {
      balance += ((Moved) event).amount();
      return this;
    }
  }

  /** Immutable, with a field that is computed on first use. */
  static final class Ledger {
    private final List<Moved> moves;
    private @Nullable Long balance;

    Ledger(List<Moved> moves) {
      this.moves = moves;
    }

    long balance() {
      if (balance == null) {
        balance = moves.stream().mapToLong(Moved::amount).sum();
      }
      return balance;
    }

    Ledger with(Moved move) {
      return move.amount() == 0
          ? this
          : new Ledger(Stream.concat(moves.stream(), Stream.of(move)).toList());
    }
  }

  private final VarveClient client = NODE.client();
  private final String source = RealNode.unique("account");

  private <S> Aggregates<S> of(Aggregate<S> aggregate) {
    return Aggregates.of(client, EventTypes.of(Moved.class), aggregate);
  }

  private void assertRefused(Aggregates<?> accounts, String change) {
    assertThatThrownBy(
            () -> accounts.update(source, any -> List.of(new Moved(100), new Moved(-100))))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContainingAll(change, "a supplier and mutable()");
    assertThatThrownBy(() -> accounts.load("other")).hasMessageContaining(change);
    assertThatThrownBy(() -> accounts.loadAsOf("other", 1)).hasMessageContaining(change);
    assertThat(client.version(source)).isZero();
  }

  @Test
  void sharedInitialObjectIsRefusedBeforeAnyAppend() {
    assertRefused(of(Aggregate.of(new Account(), Account::apply)), "Account.balance");
  }

  @Test
  void sharedInitialStateIsRejectedEvenIfDeclaredMutable() {
    Account shared = new Account();
    assertRefused(of(Aggregate.mutable(() -> shared, Account::apply)), "Account.balance");
  }

  @Test
  void sharedPartOfNewInitialObjectsIsRefused() {
    List<Moved> shared = new ArrayList<>();
    assertRefused(
        of(
            Aggregate.mutable(
                () -> new Ledger(shared),
                (ledger, event) -> {
                  ledger.moves.add((Moved) event);
                  return ledger;
                })),
        "its ArrayList");
  }

  @Test
  void mutationAfterManyNoOpEventsIsDetected() {
    var accounts = of(Aggregate.of(new Account(), Account::apply));
    accounts.update(
        RealNode.unique("idle"), any -> Stream.generate(() -> new Moved(0)).limit(200).toList());

    assertRefused(accounts, "Account.balance");
  }

  @Test
  void stateThatTheFirstEventCreatesMayChangeInPlace() {
    Account none = new Account();
    var accounts =
        of(
            Aggregate.of(
                none,
                (account, event) -> (account == none ? new Account() : account).apply(event)));

    accounts.update(source, any -> List.of(new Moved(100)));
    client.append(NewEvent.builder(source, "Moved").data("{\"amount\":1}").build()).orThrow();
    accounts.update(source, any -> List.of(new Moved(10)));

    assertThat(accounts.load(source).state().balance).isEqualTo(111);
  }

  @Test
  void unregisteredEventThatChangesTheStateInPlaceIsRefused() {
    var accounts =
        Aggregates.of(client, EventTypes.none(), Aggregate.mutable(Account::new, Account::apply));

    assertThatThrownBy(() -> accounts.update(source, any -> List.of(new Moved(1))))
        .hasMessageContaining("is not registered");
  }

  @Test
  void immutableStateWithALazyFieldAndIgnoredEventsStaysCached() {
    var ledgers =
        of(Aggregate.of(new Ledger(List.of()), (ledger, event) -> ledger.with((Moved) event)));

    for (int i = 0; i < 3; i++) {
      ledgers.update(source, ledger -> List.of(new Moved(0), new Moved(ledger.balance() + 1)));
    }

    assertThat(ledgers.load(source).state()).isSameAs(ledgers.load(source).state());
    assertThat(ledgers.load(source).state().balance()).isEqualTo(7);
  }

  @Test
  void lazyFieldOfSharedInitialObjectIsNotRefusedBeforeFirstCopy() {
    var ledgers =
        of(Aggregate.of(new Ledger(List.of()), (ledger, event) -> ledger.with((Moved) event)));

    ledgers.update(source, ledger -> List.of(new Moved(0))).orThrow();
    ledgers.update(source, ledger -> List.of(new Moved(ledger.balance()))).orThrow();
    ledgers.update(source, ledger -> List.of(new Moved(ledger.balance() + 30))).orThrow();

    assertThat(ledgers.load(source).state().balance()).isEqualTo(30);
    assertThat(ledgers.load(RealNode.unique("other")).state().balance()).isZero();
  }

  @Test
  void sharedInitialObjectThatTheUpdateChangesIsRefused() {
    var accounts = of(Aggregate.of(new Account(), (account, event) -> account));

    assertThatThrownBy(() ->
            accounts.update(source, one -> List.of(new Moved(one.apply(new Moved(1)).balance))))
        .hasMessageContaining("all sources share that object");
    assertThat(client.version(source)).isZero();
  }

  record Prices(Map<Long, Long> byAmount) {}

  @Test
  void stateOfImmutableCollectionsIsCachedBeforeItsFirstCopy() {
    AtomicInteger folds = new AtomicInteger();
    var prices =
        of(
            Aggregate.of(
                new Prices(Map.of()),
                (same, event) -> {
                  folds.incrementAndGet();
                  return same;
                }));
    prices.update(source, any -> List.of(new Moved(1)));
    folds.set(0);

    assertThat(prices.load(source).version()).isOne();
    assertThat(folds).hasValue(0);
  }

  @Test
  void concurrentMapAsACacheIsNotRefused() {
    var prices =
        of(
            Aggregate.of(
                new Prices(new ConcurrentHashMap<>()),
                (before, event) -> {
                  before.byAmount.put(((Moved) event).amount(), 1L);
                  return new Prices(before.byAmount);
                }));

    assertThat(prices.update(source, any -> List.of(new Moved(1))).orThrow().version()).isOne();
  }

  @Test
  void updateWithoutEventsReturnsTheCommittedState() {
    var result =
        of(Aggregate.mutable(Account::new, Account::apply))
            .update(
                source,
                account -> {
                  account.balance = 5;
                  return List.of();
                });

    assertThat(result.orThrow().state().balance).isZero();
  }

  record WithService(long balance, Account service) {
    WithService apply(Object event) {
      service.apply(event);
      return new WithService(balance + ((Moved) event).amount(), service);
    }
  }

  @Test
  void stateThatRefersToAChangingServiceIsNotRefused() {
    Account service = new Account();
    for (var aggregate :
        List.of(
            Aggregate.of(new WithService(0, service), WithService::apply),
            Aggregate.mutable(() -> new WithService(0, service), WithService::apply))) {
      var result = of(aggregate).update(RealNode.unique("account"), any -> List.of(new Moved(5)));

      assertThat(result.orThrow().state().balance).isEqualTo(5);
    }
  }

  @Test
  void declaredMutableStateDoesNotApplyEventTwice() {
    var sums =
        of(
            Aggregate.mutable(
                () -> new LongAccumulator(Long::sum, 0),
                (sum, event) -> {
                  sum.accumulate(1);
                  return sum;
                }));

    var result =
        sums.update(
            source,
            sum -> {
              sum.accumulate(1);
              return List.of(new Moved(1));
            });

    assertThat(result.orThrow().state().get()).isOne();
  }
}
