package bank;

import bank.AccountEvent.VoucherRedeemed;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.commands.Command;
import io.varve.client.commands.Decision;
import io.varve.client.commands.Effect;
import io.varve.client.serialization.DeclaredTag;

@Command
public record RedeemVoucher(AccountId account, String code) {
  static final DeclaredTag<String> VOUCHER =
      DeclaredTag.of(VoucherRedeemed.class, "voucher", String.class);
  static final Aggregate<Boolean> USED =
      Aggregate.of(VoucherRedeemed.class, () -> false, (used, event) -> true);

  public Effect handle(Decision decision) {
    return decision.load(USED, VOUCHER.filter(code))
        ? Effect.reject("the voucher is used")
        : Effect.append(account, new VoucherRedeemed(account, code, 5));
  }
}
