// @ts-check
import { writablePrefixes } from './grants.js';
import { pendingUnits } from '../events/entries.js';
import { isUnder } from '../events/scope.js';
/** @import { Client } from '../client.js' */
/** @import { Entry } from '../events/entries.js' */

const UNGRANTED = { code: 'PERMISSION_DENIED', status: 403, detail: 'this client has no grant or share to append to its source' };

/**
 * The sequence number of the first intent without a verdict. That verdict may share the source of any later event.
 * @type {(client: Client, run: Entry[]) => number}
 */
const firstUndecidedIntent = ({ intents }, run) => {
  // The message about another tab's intent may arrive after its entry was read.
  let first = run.find(({ intent, state }) => intent && state === 'pending')?.seq ?? Infinity;
  for (const { state, bufferId, seq, position } of intents.records.values()) {
    if (state !== 'pending') continue;
    if (bufferId === run[0].bufferId) first = Math.min(first, seq);
    else if (position !== undefined) return 0;
  }
  return first;
};

/**
 * The gateway waits for earlier verdicts before it denies the first event of a run, but not a later one.
 * @type {(error: {code: string, clientSeq: number}, run: Entry[], undecided: number) => boolean}
 */
const isPrematureDenial = ({ code, clientSeq }, run, undecided) => code === 'PERMISSION_DENIED' && clientSeq > undecided && run.findIndex(({ seq }) => seq === clientSeq) > 0;

/**
 * Rejects the refused unit. If its source is denied, also rejects the units of the run that would be denied one by one.
 * @type {(client: Client, run: Entry[], refusal: {seq: number, source?: string, problem: any}, signal: AbortSignal) => Promise<void>}
 */
const rejectRefused = async (client, run, { seq, source, problem }, signal) => {
  const { grants, rejections } = client;
  const isSourceDenied = problem.code === 'PERMISSION_DENIED' && !problem.field?.endsWith('.type');
  const undecided = firstUndecidedIntent(client, run);
  const units = pendingUnits(run).filter(([first]) => first.seq === seq || (isSourceDenied && first.seq < undecided));
  /** @param {Entry[]} unit */
  const isRefused = (unit) => unit.some((entry) => entry.seq === seq || entry.source === source);
  if (units.some(isRefused)) await rejections.reject(units.filter(isRefused), problem);
  if (units.every(isRefused)) return;
  const writable = await grants.fetch().then(() => grants.state && writablePrefixes(grants.state), () => undefined) ?? [''];
  const denied = units.filter((unit) => !isRefused(unit) && unit.some((entry) => !isUnder(writable, entry.source)));
  if (denied.length > 0 && !signal.aborted) await rejections.reject(denied, UNGRANTED);
};

export { firstUndecidedIntent, isPrematureDenial, rejectRefused };
