package io.varve.testkit.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.ErasedFields;
import io.varve.client.Erasures;
import io.varve.client.EventsGoneException;
import io.varve.client.Filter;
import io.varve.client.VarveClient;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.commands.Command;
import io.varve.client.commands.Commands;
import io.varve.client.commands.Effect;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventType;
import io.varve.client.commands.Personal;
import io.varve.client.serialization.EventTypes;
import io.varve.testing.SnippetPage;
import io.varve.testkit.VarveTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The model of {@code docs/personal-data.md}. */
@VarveTest(freshLogPerTest = true)
class PersonalDataDocTest {
  @Test
  void pageShowsTheseSnippets() throws IOException {
    SnippetPage.assertShows(
        Path.of("../../docs/personal-data.md"),
        Path.of("src/test/java/io/varve/testkit/docs/PersonalDataDocTest.java"));
  }

  // snippet: personal-model
  @EventType("OwnerRegistered")
  record OwnerRegistered(String name, String email) {}

  record Owner(String name) {
    static final Aggregate<Owner> FOLD =
        Aggregate.of(OwnerRegistered.class, () -> new Owner(""), (was, e) -> new Owner(e.name()))
            .onErased(was -> new Owner("(erased)"));
  }

  sealed interface AccountEvent {}

  @EventType("AccountOpened")
  record AccountOpened(EventSourceId owner) implements AccountEvent {}

  @EventType("MoneyDeposited")
  record MoneyDeposited(long amount) implements AccountEvent {}

  @Command
  record OpenAccount(EventSourceId account, EventSourceId owner, String name, String email) {
    Effect handle() {
      return Effect.append(owner, new OwnerRegistered(name, email))
          .and(Effect.append(account, new AccountOpened(owner)));
    }
  }

  // end

  record Account(long balance) {
    static final Aggregate<Account> FOLD =
        Aggregate.of(AccountEvent.class, () -> new Account(0), Account::apply);

    Account apply(AccountEvent event) {
      return event instanceof MoneyDeposited deposited
          ? new Account(balance + deposited.amount())
          : this;
    }
  }

  @Command
  record Deposit(EventSourceId account, long amount) {
    Effect handle() {
      return Effect.append(account, new MoneyDeposited(amount));
    }
  }

  // snippet: personal-mark
  @EventType("MoneySent")
  record MoneySent(long amount, String payee, @Personal(of = "payee") Optional<String> payeeName) {}

  // end

  record Statement(long spent, String lastPayee) {
    static final Aggregate<Statement> FOLD =
        Aggregate.of(
            MoneySent.class,
            () -> new Statement(0, ""),
            (was, sent) ->
                new Statement(was.spent + sent.amount, sent.payeeName.orElse("(erased)")));
  }

  @Command
  record SendMoney(EventSourceId account, long amount, String payee, String name) {
    Effect handle() {
      return Effect.append(account, new MoneySent(amount, payee, Optional.of(name)));
    }
  }

  private final EventSourceId account = EventSourceId.of("account/7");

  @Test
  void balanceLoadsAfterTheOwnerIsErased(VarveClient client) {
    Commands commands = Commands.of(client);
    // snippet: personal-erased
    EventSourceId owner = EventSourceId.of("owner/" + UUID.randomUUID());
    commands.run(new OpenAccount(account, owner, "Ada", "ada@example.com"));
    commands.run(new Deposit(account, 100));
    assertThat(commands.load(Owner.FOLD, owner).name()).isEqualTo("Ada");

    client.erasures().erase(new Erasures.Selection.Source(owner.value()), "request-2026-114");

    assertThat(commands.load(Owner.FOLD, owner).name()).isEqualTo("(erased)");
    assertThat(commands.load(Account.FOLD, account).balance()).isEqualTo(100);
    // end
  }

  @Test
  void paymentKeepsItsAmountAfterThePayeeIsErased(VarveClient client) {
    Commands commands = Commands.of(client);
    commands.run(new SendMoney(account, 30, "person/7", "Ada"));
    assertThat(commands.load(Statement.FOLD, account)).isEqualTo(new Statement(30, "Ada"));

    // snippet: personal-erase-fields
    EventTypes types = EventTypes.of(MoneySent.class);
    Erasures.FieldReport report = client.erasures().eraseFields(types, "person/7", "request-114");
    // end

    assertThat(report.events()).isOne();
    assertThat(commands.load(Statement.FOLD, account)).isEqualTo(new Statement(30, "(erased)"));
  }

  @Test
  void fieldsCanBeErasedByTheirPointers(VarveClient client) {
    Commands commands = Commands.of(client);
    commands.run(new SendMoney(account, 30, "person/7", "Ada"));

    // snippet: personal-erase-pointers
    var selection = new Erasures.Selection.Source("account/7");
    var fields = ErasedFields.data("/payeeName").withMetadata("/ip").withTags("email");
    client.erasures().eraseFields(selection, fields, "request-114");
    // end

    assertThat(commands.load(Statement.FOLD, account)).isEqualTo(new Statement(30, "(erased)"));
  }

  @Test
  void erasingAnAccountsOwnEventStopsItsLoads(VarveClient client) {
    Commands commands = Commands.of(client);
    commands.run(new OpenAccount(account, EventSourceId.of("owner/1"), "Ada", "ada@example.com"));
    commands.run(new Deposit(account, 100));

    client
        .erasures()
        .erase(new Erasures.Selection.Matching(Filter.types("AccountOpened")), "request-1");

    assertThatThrownBy(() -> commands.load(Account.FOLD, account))
        .isInstanceOf(EventsGoneException.class);
  }
}
