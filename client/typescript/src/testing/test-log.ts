import { randomUUID } from 'node:crypto';
import { invalid } from '../checks.js';
import type { ClientOptions } from '../client-options.js';
import { VarveClient } from '../client.js';
import { startTestNode } from './node.js';

/** An empty log for one test. */
export interface TestLog {
  /** A client whose own methods use this log. */
  readonly client: VarveClient;
  /** Its options, for code that creates a client of its own. */
  readonly options: ClientOptions & { log: string };
  /** Closes the client and drops the log. */
  readonly close: () => Promise<void>;
}

const NODE = Symbol.for('varve.testNode');
/** Jest gives each test file new modules and globals, but shares the built-in functions of a process. */
const shared = randomUUID as { [NODE]?: Promise<string> };

/**
 * Creates a log with a random name at `targets`, or else at `VARVE_TARGET`, or else on a node that it starts once per
 * process. `timeoutMs` defaults to 60,000.
 */
export async function createTestLog(given: Partial<Omit<ClientOptions, 'log'>> = {}): Promise<TestLog> {
  if ('log' in given) throw invalid('log', 'would be ignored; a test log has a random name');
  const targets = given.targets ?? (process.env.VARVE_TARGET || (await (shared[NODE] ??= startTestNode())));
  const options = { timeoutMs: 60_000, ...given, targets, log: `test-${randomUUID()}` };
  await withClient(options, ({ logs }) => logs.create(options.log));
  const client = new VarveClient(options);
  const close = async () => {
    client.close();
    await withClient(options, ({ logs }) => logs.drop(options.log));
  };
  return { client, options, close };
}

/** Uses a separate client, because a test may close its own. */
async function withClient(options: ClientOptions, work: (client: VarveClient) => Promise<unknown>): Promise<void> {
  const client = new VarveClient(options);
  await work(client).finally(() => client.close());
}
