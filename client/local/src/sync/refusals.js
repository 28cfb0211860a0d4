// @ts-check
import { plainError } from '../errors.js';
import { pendingUnits } from '../events/entries.js';
import { isUnder } from '../events/scope.js';
import { writablePrefixes } from './grants.js';
/** @import { Entry } from '../events/entries.js' */
/** @import { Intents } from '../intents/intents.js' */
/** @import { Rejections } from '../outbox/rejections.js' */
/** @import { Places } from '../store/places.js' */
/** @import { Store } from '../store/store.js' */
/** @import { Grants } from './grants.js' */

const UNGRANTED = {
  code: 'PERMISSION_DENIED',
  status: 403,
  detail: 'this client has no grant or share to append to its source',
};

/**
 * The sequence number of the first intent without a verdict. That verdict may share the source of any later event.
 * @type {(deps: {intents: Intents}, run: Entry[]) => number}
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
const isPrematureDenial = ({ code, clientSeq }, run, undecided) =>
  code === 'PERMISSION_DENIED' && clientSeq > undecided && run.findIndex(({ seq }) => seq === clientSeq) > 0;

/**
 * @typedef {object} Refusal
 * @property {number} seq the first of the refused unit
 * @property {Entry} [entry] the one that the gateway has named
 * @property {any} problem
 * @property {{clientSeq: number}[]} [others] the problems of the run's later events that the log would refuse too
 */

/**
 * Rejects the refused unit, and with it all units of the outbox that would be refused one by one.
 * @param {{store: Store, places: Places, intents: Intents, grants: Grants, rejections: Rejections}} deps
 * @param {Entry[]} run that begins with that unit
 * @param {Refusal} refusal
 * @param {AbortSignal} signal
 */
async function rejectRefused(deps, run, { seq, entry: named, problem, others = [] }, signal) {
  const { store, places, grants, rejections } = deps;
  const isDenied = problem.code === 'PERMISSION_DENIED';
  const isTypeDenied = isDenied && problem.field?.endsWith('.type');
  const limits = {
    maxEvents: Infinity,
    maxBytes: Infinity,
    isOurs: (/** @type {Entry} */ { gateways }) => places.isOurs({ gateways }),
  };
  const backlog = isDenied ? (await store.unsent(limits)).run : run;
  if (backlog[0]?.bufferId !== run[0].bufferId) return;
  const undecided = firstUndecidedIntent(deps, backlog);
  const problems = new Map([
    [seq, problem],
    ...others.map((other) => /** @type {const} */ ([other.clientSeq, plainError(other)])),
  ]);
  const namedType = isTypeDenied && named && JSON.parse(named.body).type;
  /** @param {Entry} entry */
  const isDeniedAlike = (entry) =>
    isDenied &&
    entry.seq < undecided &&
    entry.source === named?.source &&
    (!isTypeDenied || JSON.parse(entry.body).type === namedType);
  const units = pendingUnits(backlog).map((unit) => ({
    unit,
    problem: unit.map((entry) => (isDeniedAlike(entry) ? problem : problems.get(entry.seq))).find(Boolean),
  }));
  const refused = units.filter((one) => one.problem);
  if (refused.length > 0) await rejections.reject(refused);

  const rest = units.filter((one) => !one.problem && one.unit[0].seq < undecided);
  if (!isDenied || isTypeDenied || rest.length === 0) return;
  const writable = (await grants.fetch().then(
    () => grants.state && writablePrefixes(grants.state),
    () => undefined,
  )) ?? [''];
  const denied = rest.filter(({ unit }) => unit.some(({ source }) => !isUnder(writable, source)));
  if (denied.length > 0 && !signal.aborted)
    await rejections.reject(denied.map(({ unit }) => ({ unit, problem: UNGRANTED })));
}

export { firstUndecidedIntent, isPrematureDenial, rejectRefused };
