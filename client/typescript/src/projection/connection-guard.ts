import { nextTurn } from '../clock.js';

const ENDS_TRANSACTION = /^\s*(commit|end|abort|rollback(?!(\s+(work|transaction))?\s+to\b))\b/i;

export const ENDS_ITS_TRANSACTION = "commits or rolls back its checkpoint's transaction: use a savepoint";

/**
 * Calls a handler, and watches what it does with a connection that is like those of `pg`. This replaces methods during
 * the call, because a proxy would not be the application's object.
 *
 * @param misuse fails the handler, for what could corrupt the tables
 */
export async function guardConnection(
  connection: object,
  handle: () => Promise<void>,
  misuse: (what: string) => never,
): Promise<void> {
  const pending = new Set<Promise<unknown>>();

  function query(send: () => unknown, statement: unknown): unknown {
    const sql: unknown =
      typeof statement === 'string' ? statement : (statement as { text?: unknown } | undefined)?.text;
    if (typeof sql === 'string' && ENDS_TRANSACTION.test(sql)) misuse(ENDS_ITS_TRANSACTION);
    const result = send();
    if (result instanceof Promise) {
      const finished = () => pending.delete(result);
      pending.add(result);
      result.then(finished, finished);
    }
    return result;
  }

  const closing = (name: string) => intercept(connection, name, () => misuse(`calls ${name}() on its connection`));
  const restore = [intercept(connection, 'query', query), closing('release'), closing('end')];
  try {
    await handle();
    if (pending.size > 0) misuse('has returned before its statement has finished: await each one');
  } finally {
    // Otherwise they would run among the next event's statements.
    while (pending.size > 0) await Promise.allSettled(pending).then(nextTurn);
    for (const undo of restore) undo();
  }
}

/** Returns the function that puts the method back. */
function intercept(
  target: object,
  name: string,
  around: (call: () => unknown, first: unknown) => unknown,
): () => unknown {
  const original: unknown = Reflect.get(target, name);
  if (typeof original !== 'function') return () => undefined;
  Reflect.set(target, name, (...parameters: unknown[]) =>
    around(() => original.apply(target, parameters), parameters[0]),
  );
  return () => Reflect.set(target, name, original);
}
