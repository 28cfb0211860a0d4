package bank;

import bank.AccountEvent.MoneyWithdrawn;
import io.varve.client.commands.Command;
import io.varve.client.commands.Decision;
import io.varve.client.commands.Effect;
import io.varve.client.commands.Rejection;

@Command
public record Withdraw(AccountId account, long amount) {
  record NotEnoughMoney(long missing) implements Rejection {}

  public Effect handle(Decision decision) {
    if (amount <= 0) {
      return Effect.reject("the amount must be positive");
    }
    long balance = decision.load(Account.FOLD, account).balance();
    return amount <= balance
        ? Effect.append(account, new MoneyWithdrawn(account, amount))
        : Effect.reject(new NotEnoughMoney(amount - balance));
  }
}
