package bank;

import bank.AccountEvent.MoneyDeposited;
import bank.AccountEvent.MoneyWithdrawn;
import io.varve.client.commands.Command;
import io.varve.client.commands.Decision;
import io.varve.client.commands.Effect;

@Command
public record Transfer(AccountId from, AccountId to, long amount) {
  public Effect handle(Decision decision) {
    if (amount <= 0) {
      return Effect.reject("the amount must be positive");
    }
    long balance = decision.load(Account.FOLD, from).balance();
    return amount <= balance
        ? Effect.append(from, new MoneyWithdrawn(from, amount))
            .and(Effect.append(to, new MoneyDeposited(to, amount)))
        : Effect.reject(new Withdraw.NotEnoughMoney(amount - balance));
  }
}
