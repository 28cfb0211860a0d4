import { eventType } from 'varve-client';
import { z } from 'zod';

const money = z.object({ account: z.string(), amount: z.int() });

export const MoneyDeposited = eventType('MoneyDeposited', money);
export const MoneyWithdrawn = eventType('MoneyWithdrawn', money);
export const VoucherRedeemed = eventType('VoucherRedeemed', money.extend({ code: z.string() }), {
  tags: { voucher: (data) => data.code },
});

export const accountEvents = [MoneyDeposited, MoneyWithdrawn, VoucherRedeemed];
