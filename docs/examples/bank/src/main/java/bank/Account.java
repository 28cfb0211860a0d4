package bank;

import bank.AccountEvent.BonusPaid;
import bank.AccountEvent.MoneyDeposited;
import bank.AccountEvent.MoneyWithdrawn;
import io.varve.client.commands.Rejection;

public record Account(long balance, boolean hasBonus) {
  static final Account EMPTY = new Account(0, false);

  record NotEnoughMoney(long missing) implements Rejection {}

  Account apply(AccountEvent event) {
    if (event instanceof MoneyDeposited deposited) {
      return new Account(balance + deposited.amount(), hasBonus);
    } else if (event instanceof MoneyWithdrawn withdrawn) {
      return new Account(balance - withdrawn.amount(), hasBonus);
    } else if (event instanceof BonusPaid bonus) {
      return new Account(balance + bonus.amount(), true);
    }
    return this;
  }

  /** Returns an event or a rejection. */
  Object withdraw(AccountId id, long amount) {
    if (amount <= 0) {
      return Rejection.because("the amount must be positive");
    }
    return amount <= balance
        ? new MoneyWithdrawn(id, amount)
        : new NotEnoughMoney(amount - balance);
  }
}
