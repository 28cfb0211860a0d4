package bank;

import bank.AccountEvent.MoneyDeposited;
import io.varve.client.commands.Command;
import io.varve.client.commands.Effect;

@Command
public record Deposit(AccountId account, long amount) {
  public Effect handle() {
    return amount > 0
        ? Effect.append(account, new MoneyDeposited(account, amount))
        : Effect.reject("the amount must be positive");
  }
}
