package bank;

import io.varve.client.commands.Commands;
import io.varve.client.commands.RejectedException;

final class Step2 {
  static void run(Commands commands) {
    AccountId ada = AccountId.named("ada");
    commands.run(new Withdraw(ada, 70));
    try {
      commands.run(new Withdraw(ada, 70));
    } catch (RejectedException e) {
      System.out.println(e.rejection() + " in " + commands.load(Account.FOLD, ada));
    }
  }
}
