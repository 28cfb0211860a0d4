package bank;

import io.varve.client.commands.EventTag;
import io.varve.client.commands.EventType;

public sealed interface AccountEvent {
  long amount();

  @EventType("MoneyDeposited")
  record MoneyDeposited(AccountId account, long amount) implements AccountEvent {}

  @EventType("MoneyWithdrawn")
  record MoneyWithdrawn(AccountId account, long amount) implements AccountEvent {}

  @EventType("VoucherRedeemed")
  record VoucherRedeemed(AccountId account, @EventTag("voucher") String code, long amount)
      implements AccountEvent {}
}
