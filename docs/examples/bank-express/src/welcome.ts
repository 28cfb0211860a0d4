import type { VarveClient } from 'varve-client';
import { accountEvents } from './events.ts';
import { redeem } from './vouchers.ts';

export function welcome(varve: VarveClient, signal: AbortSignal) {
  return varve.groups.handle('welcome', {
    sources: ['account/'],
    events: accountEvents,
    on: { MoneyDeposited: ({ source }, context) => context.decide(redeem(source, `welcome-${source}`)) },
    signal,
  });
}
