import type { Appended } from '../append/types.js';
import { integer } from '../checks.js';
import { ConflictError, hasCode } from '../errors.js';
import { Backoff, sleep } from '../waiting.js';
import { Attempt } from './attempt.js';
import { isFailedCall, isRefusal } from './failures.js';
import type { Command, DecideOptions, DecisionLog } from './types.js';

/** A run has appended nothing, and its states may have been stale. It is repeated, and does not count as an attempt. */
const UNPROVEN = Symbol('unproven');

/**
 * @param open gives each attempt a log whose identity stays the same
 * @internal
 */
export async function decide(
  open: () => DecisionLog,
  decider: Command,
  options: DecideOptions,
): Promise<Appended | undefined> {
  const attempts = integer('attempts', options.attempts ?? 20, 1, 1_000_000);
  const { appendId } = options;
  const backoff = new Backoff();
  for (let number = 1, mayGuess = attempts > 1; ; mayGuess = false) {
    const log = open();
    const attempt = new Attempt(number, mayGuess, log, options);
    try {
      const landed = appendId && (await log.getAppend(appendId));
      const outcome = landed ?? (await decideOnce(log, decider, attempt, options));
      if (outcome !== UNPROVEN) return outcome;
    } catch (error) {
      // The id is in use if the same command, decided elsewhere, has just landed.
      const overtaken =
        error instanceof ConflictError ||
        (log.state.isForgotten && hasCode(error, 'LOG_IDENTITY_MISMATCH')) ||
        (appendId && hasCode(error, 'APPEND_ID_REUSED'));
      if (!overtaken || number === attempts) throw error;
      await sleep(number++ === 1 ? 0 : backoff.next(), log.signals);
    }
  }
}

async function decideOnce(
  log: DecisionLog,
  decider: Command,
  attempt: Attempt,
  options: DecideOptions,
): Promise<Appended | undefined | typeof UNPROVEN> {
  const { conditions } = attempt;
  const call = { conditions, signal: options.signal, timeoutMs: options.timeoutMs };

  // Several reads may show different moments, and a repeated command or reaction may have read its own events.
  // An append without events tells whether a refusal rests on either.
  async function checkReads(): Promise<Appended | undefined | typeof UNPROVEN> {
    if (attempt.isUnproven) return UNPROVEN;
    const checked = conditions.length > (log.reacts ? 0 : 1) ? await log.append([], call) : undefined;
    return checked?.doneBefore ? checked : options.appendId && log.getAppend(options.appendId);
  }

  let events, committed;
  try {
    [events, committed] = await attempt.run(decider);
  } catch (refusal) {
    const done = attempt.isUnproven || !isFailedCall(refusal) ? await checkReads() : undefined;
    if (done) return done;
    throw refusal;
  }
  if (events.length === 0) return checkReads();
  try {
    const appended = await log.append(events, { ...call, appendId: options.appendId });
    committed(appended);
    return appended;
  } catch (error) {
    if (attempt.isUnproven && (error instanceof ConflictError || isRefusal(error))) return UNPROVEN;
    throw error;
  }
}
