package io.varve.testkit.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
import io.varve.testing.SnippetPage;
import io.varve.testkit.VarveTest;
import java.io.IOException;
import java.nio.file.Path;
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
