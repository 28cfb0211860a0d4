import type { Log } from './log.js';
import type { Logs } from './logs.js';
import type { Cluster } from './transport/cluster.js';

/** The part of `VarveClient` that groups and intents depend on. */
export interface ClientContext {
  /** The name of the client's own log. */
  readonly name: string;
  /** The first cluster, for the settings that all share. */
  readonly cluster: Cluster;
  readonly logs: Logs;
  log(name: string): Log;
}
