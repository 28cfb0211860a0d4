package bank;

import bank.AccountEvent.MoneyDeposited;
import bank.AccountEvent.MoneyWithdrawn;
import io.varve.testkit.Specification;
import io.varve.testkit.VarveTest;
import org.junit.jupiter.api.Test;

@VarveTest
class BankTest {
  private final AccountId ada = AccountId.named("ada");
  private final AccountId bob = AccountId.named("bob");

  @Test
  void transferChangesBothAccounts(Specification specification) {
    specification
        .given(new MoneyDeposited(ada, 100))
        .when(new Transfer(ada, bob, 100))
        .thenEvents(new MoneyWithdrawn(ada, 100), new MoneyDeposited(bob, 100));
  }

  @Test
  void transferCannotOverdraw(Specification specification) {
    specification
        .given(new MoneyDeposited(ada, 100))
        .when(new Transfer(ada, bob, 130))
        .thenRejected(new Withdraw.NotEnoughMoney(30));
  }

  @Test
  void concurrentUseOfAVoucherConflicts(Specification specification) {
    specification
        .given()
        .meanwhile(new RedeemVoucher(bob, "spring"))
        .when(new RedeemVoucher(ada, "spring"))
        .thenViolation();
  }
}
