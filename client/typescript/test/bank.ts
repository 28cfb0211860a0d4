// The declarations that the tests of the typed API share.
import { z } from 'zod';
import { aggregate, type Command, eventType, Rejection } from '../src/index.js';

const money = z.object({ amount: z.int() });
export const Deposited = eventType('Deposited', money, { formerly: ['PaidIn'] });
export const Withdrawn = eventType('Withdrawn', money);
export const Redeemed = eventType('Redeemed', money.extend({ code: z.string() }), {
  tags: { voucher: (data) => data.code },
});
export const events = [Deposited, Withdrawn, Redeemed];

export const Account = aggregate({
  events,
  ignore: ['Viewed'],
  initial: () => ({ balance: 0 }),
  evolve: ({ balance }, { type, data }) => ({ balance: balance + (type === 'Withdrawn' ? -data.amount : data.amount) }),
});
export const Used = aggregate({ events: [Redeemed], initial: () => false, evolve: () => true });

export class NotEnoughMoney extends Rejection {
  constructor(readonly missing: number) {
    super('not enough money');
  }
}

export const withdraw =
  (account: string, amount: number): Command =>
  async (decision) => {
    const { balance } = await decision.load(Account, account);
    if (amount > balance) throw new NotEnoughMoney(amount - balance);
    return Withdrawn(account, { amount });
  };

export const redeem =
  (account: string, code: string): Command =>
  async (decision) => {
    if (await decision.load(Used, { tags: { voucher: code } })) throw new Rejection('used');
    return Redeemed(account, { code, amount: 5 });
  };
