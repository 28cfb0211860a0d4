import { AsyncLocalStorage } from 'node:async_hooks';
import { invalid } from '../checks.js';
import { Rejection, VarveError } from '../errors.js';
import type { NewEvent } from '../events.js';
import { checkCanMatch, foldPending, type PendingEvent, pendingIn, toPending } from '../model/new-events.js';
import type { Loaded, Selected, StateLog } from '../model/state-loader.js';
import type { Caller } from '../shares.js';
import type { Attempt } from './attempt.js';
import type { Command, Decision } from './types.js';

/** The decision whose command has started the current code. */
const deciding = new AsyncLocalStorage<RunningDecision | undefined>();

/**
 * Returns the decision whose command is running and has made the current call, if any.
 *
 * @internal
 */
export function currentDecision(): (Decision & { readonly log: StateLog }) | undefined {
  const decision = deciding.getStore();
  return decision?.isDeciding ? decision : undefined;
}

/**
 * Returns a command that runs these in order. Each one's loads see the events of those before it, and all events commit
 * together. If one rejects, the whole command does.
 */
export function sequence(...commands: readonly Command[]): Command {
  for (const [index, command] of commands.entries())
    if (typeof command !== 'function') throw invalid(`commands[${index}]`, 'must be a function');
  return (decision) => {
    // Not instanceof: the client may be of another copy of the package.
    if (!('runInSequence' in decision)) throw invalid('decision', 'must be one that decide() has passed');
    return (decision as RunningDecision).runInSequence(commands);
  };
}

/**
 * What one command gets: the reads of an attempt, followed by the events of the commands before it.
 *
 * @internal
 */
export class RunningDecision implements Decision {
  readonly attempt: number;
  private readonly loads: Loaded<unknown>[] = [];
  /** The events of each sequence that the command has run. */
  private readonly sequences: PendingEvent[][] = [];
  private unfinished = 0;
  isDeciding = true;

  constructor(
    private readonly reads: Attempt,
    private readonly pending: readonly PendingEvent[] = [],
  ) {
    this.attempt = reads.number;
  }

  get log(): StateLog {
    return this.reads.log;
  }

  /** Returns the command's events. */
  async run(command: Command): Promise<NewEvent[]> {
    let decided;
    try {
      decided = await deciding.run(this, command, this);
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
    this.warnIfLoadedTwice(events);
    return events;
  }

  runInSequence(commands: readonly Command[]): Promise<NewEvent[]> {
    return this.track(async (own) => {
      const events: NewEvent[] = [];
      const added: PendingEvent[] = [];
      const loads: Loaded<unknown>[] = [];
      for (const command of commands) {
        const step = new RunningDecision(this.reads, [...own.pending, ...added]);
        const decided = await step.run(command);
        added.push(...toPending(decided, events.length));
        events.push(...decided);
        loads.push(...step.loads);
      }
      own.loads.push(...loads.filter((load, index) => !isRepeated(load, index, loads)));
      own.sequences.push(added);
      return events;
    });
  }

  /** Bound, so that a command can destructure it. */
  readonly load: Decision['load'] = (aggregate, what) =>
    this.track(async (own) => {
      const loaded = await this.reads.load(aggregate, what);
      own.loads.push(loaded as Loaded<unknown>);
      return foldPending(loaded, loaded.state, own.pendingIn(loaded.selected, loaded.reached)).state;
    });

  version(source: string): Promise<bigint> {
    return this.track(async (own) => {
      const version = await this.reads.version(source);
      return version + BigInt(own.pendingIn({ source }, version).length);
    });
  }

  hasShare(caller: Caller, source: string, access: string): Promise<boolean> {
    return this.track(async () => {
      if (access !== 'read' && access !== 'readAndAppend')
        throw invalid('access', `must be read or readAndAppend, but is ${access}`);
      const check = await this.reads.checkShare(caller, source);
      return check.access === access || check.access === 'readAndAppend';
    });
  }

  private pendingIn(selected: Selected, reached: bigint): PendingEvent[] {
    checkCanMatch(selected, this.pending);
    return pendingIn(selected, reached, this.pending);
  }

  /** That is what two commands do when they are called with one decision, and neither sees the other's events. */
  private warnIfLoadedTwice(events: readonly NewEvent[]): void {
    const repeated = this.loads.filter(isRepeated);
    const pending = repeated.length > 0 ? toPending(events) : [];
    const changed = repeated.find(({ selected, reached }) => {
      const count = (some: readonly PendingEvent[]) => pendingIn(selected, reached, some).length;
      return count(pending) > Math.max(1, ...this.sequences.map(count));
    });
    if (!changed) return;
    const names = changed.aggregate.events.map(({ type }) => type).join(', ');
    const message = `a command loads a state of ${names} twice and appends several events to it, which neither load has seen: load it once, or combine commands with sequence()`;
    this.log.cluster.warnOnce(new VarveError('FAILED_PRECONDITION', message));
  }

  /** A step of a sequence may use the outer command's decision, as in `sequence(first, () => second(decision))`. */
  private async track<T>(reading: (own: RunningDecision) => Promise<T>): Promise<T> {
    const current = deciding.getStore();
    const own = current?.reads === this.reads ? current : this;
    own.unfinished++;
    try {
      // The decision's own calls of the client are not the command's.
      return await deciding.run(undefined, reading, own);
    } finally {
      own.unfinished--;
    }
  }
}

function isRepeated(load: Loaded<unknown>, index: number, loads: readonly Loaded<unknown>[]): boolean {
  return loads.findIndex(({ aggregate, key }) => aggregate === load.aggregate && key === load.key) < index;
}
