import { createHash } from 'node:crypto';
import { VarveError } from '../errors.js';
import type { TypedHandlers } from '../model/typed-handlers.js';
import type { ReadModelTables, Sql } from './read-model-tables.js';

type Selection = Pick<TypedHandlers<[never, string]>, 'sources' | 'names' | 'known' | 'otherwise'>;

/** @internal */
export interface Adopter {
  readonly name: string;
  readonly description: string;
  readonly options: { adoptCheckpoints?: boolean };
  readonly handlers: Selection;
  readonly sql: ReadModelTables;
  covers(log: string): boolean;
}

/**
 * Returns whether a read model continues from a projection's checkpoints, and throws if it has some but must not.
 *
 * @internal
 */
export async function checkAdoption(model: Adopter, sql: Sql): Promise<boolean> {
  const { name, description, options, handlers } = model;
  const logs = await model.sql.projectionLogs(sql);
  if (logs.length === 0) return false;
  const refusal = (problem: string) =>
    new VarveError('FAILED_PRECONDITION', `${description} finds a projection's checkpoints${problem}`, {
      field: 'adoptCheckpoints',
    });
  if (!options.adoptCheckpoints)
    throw refusal(': to continue from them, stop the projection and set adoptCheckpoints; or choose another name');
  const other = logs.find((log) => !model.covers(log));
  if (other !== undefined)
    throw refusal(` of the log ${other}, which it does not read: set log or logPrefix as the projection did`);
  const digest = await model.sql.projectionFilter(sql);
  if (digest !== undefined && !coveringDigests(handlers).includes(digest))
    throw refusal(
      `, but its filter may have omitted events that the read model handles: match sources and handlers to that filter, or rebuild under a new name. If it selected all of them, or once the handlers skip what it did not select, run: DELETE FROM varve_log_checkpoint WHERE log = '${name}' AND projection = '$filter'`,
    );
  return true;
}

/** Only a filter's digest is stored, so this lists those of the usual filters that select all handled events. */
function coveringDigests(handlers: Selection): string[] {
  const handled = handlers.names(true);
  const declared = [...handled, ...handlers.names(false)];
  const itemLists = [handled, declared, [...declared, ...handlers.known.ignored]].flatMap((types) => [
    [types],
    types.map((type) => [type]),
  ]);
  return [[], ...(handlers.otherwise ? [] : itemLists)].flatMap((items) => [
    digestOf(items, []),
    digestOf(items, handlers.sources),
  ]);
}

/**
 * The stored digest of a filter. The empty parts stand for an item's four labels and its tags, and for `exceptTypes`.
 *
 * @param items the types of each item of `anyOf`
 */
function digestOf(items: readonly string[][], sourcePrefixes: readonly string[]): string {
  const hash = (text: string) => createHash('sha256').update(text).digest('hex').slice(0, 32);
  const ofSet = (values: readonly string[]) => hash([...new Set(values.map(hash))].sort().join(''));
  const anyOf = items.map((types) => hash('').repeat(4) + ofSet(types) + ofSet([]));
  return hash([anyOf, [], sourcePrefixes].map(ofSet).join(''));
}
