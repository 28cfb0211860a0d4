import { AsyncLocalStorage } from 'node:async_hooks';
import { isDeepStrictEqual } from 'node:util';
import type { Appended, AppendId, AppendOptions, Condition } from './append/types.js';
import { atMostOne, integer, invalid } from './checks.js';
import { ConflictError, hasCode, Rejection, VarveError } from './errors.js';
import { type NewEvent, OwnType, type RecordedEvent } from './events.js';
import { copyFilter, indexNames } from './filter-messages.js';
import type { Filter, Selection } from './filters.js';
import type { Aggregate, StateSelection } from './model/aggregate.js';
import type { ReadableEventType } from './model/event-type.js';
import { foldNewEvents } from './model/new-events.js';
import { type Loaded, loadState, type StateLog } from './model/state-loader.js';
import type { CallOptions } from './options.js';
import { checkShape, SHAPES } from './shapes.js';
import type { Caller, ShareCheck } from './shares.js';
import { Backoff, type Signals, sleep } from './waiting.js';

/**
 * Reads for one attempt of a decision. All that it reads becomes a condition of the append.
 * @sealed
 */
export interface Decision {
  /** Counts the attempts, from 1. */
  readonly attempt: number;
  /** All events of a source, or all that match a filter of `anyOf`, oldest first. */
  read(what: { source: string } | { filter: Filter }): Promise<RecordedEvent[]>;
  /** A source's version, without reading its events; `0n` if it has none. */
  version(source: string): Promise<bigint>;
  /** Whether the shares of a caller, such as an intent, give at least this access. See `Log.checkShare`. */
  hasShare(caller: Caller, source: string, access: 'read' | 'readAndAppend'): Promise<boolean>;
}

/** Reads, and returns the events to append, or none. It runs again after a conflict, so it must have no other effect. */
export type Decider = (decision: Decision) => Promise<NewEvent | readonly NewEvent[]> | NewEvent | readonly NewEvent[];

/** A decision that can also load aggregates. */
export interface CommandDecision extends Decision {
  /**
   * Returns the current state of a source, or of the events with declared tags or of a filter. The state is the
   * caller's own copy, and does not include the events that this decision will append. In a command's first run, a
   * source's state may be stale. Unless that run commits, it is repeated on current states.
   *
   * @throws NewerEventError at a type or generation that the aggregate does not know
   */
  readonly load: <S, E extends ReadableEventType>(aggregate: Aggregate<S, E>, what: StateSelection<E>) => Promise<S>;
}

/** A {@link Decider} that can load aggregates. It rejects by throwing a `Rejection`. */
export interface Command {
  (decision: CommandDecision): ReturnType<Decider>;
  /** As of any function. With a property, a method that takes only a `Decider` can still override `decide`. */
  readonly name: string;
}

/** Here `timeoutMs` holds for each read and append. */
export interface DecideOptions extends CallOptions {
  /** How often to decide before the last `ConflictError` is thrown, 1 to 1,000,000. Default: 20. */
  attempts?: number;
  /** Whether `read` returns events of the types `OwnType.ERASED` and `OwnType.MISSING`. Otherwise it throws `EVENTS_GONE`. */
  includeGone?: boolean;
  /** If an append with this id has landed, its answer is returned and nothing is decided. */
  appendId?: AppendId;
}

/**
 * What a decision needs of a log.
 *
 * @internal
 */
export interface DecisionLog extends StateLog {
  signals: Signals;
  /** Whether appends are reactions, which the log may answer as done before. */
  reacts: boolean;
  version(source: string): Promise<bigint>;
  checkShare(caller: Caller, source: string): Promise<ShareCheck>;
  append(events: readonly NewEvent[], options: AppendOptions): Promise<Appended>;
  getAppend(id: AppendId): Promise<Appended | undefined>;
}

/** A run has appended nothing, and its states may have been stale. It is repeated, and does not count as an attempt. */
const UNPROVEN = Symbol('unproven');
const REFUSALS = [
  'EVENTS_GONE',
  'INVALID_ARGUMENT',
  'PERMISSION_DENIED',
  'FAILED_PRECONDITION',
  'SCOPE_TOO_WIDE',
  'STORAGE_FULL',
];

/** The attempt whose decider has started the current code. */
const deciding = new AsyncLocalStorage<Attempt | undefined>();

/**
 * Returns the decision whose decider is running and has made the current call, if any.
 *
 * @internal
 */
export function currentDecision(): (CommandDecision & { readonly log: StateLog }) | undefined {
  const attempt = deciding.getStore();
  return attempt?.isDeciding ? attempt : undefined;
}

class Attempt implements CommandDecision {
  readonly conditions: Condition[] = [];
  private readonly loads: Loaded<unknown>[] = [];
  private unfinished = 0;
  isDeciding = true;
  /** Whether a state may be stale, so that only a committed append proves it. */
  isUnproven = false;

  constructor(
    readonly attempt: number,
    private readonly mayGuess: boolean,
    readonly log: DecisionLog,
    private readonly options: DecideOptions,
  ) {}

