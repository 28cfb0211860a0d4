// The event types, aggregate and command that ../../scenarios/README.md specifies.
import { z } from 'zod';
import {
  aggregate,
  type Command,
  eventType,
  hasCode,
  NewerEventError,
  Rejection,
  type VarveClient,
} from '../src/index.js';

const Added = eventType('Added', z.object({ tens: z.int() })).next(
  z.object({ amount: z.int() }),
  ({ tens }) => ({ amount: 10 * tens }),
  { formerly: ['Put'] },
);
const known = { events: [Added], ignore: ['T0'] };
const Sum = aggregate({ ...known, initial: () => 0, evolve: (sum, { data }) => sum + data.amount });

const spend =
  (amount: number): Command =>
  async (decision) => {
    if ((await decision.load(Sum, 's')) < amount) throw new Rejection('too little');
    return Added('s', { amount: -amount });
  };

export async function loadOrSpend(client: VarveClient, amount: number | undefined): Promise<string> {
  try {
    if (amount === undefined) return String(await client.load(Sum, 's'));
    return `appended ${(await client.decide(spend(amount)))?.lastPosition ?? 0n}`;
  } catch (error) {
    if (error instanceof Rejection) return 'rejected';
    if (error instanceof NewerEventError) return 'NEWER_EVENT';
    if (hasCode(error, 'FAILED_PRECONDITION')) return 'UNREADABLE';
    throw error;
  }
}

export function handle(client: VarveClient, report: (text: string) => void, signal: AbortSignal): Promise<void> {
  return client.groups.handle('g', {
    ...known,
    sources: 'all',
    on: {
      Added: ({ source, data }, { decide }) =>
        source === 'order' ? decide(spend(data.amount)) : report(`added ${data.amount}`),
    },
    batchEvents: 10,
    signal,
  });
}
