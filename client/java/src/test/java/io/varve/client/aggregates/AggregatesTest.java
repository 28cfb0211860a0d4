package io.varve.client.aggregates;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.AppendId;
import io.varve.client.Erasures;
import io.varve.client.EventStream;
import io.varve.client.EventsGoneException;
import io.varve.client.InvalidArgumentException;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.RealNode;
import io.varve.client.RetryPolicy;
import io.varve.client.SchemaMode;
import io.varve.client.VarveClient;
import io.varve.client.commands.EventType;
import io.varve.client.commands.RejectedException;
import io.varve.client.commands.Rejection;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.NewerEventException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@SuppressWarnings("deprecation") // Released calls keep working.
class AggregatesTest {

  @RegisterExtension static final RealNode NODE = new RealNode();

  @EventType
  record Deposited(int amount) {}

  @EventType
  record Withdrawn(int amount) {}

  private static final EventTypes TYPES = EventTypes.of(Deposited.class, Withdrawn.class);

  /** Counts how many events it was asked to fold. */
  private static class Balance implements Aggregate<Integer> {
    final AtomicInteger folded = new AtomicInteger();

    @Override
    public Integer initial() {
      return 0;
    }

    @Override
    public Integer apply(Integer balance, Object event) {
      folded.incrementAndGet();
      if (event instanceof Deposited deposited) {
        return balance + deposited.amount();
      }
      return balance - ((Withdrawn) event).amount();
    }

    @Override
    public String sourceType() {
      return "Account";
    }
  }

  private final VarveClient client = NODE.client();
  private final Balance balance = new Balance();
  private final Aggregates<Integer> accounts = Aggregates.of(client, TYPES, balance);
  private final String account = RealNode.unique("account");

  private static <S> UpdateResult.Updated<S> updated(UpdateResult<S> result) {
    assertThat(result).isInstanceOf(UpdateResult.Updated.class);
    return (UpdateResult.Updated<S>) result;
  }

  private void deposit(String source, int amount) {
    client
        .append(NewEvent.builder(source, "Deposited").data("{\"amount\":" + amount + "}").build())
        .orThrow();
  }

  @Test
  void emptySourceLoadsInitialState() {
    assertThat(accounts.load(account)).isEqualTo(new AggregateState<>(account, 0, 0, 0));
  }

  @Test
  void updateAppendsEventsAndReturnsNewState() {
    UpdateResult.Updated<Integer> result =
        updated(
            accounts.update(
                account, balance -> List.of(new Deposited(10), new Withdrawn(3 + balance))));
    assertThat(result.after().state()).isEqualTo(7);
    assertThat(result.after().version()).isEqualTo(2);
    assertThat(result.after().position()).isEqualTo(result.appended().lastPosition());
    assertThat(result.attempts()).isEqualTo(1);
    assertThat(accounts.load(account)).isEqualTo(result.after());
    try (EventStream events = client.read(ReadOptions.ofSource(account))) {
      assertThat(events.stream()).allMatch(event -> event.sourceType().equals("Account"));
    }
  }

  @Test
  void loadSeesEventsOfOtherWriters() {
    deposit(account, 5);
    assertThat(accounts.load(account).state()).isEqualTo(5);
    deposit(account, 6);
    assertThat(accounts.load(account).state()).isEqualTo(11);
  }

  @Test
  void cachedLoadFoldsOnlyNewEvents() {
    for (int i = 0; i < 10; i++) {
      deposit(account, 1);
    }
    accounts.load(account);
    deposit(account, 1);
    balance.folded.set(0);
    assertThat(accounts.load(account).state()).isEqualTo(11);
    assertThat(balance.folded).hasValue(1);
  }

  @Test
  void updateOnStaleCacheRetriesAfterConflict() {
    accounts.load(account);
    deposit(account, 5);
    List<Integer> seen = new ArrayList<>();
    UpdateResult.Updated<Integer> result =
        updated(
            accounts.update(
                account,
                balance -> {
                  seen.add(balance);
                  return List.of(new Withdrawn(balance));
                }));
    assertThat(seen).containsExactly(0, 5);
    assertThat(result.attempts()).isEqualTo(2);
    assertThat(result.after().state()).isZero();
  }

