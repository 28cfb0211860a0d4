// Orders the transactions of this process's read models that may be on one connection. On SQLite, a check inside the
// transaction would be too late: a second BEGIN fails, and the ROLLBACK after it ends the other read model's batch.
import { clock } from '../clock.js';
import { sleep } from '../waiting.js';

/** What a read model knows of its database. Its first transaction supplies the optional fields. */
export interface Database {
  readonly transaction: unknown;
  isPostgres?: boolean;
  connection?: unknown;
}

export interface Turn {
  readonly database: Database;
  /** Only polls have one. */
  readonly deadline: number | undefined;
  readonly createdAt: number;
  readonly ended: Promise<unknown>;
}

/** How long a starting read model and the others wait for each other, although they may share nothing. */
const UNKNOWN_DATABASE_MS = 5_000;
const MAX_TIMER_MS = 2 ** 31 - 1;
const turns = new Set<Turn>();

export async function inTurn<R>(
  database: Database,
  deadline: number | undefined,
  work: (turn: Turn) => Promise<R>,
): Promise<R> {
  let end!: () => void;
  const turn = { database, deadline, createdAt: clock.now(), ended: new Promise<void>((resolve) => (end = resolve)) };
  const earlier = [...turns];
  turns.add(turn);
  try {
    for (const other of earlier)
      while (turns.has(other) && clock.now() < yieldsUntil(turn, other)) {
        if (clock.now() >= (deadline ?? Infinity)) throw new Error('another transaction is using the connection');
        await waitForEnd(other, deadline ?? yieldsUntil(turn, other));
      }
    return await work(turn);
  } finally {
    turns.delete(turn);
    end();
  }
}

export function writes(turn: Turn): boolean {
  return turn.deadline === undefined;
}

/** Reaching the deadline is no error. */
export async function waitForEnd(turn: Turn, deadline = Infinity): Promise<void> {
  const over = new AbortController();
  await Promise.race([turn.ended, sleep(Math.min(MAX_TIMER_MS, Math.max(0, deadline - clock.now())), [over.signal])]);
  over.abort();
}

/** The time until which a turn waits for an earlier one; 0 if it need not. */
function yieldsUntil(turn: Turn, earlier: Turn): number {
  const [mine, theirs] = [turn.database, earlier.database];
  if (mine === theirs && writes(turn)) return Infinity;
  if (mine.isPostgres || theirs.isPostgres) return 0;
  const [unknown, alsoUnknown] = [earlier, turn].filter(({ database }) => database.isPostgres === undefined);
  if (!alsoUnknown && mine.transaction === theirs.transaction) return Infinity;
  if (!unknown) return mine.connection === theirs.connection ? Infinity : 0;
  return writes(turn) && writes(earlier) ? unknown.createdAt + UNKNOWN_DATABASE_MS : 0;
}
