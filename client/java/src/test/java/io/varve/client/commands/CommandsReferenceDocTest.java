package io.varve.client.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.NewEvent;
import io.varve.client.RealNode;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.aggregates.Aggregates;
import io.varve.client.aggregates.UpdateResult;
import io.varve.client.serialization.DecodedEvent;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.JsonEventSerializer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The snippets of {@code docs/commands-reference.md}. */
@SuppressWarnings("deprecation") // Released calls keep working.
class CommandsReferenceDocTest extends DocTest {

  @Override
  String page() {
    return "commands-reference";
  }

  public record AccountId(String value) implements EventSourceId {}

  @EventType("MoneyDeposited")
  public record MoneyDeposited(AccountId account, long amount) {}

  private static AccountId account() {
    return new AccountId(RealNode.unique("account/"));
  }

  // snippet: commands-key
  @Command
  @EventStreamType("Transactions")
  public record Deposit(@Key String account, long amount) {
    public MoneyDeposited handle() {
      return new MoneyDeposited(new AccountId(account), amount);
    }
  }

  // end

  @Test
  void eventGoesToTheKeyWithTheCommandsLabel() {
    AccountId account = account();
    appended(new Deposit(account.value(), 9));
    assertThat(events(account)).extracting(Event::streamType).containsExactly("Transactions");
  }

  // snippet: commands-sources
  @Command
  public record PayBonus(AccountId guest, AccountId host, long amount) {
    public List<EventForEventSourceId> handle() {
      return List.of(
          EventForEventSourceId.of(guest, new MoneyDeposited(guest, amount)),
          EventForEventSourceId.of(host, new MoneyDeposited(host, amount)));
    }
  }

  // end

  @Test
  void writesToSeveralSources() {
    CommandResult.Appended appended = appended(new PayBonus(account(), account(), 5L));
    assertThat(appended.versions()).hasSize(2);
  }

  // snippet: rejection
  public sealed interface Outcome permits MoneyWithdrawn, NotEnoughMoney {}

  @EventType
  public record MoneyWithdrawn(AccountId account, long amount) implements Outcome {}

  public record NotEnoughMoney(long missing) implements Outcome, Rejection {}

  @Command
  public record Withdraw(AccountId account, long amount) {
    public Outcome handle(Decision d) {
      long balance = d.fold(account, 0L, Withdraw::after);
      return balance < amount
          ? new NotEnoughMoney(amount - balance)
          : new MoneyWithdrawn(account, amount);
    }

    private static long after(long balance, DecodedEvent event) {
      return event
          .as(MoneyDeposited.class)
          .map(deposited -> balance + deposited.amount())
          .or(() -> event.as(MoneyWithdrawn.class).map(out -> balance - out.amount()))
          .orElse(balance);
    }
  }

  // end

  @Test
  void withdrawalExceedingBalanceIsRejected() {
    AccountId account = account();
    appended(new PayBonus(account, account(), 10L));
    List<CommandResult> results = new ArrayList<>();
    for (int time = 1; time <= 2; time++) {
      // snippet: types
      EventTypes types = EventTypes.of(MoneyDeposited.class, MoneyWithdrawn.class);
      Commands commands = Commands.builder(client).eventTypes(types).build();

      CommandResult result = commands.execute(new Withdraw(account, 7));
      // end
      results.add(result);
    }
    assertThat(appended(results.get(0)).concurrencyChecked()).isTrue();
    assertThat(results.get(1)).isEqualTo(new CommandResult.Rejected(new NotEnoughMoney(4L)));
  }

  @EventType("Moved")
  record MovedV1(String address) {}

  @EventType(value = "Moved", generation = 2)
  record Moved(String address, String country) {}

  @Test
  void readNewerDecodesNewerGeneration() {
    EventSourceId person = id("person");
    client.append(
        EventCodec.json(EventTypes.none())
            .encode(person.value(), new Moved("Markt 1", "Germany"))
            .build());
    // snippet: newer
    EventTypes types =
        EventTypes.builder()
            .readNewer(
                MovedV1.class, // the newest known generation
                event ->
                    Optional.of(
                        JsonEventSerializer.standard().deserialize(event.data(), MovedV1.class)))
            .build();
    // end
    assertThat(EventCodec.json(types).decodeOrThrow(events(person).get(0)).as(MovedV1.class))
        .contains(new MovedV1("Markt 1"));
  }