  @Test
  void noOpOrExceptionOnStaleCacheIsRetriedOnFreshState() {
    accounts.load(account);
    deposit(account, 5);
    // On the cached state there would be nothing to do, or a refusal.
    assertThat(
            accounts.update(
                account, balance -> balance >= 5 ? List.of(new Withdrawn(5)) : List.of()))
        .isInstanceOf(UpdateResult.Updated.class);
    deposit(account, 5);
    assertThat(
            accounts.update(
                account,
                balance -> {
                  if (balance < 5) {
                    throw new IllegalStateException("not enough");
                  }
                  return List.of(new Withdrawn(5));
                }))
        .isInstanceOf(UpdateResult.Updated.class);
  }

  @Test
  void refusedAppendOnStaleCacheIsRetriedOnFreshState() {
    client.logs().create(account);
    VarveClient log = client.log(account);
    log.schemas().add("Withdrawn", "{\"properties\":{\"amount\":{\"minimum\":1}}}");
    log.schemas().setMode(SchemaMode.ENFORCE);
    Aggregates<Integer> own = Aggregates.of(log, TYPES, balance);
    Function<Integer, List<?>> payOut = amount -> List.of(new Withdrawn(amount));
    own.update(account, amount -> List.of(new Deposited(0)));
    Aggregates.of(log, TYPES, balance).update(account, amount -> List.of(new Deposited(100)));

    assertThat(updated(own.update(account, payOut)).after().state()).isZero();
    assertThatThrownBy(() -> own.update(account, payOut))
        .isInstanceOf(InvalidArgumentException.class);
  }

  @Test
  void updateWithoutRetriesReadsFirst() {
    Aggregates<Integer> once =
        Aggregates.builder(client, TYPES, balance).retry(RetryPolicy.none()).build();
    deposit(account, 1);
    once.load(account);
    deposit(account, 5);

    assertThat(
            updated(once.update(account, amount -> List.of(new Withdrawn(amount)))).after().state())
        .isZero();
  }

  @Test
  void decisionWithoutEventsReturnsUnchanged() {
    deposit(account, 5);
    UpdateResult<Integer> result = accounts.update(account, balance -> List.of());
    assertThat(result).isInstanceOf(UpdateResult.Unchanged.class);
    assertThat(((UpdateResult.Unchanged<Integer>) result).current().state()).isEqualTo(5);
    assertThat(client.version(account)).isEqualTo(1);
  }

  @Test
  void decisionExceptionPropagatesToCaller() {
    IllegalStateException refusal = new IllegalStateException("closed");
    assertThatThrownBy(() ->
            accounts.update(
                account,
                balance -> {
                  throw refusal;
                }))
        .isSameAs(refusal);
    assertThat(client.version(account)).isZero();
  }

  @Test
  void updateReturnsConflictAfterMaxAttempts() {
    Aggregates<Integer> thrice =
        Aggregates.builder(client, TYPES, balance)
            .retry(RetryPolicy.defaults().withMaxAttempts(3))
            .build();
    UpdateResult<Integer> result =
        thrice.update(
            account,
            balance -> {
              deposit(account, 1);
              return List.of(new Withdrawn(1));
            });
    assertThat(result).isInstanceOf(UpdateResult.Conflict.class);
    UpdateResult.Conflict<Integer> conflict = (UpdateResult.Conflict<Integer>) result;
    assertThat(conflict.attempts()).isEqualTo(3);
    assertThat(conflict.failed().get(0).foundVersion()).isEqualTo(3);
    assertThat(client.version(account)).isEqualTo(3);
  }

  @Test
  void concurrentUpdatesAreNotLost() throws Exception {
    Aggregates<Integer> retrying =
        Aggregates.builder(client, TYPES, balance).retry(RetryPolicy.defaults()).build();
    ExecutorService threads = Executors.newFixedThreadPool(8);
    try {
      List<CompletableFuture<Void>> running = new ArrayList<>();
      for (int i = 0; i < 8; i++) {
        running.add(
            CompletableFuture.runAsync(
                () -> {
                  for (int n = 0; n < 10; n++) {
                    updated(retrying.update(account, balance -> List.of(new Deposited(1))));
                  }
                },
                threads));
      }
      for (CompletableFuture<Void> one : running) {
        one.get(60, TimeUnit.SECONDS);
      }
    } finally {
      threads.shutdownNow();
    }
    assertThat(retrying.load(account).state()).isEqualTo(80);
    assertThat(client.version(account)).isEqualTo(80);
  }

