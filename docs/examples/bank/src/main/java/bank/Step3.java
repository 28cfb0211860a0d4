package bank;

import io.varve.client.commands.Commands;

final class Step3 {
  static void run(Commands commands) {
    AccountId ada = AccountId.named("ada");
    AccountId bob = AccountId.named("bob");
    commands.run(new Transfer(ada, bob, 10));
    commands.run(new RedeemVoucher(bob, "spring"));
    System.out.println(commands.execute(new RedeemVoucher(ada, "spring")));
  }
}
