// Accounts in a model log, whose calls take simulated time.
import assert from 'node:assert/strict';
import type { Appended, AppendOptions, Condition } from '../src/append/types.js';
import { decide } from '../src/decisions/decide.js';
import type { DecisionLog } from '../src/decisions/types.js';
import { aggregate, type Command, ConflictError, type DecideOptions, type NewEvent } from '../src/index.js';
import { Cluster } from '../src/transport/cluster.js';
import { Added, ModelLog } from './model-log.js';
import type { Simulation } from './simulation.js';

export const Balance = aggregate({ events: [Added], initial: () => 0, evolve: (sum, { data }) => sum + data });
/** Selects every account, because all amounts are even. */
export const ALL = { tags: { parity: 0 } };

export class ModelBank {
  readonly log = new ModelLog(new Cluster({ targets: '127.0.0.1:1' }), 'bank');
  runs = 0;
  reads = 0;

  constructor(private readonly simulation: Simulation) {}

  decide(command: Command, options: DecideOptions = {}): Promise<Appended | undefined> {
    const counted: Command = (decision) => (this.runs++, command(decision));
    return decide(() => this.open(options), counted, options);
  }

  /** The sum of one account or of all, in the first `length` events. */
  balance(account: string | typeof ALL, length = this.log.rows.length): number {
    const rows = this.log.rows.slice(0, length).filter(({ source }) => account === ALL || source === account);
    return rows.reduce((sum, { value }) => sum + value, 0);
  }

  open(call: DecideOptions = {}): DecisionLog {
    const { log, simulation } = this;
    const remote = async <T>(work: () => T): Promise<T> => {
      await simulation.pause();
      const result = work();
      await simulation.pause();
      return result;
    };
    return {
      cluster: log.cluster,
      state: log.state,
      call,
      reacts: false,
      read: (options) => {
        let answer: ReturnType<ModelLog['read']> | undefined;
        this.reads++;
        return {
          get head() {
            return answer?.head;
          },
          get removals() {
            return answer?.removals;
          },
          async *events() {
            answer = await remote(() => log.read(options));
            yield* answer.events();
          },
        };
      },
      head: () => remote(() => BigInt(log.rows.length)),
      source: (source) =>
        remote(() => log.events({ source }).at(-1)).then((last) => ({
          version: last?.version ?? 0n,
          lastPosition: last?.position ?? 0n,
        })),
      append: (events, options) => remote(() => this.append(events, options)),
      checkShare: () => assert.fail('the model has no shares'),
      getAppend: () => assert.fail('the model has no append ids'),
    };
  }

  holds(condition: Condition): boolean {
    if ('filter' in condition)
      return this.log.events({ ...condition, fromPosition: condition.after + 1n }).length === 0;
    return 'version' in condition && condition.version === BigInt(this.log.of(condition.source).length);
  }

  private append(events: readonly NewEvent[], { conditions = [] }: AppendOptions): Appended {
    if (!conditions.every((condition) => this.holds(condition))) throw new ConflictError([]);
    const { log } = this;
    const firstPosition = BigInt(log.rows.length + 1);
    for (const { source, data } of events) log.add(source, Number(data));
    const versions = new Map(events.map(({ source }) => [source, BigInt(log.of(source).length)]));
    const flags = { replayed: false, uncompared: false, doneBefore: false };
    return { firstPosition, lastPosition: BigInt(log.rows.length), versions, recorded: new Date(), ...flags };
  }
}
