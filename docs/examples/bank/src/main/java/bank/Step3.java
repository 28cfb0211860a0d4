package bank;

import io.varve.client.VarveClient;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.aggregates.Aggregates;
import java.util.List;

final class Step3 {
  static Aggregates<Account> accounts(VarveClient varve) {
    return Aggregates.of(
        varve,
        AccountEvent.TYPES,
        Aggregate.of(Account.EMPTY, (account, event) -> account.apply((AccountEvent) event)));
  }

  static void run(Aggregates<Account> accounts) {
    AccountId ada = AccountId.named("ada");
    accounts.update(ada.value(), account -> List.of(account.withdraw(ada, 10))).orThrow();
    System.out.println(accounts.load(ada.value()).state());
  }
}
