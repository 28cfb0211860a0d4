package bank;

import bank.AccountEvent.BonusPaid;
import bank.AccountEvent.MoneyDeposited;
import bank.AccountEvent.MoneyWithdrawn;
import io.varve.testkit.Specification;
import io.varve.testkit.VarveTest;
import org.junit.jupiter.api.Test;

@VarveTest
class WithdrawTest {
  private final AccountId ada = AccountId.named("ada");

  @Test
  void paysOutUpToTheBalance(Specification specification) {
    specification
        .given(new MoneyDeposited(ada, 100), new BonusPaid(ada, 5))
        .when(new Withdraw(ada, 105))
        .thenEvents(new MoneyWithdrawn(ada, 105));
  }

  @Test
  void rejectsAnOverdraft(Specification specification) {
    specification
        .given(new MoneyDeposited(ada, 100))
        .when(new Withdraw(ada, 130))
        .thenRejected(new Account.NotEnoughMoney(30));
  }

  @Test
  void conflictsWithAConcurrentWithdrawal(Specification specification) {
    specification
        .given(new MoneyDeposited(ada, 100))
        .meanwhile(new MoneyWithdrawn(ada, 70))
        .when(new Withdraw(ada, 70))
        .thenViolation();
  }
}
