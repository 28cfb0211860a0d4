import { text, uuid } from './checks.js';
import { Groups } from './groups/groups.js';
import { Intents } from './intents.js';
import { Log } from './log.js';
import { Logs } from './logs.js';
import type { ClientOptions } from './client-options.js';
import { checkShape, SHAPES } from './shapes.js';
import { Cluster } from './transport/cluster.js';
import { LogState } from './transport/log-state.js';

function logName(field: string, name: string): string {
  return text(field, name) || 'default';
}

/** A client of one cluster, and the handle of one of its logs. Make one for the process; it connects when it is first used. */
export class VarveClient extends Log {
  readonly logs: Logs;
  readonly groups: Groups;
  readonly intents: Intents;
  private readonly handles = new Map<string, Log>();

  /** @throws VarveError `INVALID_ARGUMENT`, naming the option */
  constructor(options: ClientOptions) {
    checkShape('options', options, SHAPES.client);
    const identity = options.logIdentity === undefined ? undefined : uuid('logIdentity', options.logIdentity);
    super(new Cluster(options), new LogState(logName('log', options.log ?? ''), identity));
    this.handles.set(this.name, this);
    this.logs = new Logs(this.cluster);
    this.groups = new Groups(this);
    this.intents = new Intents(this, this.groups);
  }

  /** The handle of a log, which shares this client's connections. Calls no node: a missing log shows when it is used. */
  log(name: string): Log {
    const named = logName('name', name);
    const handle = this.handles.get(named) ?? new Log(this.cluster, new LogState(named));
    this.handles.set(named, handle);
    return handle;
  }

  /**
   * Closes all connections at once. Open and later calls fail with `CLIENT_CLOSED`, appends that were sent with
   * `OUTCOME_UNKNOWN`. Await appends and stop consumers first.
   */
  close(): void {
    this.cluster.close();
  }
}
