package bank;

import io.varve.client.commands.Command;
import io.varve.client.commands.Decision;
import io.varve.client.commands.Effect;

@Command
public record Transfer(AccountId from, AccountId to, long amount) {
  public Effect handle(Decision decision) {
    return new Withdraw(from, amount).handle(decision).and(new Deposit(to, amount).handle());
  }
}
