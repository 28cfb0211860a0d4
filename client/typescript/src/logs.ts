import { list, text } from './checks.js';
import { ClusterServiceService } from './generated/varve/v1/cluster_service.js';
import { LogServiceService } from './generated/varve/v1/log_service.js';
import type { CallOptions } from './options.js';
import { checkShape, SHAPES } from './shapes.js';
import type { Cluster } from './transport/cluster.js';
import { formatUuid, toDate } from './wire.js';

/** As many as a node takes in one call. */
const NAMES_AT_A_TIME = 1_000;

/** A log and how far it has come. */
export interface LogDescription {
  name: string;
  /** A UUID. */
  identity: string;
  /** The position of its newest event. */
  head: bigint;
  /** About how many bytes its events take on one node. */
  bytes: bigint;
  /** When it was made; undefined for `default`. */
  created: Date | undefined;
}

/** Makes, lists and drops the logs of a cluster. */
export class Logs {
  /** @internal */
  constructor(private readonly cluster: Cluster) {}

  /**
   * Makes logs; those that exist stay as they are. A name has 1 to 128 characters of `A-Za-z0-9._-` and does not begin
   * with `_`. Returns the names that were new to the attempt that was answered.
   */
  async create(names: string | readonly string[], options: CallOptions = {}): Promise<string[]> {
    checkShape('options', options, SHAPES.call);
    const left = list('names', [names].flat(), text);
    const created = [];
    while (left.length > 0) {
      const request = { names: left.splice(0, NAMES_AT_A_TIME) };
      created.push(...(await this.cluster.call(ClusterServiceService.createLogs, request, options)).created);
    }
    return created;
  }

  /** The logs that the caller may use and whose names begin with `prefix`, by name. */
  async *list(options: CallOptions & { prefix?: string } = {}): AsyncGenerator<LogDescription, void> {
    checkShape('options', options, SHAPES.listLogs);
    const prefix = text('prefix', options.prefix ?? '');
    for (let afterLog = '', more = true; more;) {
      const page = await this.cluster.call(LogServiceService.listLogs, { prefix, afterLog, limit: 0 }, options);
      afterLog = page.logs.at(-1)?.name ?? afterLog;
      more = page.more;
      for (const { name, logIdentity, head, bytes, created } of page.logs) {
        yield { name, identity: formatUuid(logIdentity), head, bytes, created: toDate(created) };
      }
    }
  }

  /** Destroys a log with all its events. Its name is never used again. */
  async drop(name: string, options: CallOptions = {}): Promise<void> {
    checkShape('options', options, SHAPES.call);
    await this.cluster.call(ClusterServiceService.dropLog, { name: text('name', name) }, options);
  }
}
