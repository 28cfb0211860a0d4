import { aggregate, type Command, Rejection } from 'varve-client';
import { VoucherRedeemed } from './events.ts';

const Used = aggregate({ events: [VoucherRedeemed], initial: () => false, evolve: () => true });

export function redeem(account: string, code: string): Command {
  return async (decision) => {
    if (await decision.load(Used, { tags: { voucher: code } })) throw new Rejection('the voucher is used');
    return VoucherRedeemed(account, { account, code, amount: 5 });
  };
}