  @Test
  void aggregateUpdateSkipsWithdrawalExceedingBalance() {
    AccountId account = account();
    appended(new PayBonus(account, account(), 10L));
    long amount = 7L;
    List<UpdateResult<Long>> results = new ArrayList<>();
    for (int time = 1; time <= 2; time++) {
      // snippet: aggregate
      Aggregates<Long> accounts =
          Aggregates.of(
              client,
              EventTypes.of(MoneyDeposited.class, MoneyWithdrawn.class),
              Aggregate.of(
                  0L,
                  (balance, event) ->
                      event instanceof MoneyWithdrawn withdrawn
                          ? balance - withdrawn.amount()
                          : balance + ((MoneyDeposited) event).amount()));

      UpdateResult<Long> result =
          accounts.update(
              account.value(),
              balance ->
                  balance < amount
                      ? List.of() // nothing is appended: the result is Unchanged
                      : List.of(new MoneyWithdrawn(account, amount)));
      // end
      results.add(result);
      assertThat(accounts.load(account.value()).state()).isEqualTo(3L);
    }
    assertThat(results.get(0)).isInstanceOf(UpdateResult.Updated.class);
    assertThat(results.get(1)).isInstanceOf(UpdateResult.Unchanged.class);
  }

  // snippet: mutable-state
  static final class Account {
    long balance;

    Account apply(Object event) {
      if (event instanceof MoneyDeposited deposited) {
        balance += deposited.amount();
      } else if (event instanceof MoneyWithdrawn withdrawn) {
        balance -= withdrawn.amount();
      }
      return this;
    }
  }

  // end

  @Test
  void mutableAggregateRejectsAnOverdraft() {
    EventTypes types = EventTypes.of(MoneyDeposited.class, MoneyWithdrawn.class);
    AccountId account = account();
    long amount = 17L;
    // snippet: mutable
    var accounts = Aggregates.of(client, types, Aggregate.mutable(Account::new, Account::apply));
    // end
    accounts.update(account.value(), state -> List.of(new MoneyDeposited(account, 10)));

    // snippet: aggregate-rejection
    try {
      accounts.update(
          account.value(),
          state ->
              state.balance < amount
                  ? List.of(new NotEnoughMoney(amount - state.balance))
                  : List.of(new MoneyWithdrawn(account, amount)));
    } catch (RejectedException rejected) {
      print("rejected: " + rejected.rejection());
    }
    // end
    assertThat(printed).containsExactly("rejected: NotEnoughMoney[missing=7]");
  }

  // snippet: renamed
  @EventType(value = "InvoicePaid", formerly = "BillPaid")
  record InvoicePaid(long cents) {}

  // end

  @EventType(value = "BillPaid", formerly = "InvoicePaid")
  record BillPaid(long cents) {}

  @Command
  public record PayOnce(EventSourceId invoice, Runnable meanwhile) {
    public Optional<InvoicePaid> handle(Decision d) {
      boolean paid =
          d.events(Filter.types("InvoicePaid")).stream()
              .anyMatch(event -> event.as(InvoicePaid.class).isPresent());
      meanwhile.run();
      return paid ? Optional.empty() : Optional.of(new InvoicePaid(1));
    }
  }

  @Test
  void formerNameCountsInScopesAndReads() {
    EventSourceId invoice = id("invoice");
    NewEvent ofOldInstance =
        EventCodec.json(EventTypes.of(BillPaid.class))
            .encode(invoice.value(), new BillPaid(1))
            .build();
    Commands renamed =
        Commands.builder(client).eventTypes(EventTypes.of(InvoicePaid.class)).build();

    violation(renamed.execute(new PayOnce(invoice, () -> client.append(ofOldInstance).orThrow())));
    renamed.execute(new PayOnce(invoice, () -> {}));

    assertThat(events(invoice)).extracting(Event::type).containsOnly("BillPaid");
  }
}
