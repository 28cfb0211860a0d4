package bank;

import bank.AccountEvent.BonusPaid;
import bank.AccountEvent.MoneyDeposited;
import io.varve.client.Filter;
import io.varve.client.GroupSettings;
import io.varve.client.VarveClient;
import io.varve.client.aggregates.Aggregates;
import io.varve.client.groups.GroupConsumer;
import java.util.List;

final class Step5 {
  static void run(VarveClient varve, Aggregates<Account> accounts) {
    Filter deposits = Filter.types("MoneyDeposited").under(AccountId.PREFIX);
    try (GroupConsumer consumer =
        GroupConsumer.builder(varve, "bonuses")
            .createIfMissing(GroupSettings.defaults().withFilter(deposits))
            .eventTypes(AccountEvent.TYPES)
            .on(
                MoneyDeposited.class,
                (deposit, delivered) ->
                    delivered.update(accounts, account -> bonus(account, deposit)))
            .untilIdle()
            .start()) {
      consumer.done().join();
    }
    System.out.println(accounts.load(AccountId.named("ada").value()).state());
  }

  private static List<BonusPaid> bonus(Account account, MoneyDeposited deposit) {
    return account.hasBonus() ? List.of() : List.of(new BonusPaid(deposit.account(), 5));
  }
}