  @Test
  void unknownEventTypeIsPassedToApplyUnknown() {
    List<String> unknown = new ArrayList<>();
    Aggregates<Integer> watching =
        Aggregates.of(
            client,
            TYPES,
            new Balance() {
              @Override
              public Integer applyUnknown(Integer state, io.varve.client.Event event) {
                unknown.add(event.type());
                return state;
              }
            });
    deposit(account, 5);
    client.append(NewEvent.builder(account, "Audited").build());
    deposit(account, 6);
    assertThat(watching.load(account).state()).isEqualTo(11);
    assertThat(watching.load(account).version()).isEqualTo(3);
    assertThat(unknown).containsExactly("Audited");
  }

  private void depositByANewerProgram(String source) {
    client
        .append(
            NewEvent.builder(source, "Deposited")
                .data("{\"cents\":600}")
                .metadata("{\"eventGeneration\":2}")
                .build())
        .orThrow();
  }

  @Test
  void newerEventGenerationFailsLoadAndUpdate() {
    deposit(account, 5);
    assertThat(accounts.load(account).state()).isEqualTo(5);
    depositByANewerProgram(account);
    assertThatThrownBy(() -> accounts.load(account))
        .isInstanceOf(NewerEventException.class)
        .hasMessageContaining("event type 'Deposited' has generation 2")
        .hasMessageContaining("(source '" + account + "', version 2)")
        .hasMessageContaining("the newest that this program knows is 1");
    // The first attempt uses the cached state and conflicts.
    assertThatThrownBy(() -> accounts.update(account, state -> List.of(new Withdrawn(state))))
        .isInstanceOf(NewerEventException.class);
    assertThatThrownBy(() ->
            Aggregates.of(client, TYPES, Aggregate.of(0, (count, event) -> count + 1))
                .load(account))
        .isInstanceOf(NewerEventException.class);
    assertThat(client.version(account)).isEqualTo(2);
  }

  @Test
  void applyUnknownCanHandleNewerEventGeneration() {
    Aggregates<Integer> watching =
        Aggregates.of(
            client,
            TYPES,
            new Balance() {
              @Override
              public Integer applyUnknown(Integer state, io.varve.client.Event event) {
                return state + event.data().size();
              }
            });
    deposit(account, 5);
    depositByANewerProgram(account);
    assertThat(watching.load(account).state()).isEqualTo(5 + "{'cents':600}".length());
  }

  @Test
  void aggregateCanBeDefinedByFoldFunction() {
    Aggregates<Integer> counts =
        Aggregates.of(client, TYPES, Aggregate.of(0, (count, event) -> count + 1));
    deposit(account, 5);
    deposit(account, 5);
    assertThat(counts.load(account).state()).isEqualTo(2);
  }

  @Test
  void gapKeepsTheSnapshotUnlessAnErasureFollows() throws Exception {
    JdbcDataSource h2 = new JdbcDataSource();
    h2.setURL("jdbc:h2:mem:" + account + ";DB_CLOSE_DELAY=-1");
    var store = JdbcSnapshotStore.of(h2, "account", Integer.class).createTable();
    Supplier<Aggregates<Integer>> restarted =
        () -> Aggregates.builder(client, TYPES, balance).snapshots(store, 3).build();
    Aggregates<Integer> running = restarted.get();
    for (int i = 0; i < 5; i++) {
      running.update(account, state -> List.of(new Deposited(1)));
    }
    client.rules().trim(account, 4);

    assertThatThrownBy(() -> restarted.get().load(account)).isInstanceOf(EventsGoneException.class);
    assertThat(store.load(account)).map(Snapshot::state).hasValue(3);

    client.erasures().erase(new Erasures.Selection.Source(account), "asked");
    assertThatThrownBy(() -> restarted.get().load(account)).isInstanceOf(EventsGoneException.class);
    assertThat(store.load(account)).isEmpty();
  }

