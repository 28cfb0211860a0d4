package bank;

import bank.AccountEvent.MoneyWithdrawn;
import io.varve.client.aggregates.Aggregate;

public record Account(long balance) {
  static final Aggregate<Account> FOLD =
      Aggregate.of(AccountEvent.class, () -> new Account(0), Account::apply);

  Account apply(AccountEvent event) {
    long change = event instanceof MoneyWithdrawn ? -event.amount() : event.amount();
    return new Account(balance + change);
  }
}
