package bank;

import bank.AccountEvent.MoneyDeposited;
import io.varve.client.commands.Command;
import io.varve.client.commands.Rejection;

@Command
public record Deposit(AccountId account, long amount) {
  public Object handle() {
    return amount > 0
        ? new MoneyDeposited(account, amount)
        : Rejection.because("the amount must be positive");
  }
}
