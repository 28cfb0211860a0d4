package io.varve.testkit.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.EventsGoneException;
import io.varve.client.VarveClient;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.commands.Command;
import io.varve.client.commands.Commands;
import io.varve.client.commands.Decision;
import io.varve.client.commands.Effect;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventType;
import io.varve.testing.SnippetPage;
import io.varve.testkit.Specification;
import io.varve.testkit.VarveTest;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Runs the recipe for closing the books in {@code docs/modelling.md}. */
@VarveTest(freshLogPerTest = true)
class ClosingTheBooksDocTest {
  private static final EventSourceId ADA = EventSourceId.of("account/ada");

  // snippet: closing-the-books
  @EventType("PeriodClosed")
  record PeriodClosed(int period) {}

  sealed interface Entry {
    long cents();
  }

  @EventType("CarriedForward")
  record CarriedForward(long cents) implements Entry {}

  @EventType("Booked")
  record Booked(long cents) implements Entry {}

  static final Aggregate<Integer> OPEN_PERIOD =
      Aggregate.of(PeriodClosed.class, () -> 1, (open, closed) -> closed.period() + 1);
  static final Aggregate<Long> BALANCE =
      Aggregate.of(Entry.class, () -> 0L, (sum, entry) -> sum + entry.cents());

  static EventSourceId books(EventSourceId account, int period) {
    return EventSourceId.of("books/" + account.value() + "/" + period);
  }

  @Command
  record Book(EventSourceId account, long cents) {
    Effect handle(Decision decision) {
      EventSourceId open = books(account, decision.load(OPEN_PERIOD, account));
      return decision.load(BALANCE, open) + cents < 0
          ? Effect.reject("not enough money")
          : Effect.append(open, new Booked(cents));
    }
  }

  @Command
  record Close(EventSourceId account, int period) {
    Effect handle(Decision decision) {
      if (decision.load(OPEN_PERIOD, account) != period) {
        return Effect.reject("that period is not open");
      }
      long balance = decision.load(BALANCE, books(account, period));
      return Effect.append(account, new PeriodClosed(period))
          .and(Effect.append(books(account, period + 1), new CarriedForward(balance)));
    }
  }

  // end

  // snippet: closing-the-books-trim
  static void trim(VarveClient client, Commands commands, EventSourceId account, int period) {
    if (period >= commands.load(OPEN_PERIOD, account)) {
      throw new IllegalStateException("that period is not closed");
    }
    String source = books(account, period).value();
    long version = client.version(source);
    if (version > 0) {
      client.rules().trim(source, version);
    }
  }

  // end

  @Test
  void pageShowsTheseSnippets() throws IOException {
    SnippetPage.assertShows(
        Path.of("../../docs/modelling.md"),
        Path.of("src/test/java/io/varve/testkit/docs/ClosingTheBooksDocTest.java"));
  }

  @Test
  void accountContinuesAfterItsClosedPeriodHasExpired(VarveClient client) {
    Commands commands = Commands.of(client);
    commands.run(new Book(ADA, 100));
    commands.run(new Book(ADA, -30));
    commands.run(new Close(ADA, 1));

    trim(client, commands, ADA, 1);

    Commands restarted = Commands.of(client);
    assertThatThrownBy(() -> restarted.run(new Book(ADA, -71))).hasMessageContaining("money");
    restarted.run(new Book(ADA, -20));
    assertThat(restarted.load(BALANCE, books(ADA, 2))).isEqualTo(50);
    assertThatThrownBy(() -> restarted.run(new Close(ADA, 1))).hasMessageContaining("not open");
    assertThatThrownBy(() -> restarted.load(BALANCE, books(ADA, 1)))
        .isInstanceOf(EventsGoneException.class);
  }

  @Test
  void trimAcceptsAnEmptyPeriodAndRefusesTheOpenOne(VarveClient client) {
    Commands commands = Commands.of(client);
    commands.run(new Close(ADA, 1));
    commands.run(new Book(ADA, 100));

    trim(client, commands, ADA, 1);

    assertThatThrownBy(() -> trim(client, commands, ADA, 2)).hasMessageContaining("not closed");
    assertThat(Commands.of(client).load(BALANCE, books(ADA, 2))).isEqualTo(100);
  }

  @Test
  void bookingConflictsWithAConcurrentClosing(Specification specification) {
    specification
        .given(Effect.append(books(ADA, 1), new Booked(100)))
        .meanwhile(new Close(ADA, 1))
        .when(new Book(ADA, 5))
        .thenViolation();
  }

  @Test
  void closingConflictsWithAConcurrentBooking(Specification specification) {
    specification.given().meanwhile(new Book(ADA, 5)).when(new Close(ADA, 1)).thenViolation();
  }
}
