package io.varve.faults;

import io.varve.client.aggregates.Aggregate;
import io.varve.client.commands.Command;
import io.varve.client.commands.Decision;
import io.varve.client.commands.EventForEventSourceId;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventType;
import io.varve.client.commands.Key;
import io.varve.client.commands.Rejection;
import io.varve.client.serialization.DecodedEvent;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** The bank workload: transfers between accounts must preserve the total balance. */
final class Bank {

  static final EventCodec CODEC = EventCodec.json(EventTypes.of(AccountEvent.class));

  private static final Aggregate<Long> BALANCE =
      Aggregate.of(AccountEvent.class, () -> 0L, (sum, event) -> sum + change(event));

  /** Counts transfer decisions, including those repeated after a conflict. */
  static final AtomicLong DECISIONS = new AtomicLong();

  private Bank() {}

  sealed interface AccountEvent {}

  @EventType("AccountOpened")
  record AccountOpened(long amount) implements AccountEvent {}

  /**
   * Money left an account.
   *
   * @param transfer the transfer's id
   */
  @EventType("MoneySent")
  record MoneySent(String transfer, String to, long amount) implements AccountEvent {}

  /**
   * Money arrived at an account.
   *
   * @param transfer the transfer's id
   */
  @EventType("MoneyReceived")
  record MoneyReceived(String transfer, String from, long amount) implements AccountEvent {}

  /** Opens an account with some money. */
  @Command
  record OpenAccount(EventSourceId account, long amount) {
    Object handle(Decision decision) {
      return decision.exists(account)
          ? Rejection.because(account.value() + " exists")
          : new AccountOpened(amount);
    }
  }

  /** Moves money if the balance allows, conditional on the debited account's version. */
  @Command
  record Transfer(String id, @Key EventSourceId from, EventSourceId to, long amount) {
    Object handle(Decision decision) {
      DECISIONS.incrementAndGet();
      long balance = decision.load(BALANCE, from);
      if (balance < amount) {
        return Rejection.because(from.value() + " has " + balance);
      }
      return List.of(
          EventForEventSourceId.of(from, new MoneySent(id, to.value(), amount)),
          EventForEventSourceId.of(to, new MoneyReceived(id, from.value(), amount)));
    }
  }

  /** Returns an event's effect on its account's balance. */
  static long change(DecodedEvent event) {
    return change(
        event
            .as(AccountEvent.class)
            .orElseThrow(() -> new AssertionError("no event of a bank: " + event.event())));
  }

  private static long change(AccountEvent event) {
    return switch (event) {
      case AccountOpened opened -> opened.amount();
      case MoneySent sent -> -sent.amount();
      case MoneyReceived received -> received.amount();
    };
  }
}