  @Test
  void updateWithAppendIdIsIdempotent() {
    AppendId id = client.newAppendId();
    Function<Integer, List<?>> once = state -> state == 0 ? List.of(new Deposited(5)) : List.of();
    // The retry overtakes the first attempt, after that has read the state.
    AtomicBoolean overtaken = new AtomicBoolean();
    UpdateResult.Updated<Integer> first =
        updated(
            accounts.update(
                account,
                id,
                state -> {
                  if (!overtaken.getAndSet(true)) {
                    updated(Aggregates.of(client, TYPES, balance).update(account, id, once));
                  }
                  return List.of(new Deposited(6));
                }));
    UpdateResult.Updated<Integer> again = updated(accounts.update(account, id, once));

    assertThat(List.of(first, again))
        .allMatch(result -> result.appended().replayed() && result.after().state() == 5);
    assertThatThrownBy(() -> accounts.update("other", id, once))
        .hasMessageContaining("another source");
  }

  @Test
  void forLogIsolatesStatePerLog() {
    String log = RealNode.unique("tenant");
    client.logs().create(log);

    accounts.update(account, state -> List.of(new Deposited(1)));
    accounts.forLog(log).update(account, state -> List.of(new Deposited(2), new Deposited(3)));

    assertThat(accounts.forLog(log).load(account).state()).isEqualTo(5);
    assertThat(accounts.load(account).state()).isOne();
    assertThatThrownBy(() -> snapshotting(new Snapshots(), balance).forLog(log))
        .hasMessageContaining("would mix");
  }

  @Test
  void loadsAsOfAPositionOrTime() {
    var first = updated(accounts.update(account, state -> List.of(new Deposited(1))));
    var second = updated(accounts.update(account, state -> List.of(new Deposited(2))));
    long position = first.after().position();
    Instant time = first.appended().recorded();

    assertThat(accounts.loadAsOf(account, position)).isEqualTo(first.after());
    assertThat(accounts.loadAsOf(account, time)).isEqualTo(first.after());
    assertThat(accounts.loadAsOf(account, position - 1).version()).isZero();
    assertThat(accounts.loadAsOf(account, time.minusNanos(1)).version()).isZero();
    assertThat(accounts.loadAsOf(account, Long.MAX_VALUE)).isEqualTo(second.after());

    deposit(account, 4);
    client.rules().trim(account, 2);
    assertThatThrownBy(() -> accounts.loadAsOf(account, position))
        .isInstanceOf(EventsGoneException.class);
    assertThatThrownBy(() -> accounts.loadAsOf(account, time))
        .isInstanceOf(EventsGoneException.class);
  }

  @Test
  void oldReleaseNeitherDecidesNorSnapshotsPastADeferredType() {
    Snapshots store = new Snapshots();
    Aggregates<Integer> old =
        Aggregates.builder(client, EventTypes.of(Deposited.class).ignoring("Audited"), balance)
            .snapshots(store, 1)
            .deferUnknownTypes()
            .build();
    client.append(NewEvent.builder(account, "Audited").build());
    old.update(account, state -> List.of(new Deposited(5)));
    accounts.update(account, state -> List.of(new Withdrawn(2)));

    assertThatThrownBy(() -> old.update(account, state -> List.of(new Deposited(1))))
        .isInstanceOf(NewerEventException.class);
    assertThat(snapshotting(store, balance).load(account).state()).isEqualTo(3);
  }

  record Total(int sum) {}

  record TotalAndLast(int sum, Optional<Integer> last) {}

  @Test
  void snapshotThatLacksAFieldIsUsedOnlyIfEventsHaveExpired() throws Exception {
    JdbcDataSource h2 = new JdbcDataSource();
    h2.setURL("jdbc:h2:mem:" + account + ";DB_CLOSE_DELAY=-1");
    deposit(account, 5);
    JdbcSnapshotStore.of(h2, "account", Total.class)
        .createTable()
        .save(account, new Snapshot<>(new Total(5), 1, 1, client.head().logIdentity(), 1));
    Aggregate<TotalAndLast> fold =
        Aggregate.of(
            new TotalAndLast(0, Optional.empty()),
            (state, event) -> {
              int amount = ((Deposited) event).amount();
              return new TotalAndLast(state.sum() + amount, Optional.of(amount));
            });
    var upgraded =
        Aggregates.builder(client, TYPES, fold)
            .snapshots(JdbcSnapshotStore.of(h2, "account", TotalAndLast.class), 100);

    assertThat(upgraded.build().load(account).state().last()).hasValue(5);
    client.rules().trim(account, 1);
    assertThat(upgraded.build().load(account).state())
        .isEqualTo(new TotalAndLast(5, Optional.empty()));
  }

