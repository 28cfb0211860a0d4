import { test } from 'node:test';
import { given } from 'varve-client/testing';
import { transfer } from './account.ts';
import { MoneyDeposited, MoneyWithdrawn } from './events.ts';
import { redeem } from './vouchers.ts';

const [ada, bob] = ['account/ada', 'account/bob'];
const adaHas100 = MoneyDeposited(ada, { account: ada, amount: 100 });

await test('a transfer changes both accounts', () =>
  given(adaHas100)
    .when(transfer(ada, bob, 100))
    .thenEvents(
      MoneyWithdrawn(ada, { account: ada, amount: 100 }),
      MoneyDeposited(bob, { account: bob, amount: 100 }),
    ));

await test('a transfer cannot overdraw', () =>
  given(adaHas100)
    .when(transfer(ada, bob, 130))
    .thenRejected('30 missing'));

await test('concurrent use of a voucher conflicts', () =>
  given().meanwhile(redeem(bob, 'spring')).when(redeem(ada, 'spring')).thenConflict());