  /** Returns the decider's events, which later loads can fold, and the function to call once they have committed. */
  async run(decider: Command): Promise<[readonly NewEvent[], (appended: Appended) => void]> {
    let decided;
    try {
      decided = await deciding.run(this, decider, this);
    } finally {
      this.isDeciding = false;
    }
    if (decided instanceof Rejection) throw decided;
    if (this.unfinished > 0)
      throw invalid('decider', `returned while ${this.unfinished} of its reads were under way; await them`);
    if (typeof decided !== 'object')
      throw invalid(
        'append.events[0]',
        `a decider must return events, or [] for none, but its result is of type ${typeof decided}`,
      );
    const events = [decided].flat();
    return [events, foldNewEvents(this.loads, events)];
  }

  /** Bound, so that a command can destructure it. */
  readonly load: CommandDecision['load'] = (aggregate, what) =>
    this.track(async () => {
      const guess = this.mayGuess && typeof what === 'string' ? await this.guess(aggregate, what) : undefined;
      const loaded = guess ?? (await loadState(this.log, aggregate, what, 'decision'));
      const { selected, reached } = loaded;
      if (selected.filter) this.scope(selected.filter, reached);
      else this.expect(selected.source, reached);
      this.loads.push(loaded as Loaded<unknown>);
      return loaded.state;
    });

  read(what: { source: string } | { filter: Filter }): Promise<RecordedEvent[]> {
    return this.track(async () => {
      checkShape('what', what, SHAPES.decisionRead);
      atMostOne(what as Selection, 'source', 'filter');
      const selection = 'filter' in what ? { filter: copyFilter(what.filter) } : { source: what.source };
      if (!selection.filter && !selection.source) throw invalid('source', 'a decision reads a source or a filter');
      this.log.cluster.warnIfUnrestricted(what);
      const read = this.log.read({ ...selection, tellMissing: true });
      const events = [];
      for await (const event of read.events()) events.push(event);
      if (selection.filter) this.scope(selection.filter, read.head ?? 0n);
      else this.expect(selection.source, events.at(-1)?.version ?? 0n);
      const gone = this.options.includeGone
        ? undefined
        : events.find(({ type }) => type === OwnType.ERASED || type === OwnType.MISSING);
      if (gone) {
        const how =
          gone.type === OwnType.ERASED
            ? `the event at position ${gone.position} is erased`
            : `events up to position ${gone.position} have expired`;
        const narrow =
          selection.source === undefined && gone.type === OwnType.MISSING
            ? '. An expired event may have matched the filter: it had a tag of the same name or a value in the index, or it expired before the index was ready or format level 8 was active. To narrow the filter, add its event types, source type or source'
            : '';
        throw new VarveError(
          'EVENTS_GONE',
          `the decision reads ${selection.source ?? 'a filter'}, but ${how}; set includeGone to decide all the same${narrow}`,
        );
      }
      return events;
    });
  }

  version(source: string): Promise<bigint> {
    return this.track(async () => {
      const version = await this.log.version(source);
      this.expect(source, version);
      return version;
    });
  }

  hasShare(caller: Caller, source: string, access: string): Promise<boolean> {
    return this.track(async () => {
      if (access !== 'read' && access !== 'readAndAppend')
        throw invalid('access', `must be read or readAndAppend, but is ${access}`);
      const check = await this.log.checkShare(caller, source);
      for (const condition of check.conditions) this.expect(condition.source, condition.version);
      return check.access === access || check.access === 'readAndAppend';
    });
  }

  /** Returns undefined if stale events may have failed the load: a decider may catch that, and no append would prove it. */
  private async guess<S>(aggregate: Aggregate<S>, source: string): Promise<Loaded<S> | undefined> {
    try {
      const loaded = await loadState(this.log, aggregate, source, 'guess');
      this.isUnproven = true;
      return loaded;
    } catch (error) {
      if (isFailedCall(error)) throw error;
      return undefined;
    }
  }

  /** The earliest read of a filter covers the later ones. */
  private scope(filter: Filter, after: bigint): void {
    const known = this.conditions.some(
      (other) => 'filter' in other && other.after <= after && isDeepStrictEqual(other.filter, filter),
    );
    if (!known) this.conditions.push({ filter, after });
    // A scope after position 0 does not conflict with the drop of an index.
    if (after === 0n && indexNames(filter).length > 0) this.expect('_varve/indexes', 0n);
  }

  /** Two different versions of one source both stay, so that the append conflicts. */
  private expect(source: string, version: bigint): void {
    const known = this.conditions.some(
      (other) => 'version' in other && other.source === source && other.version === version,
    );
    if (!known) this.conditions.push({ source, version });
  }

  private async track<T>(reading: () => Promise<T>): Promise<T> {
    this.unfinished++;
    try {
      // The decision's own calls of the client are not the decider's.
      return await deciding.run(undefined, reading);
    } finally {
      this.unfinished--;
    }
  }
}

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

/** Whether a call has committed nothing, for a reason that other events could have avoided. */
function isRefusal(error: unknown): boolean {
  return error instanceof VarveError && REFUSALS.includes(error.code);
}

function isFailedCall(error: unknown): boolean {
  return error instanceof VarveError && !isRefusal(error);
}