  // ---- the cache ----

  @Test
  void evictedSourceIsFoldedAgain() {
    Aggregates<Integer> one = Aggregates.builder(client, TYPES, balance).cacheSize(1).build();
    deposit(account, 5);
    one.load(account);
    one.load(RealNode.unique("other"));
    balance.folded.set(0);
    assertThat(one.load(account).state()).isEqualTo(5);
    assertThat(balance.folded).hasValue(1);
  }

  // ---- snapshots ----

  private static final class Snapshots implements SnapshotStore<Integer> {
    final Map<String, Snapshot<Integer>> stored = new ConcurrentHashMap<>();
    final List<Long> saved = new ArrayList<>();
    boolean broken;

    @Override
    public Optional<Snapshot<Integer>> load(String source) throws Exception {
      refuseIfBroken();
      return Optional.ofNullable(stored.get(source));
    }

    @Override
    public void save(String source, Snapshot<Integer> snapshot) throws Exception {
      refuseIfBroken();
      saved.add(snapshot.version());
      stored.put(source, snapshot);
    }

    private void refuseIfBroken() throws Exception {
      if (broken) {
        throw new java.io.IOException("no disk");
      }
    }
  }

  private Aggregates<Integer> snapshotting(Snapshots store, Aggregate<Integer> fold) {
    return Aggregates.builder(client, TYPES, fold).snapshots(store, 5).build();
  }

  @Test
  void loadFoldsOnlyEventsAfterSnapshot() {
    Snapshots store = new Snapshots();
    Aggregates<Integer> writing = snapshotting(store, balance);
    for (int i = 0; i < 12; i++) {
      writing.update(account, state -> List.of(new Deposited(1)));
    }
    assertThat(store.saved).containsExactly(5L, 10L);

    Balance after = new Balance();
    Aggregates<Integer> restarted = snapshotting(store, after);
    assertThat(restarted.load(account).state()).isEqualTo(12);
    assertThat(after.folded).hasValue(2);
  }

  @Test
  void snapshotOfOtherFoldVersionOrLogIsIgnored() {
    Snapshots store = new Snapshots();
    for (int i = 0; i < 6; i++) {
      deposit(account, 1);
    }
    snapshotting(store, balance).load(account);
    Balance changed =
        new Balance() {
          @Override
          public int foldVersion() {
            return 2;
          }
        };
    snapshotting(store, changed).load(account);
    assertThat(changed.folded).hasValue(6);
    assertThat(store.stored.get(account).foldVersion()).isEqualTo(2);

    store.stored.put(account, new Snapshot<>(4711, 3, 3, UUID.randomUUID(), 1));
    Balance other = new Balance();
    assertThat(snapshotting(store, other).load(account).state()).isEqualTo(6);
    assertThat(other.folded).hasValue(6);
  }

  @Test
  void loadSucceedsWhenSnapshotStoreFails() {
    Snapshots store = new Snapshots();
    store.broken = true;
    for (int i = 0; i < 6; i++) {
      deposit(account, 1);
    }
    assertThat(snapshotting(store, balance).load(account).state()).isEqualTo(6);
  }

  @Test
  void zeroCacheSizeOrSnapshotIntervalIsRejected() {
    Aggregates.Builder<Integer> builder = Aggregates.builder(client, TYPES, balance);
    assertThatThrownBy(() -> builder.cacheSize(0)).hasMessageContaining("1 to 10000000: 0");
    assertThatThrownBy(() -> builder.snapshots(new Snapshots(), 0))
        .hasMessageContaining("at least 1: 0");
  }

  @Test
  void rejectionAmongEventsAppendsNothingAndUsesFreshState() {
    accounts.update(account, any -> List.of(new Deposited(1)));
    deposit(account, 2);

    assertThatThrownBy(() ->
            accounts.update(
                account, sum -> List.of(new Withdrawn(5), Rejection.because("only " + sum))))
        .isInstanceOfSatisfying(
            RejectedException.class,
            e -> assertThat(e.rejection()).isEqualTo(Rejection.because("only 3")));
    assertThat(client.version(account)).isEqualTo(2);
  }
}
