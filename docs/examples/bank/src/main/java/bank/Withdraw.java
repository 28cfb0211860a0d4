package bank;

import io.varve.client.commands.Command;
import io.varve.client.commands.Decision;

@Command
public record Withdraw(AccountId account, long amount) {
  public Object handle(Decision decision) {
    Account current =
        decision.fold(
            account,
            Account.EMPTY,
            (state, event) -> event.as(AccountEvent.class).map(state::apply).orElse(state));
    return current.withdraw(account, amount);
  }
}
