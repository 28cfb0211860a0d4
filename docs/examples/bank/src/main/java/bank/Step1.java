package bank;

import io.varve.client.VarveClient;
import io.varve.client.commands.Commands;

final class Step1 {
  static void run(VarveClient varve) {
    AccountId ada = AccountId.named("ada");
    Commands.of(varve).execute(new Deposit(ada, 100)).orThrow();
    System.out.println(ada.value() + " is at version " + varve.version(ada.value()));
  }
}
