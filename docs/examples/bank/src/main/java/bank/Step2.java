package bank;

import io.varve.client.RetryPolicy;
import io.varve.client.VarveClient;
import io.varve.client.commands.Commands;
import io.varve.client.commands.RejectedException;

final class Step2 {
  static void run(VarveClient varve) {
    Commands commands =
        Commands.builder(varve)
            .eventTypes(AccountEvent.TYPES)
            .retry(RetryPolicy.defaults())
            .build();
    for (int i = 0; i < 2; i++) {
      try {
        commands.execute(new Withdraw(AccountId.named("ada"), 70)).orThrow();
        System.out.println("paid out 70");
      } catch (RejectedException e) {
        System.out.println("refused: " + e.rejection());
      }
    }
  }
}
