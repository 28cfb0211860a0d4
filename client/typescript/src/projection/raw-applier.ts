import { createHash } from 'node:crypto';
import { invalid } from '../checks.js';
import type { ClientContext } from '../client-context.js';
import { VarveError } from '../errors.js';
import type { RecordedEvent } from '../events.js';
import { copyFilter, indexNames } from '../filter-messages.js';
import type { Filter } from '../filters.js';
import { checkShape, SHAPES } from '../shapes.js';
import { Applier, type Batch, type Replace, type Watched } from './applier.js';
import { FILTER_ROWS } from './checkpoints.js';
import type { ProjectionOptions } from './types.js';

/**
 * Passes raw events to one handler. A failing event holds up its log.
 *
 * @internal
 */
export class RawApplier<T> extends Applier<T> {
  readonly description = `the projection ${this.name}`;
  readonly tables = 'the table of CHECKPOINT_DDL';
  private readonly handler: ProjectionOptions<T>['handler'];

  constructor(client: ClientContext, name: string, options: ProjectionOptions<T>) {
    super(client, name, options, checkedFilter(options));
    if (typeof options.handler !== 'function') throw invalid('handler', 'must be a function');
    client.cluster.warnIfUnrestricted({ filter: options.filter });
    this.handler = options.handler;
  }

  shareNameWith(other: Applier<unknown>): void {
    if (other instanceof RawApplier && String(other.handler) === String(this.handler)) return;
    const message = `two projections are named ${this.name}; in one database, each gets only some events: rename one`;
    this.client.cluster.warnOnce(new VarveError('FAILED_PRECONDITION', message));
  }

  async open(watched: Watched): Promise<void> {
    await watched(() => this.checkpoints.checkTransactions());
    // The application's table may not accept the row.
    if (await watched(() => this.checkpoints.recordFilter(digest(this.filter))).catch(() => true)) return;
    const remedy = `rebuild under a new name, or accept that with: DELETE FROM varve_log_checkpoint WHERE projection = '${FILTER_ROWS}' AND log = '${this.name}'`;
    const message = `${this.description} has run with another filter, so its tables lack the earlier events that only this filter selects; ${remedy}`;
    this.client.cluster.warn(new VarveError('FAILED_PRECONDITION', message, { field: 'filter' }));
  }

  apply({ log, events, after, to }: Batch): Promise<bigint> {
    return this.checkpoints.advance(log.name, log.identity, async (transaction, stored) => {
      // The database has lost transactions, or another instance is ahead.
      if (stored < after || stored >= to) return stored;
      for (const event of events) if (event.position > stored) await this.handle(event, transaction, log);
      await this.warnIfEnded(transaction);
      return to;
    });
  }

  protected callFor(event: RecordedEvent, handler: Replace<T> = this.handler) {
    return (connection: T, log: string) => handler(event as never, connection, log);
  }

  protected handles(): boolean {
    return true;
  }

  protected misuse(what: string): void {
    this.warnOnce(what);
  }
}

function checkedFilter(options: { filter?: Filter }): Filter | undefined {
  checkShape('options', options, SHAPES.projection);
  const filter = options.filter && copyFilter(options.filter);
  if (filter && indexNames(filter).length > 0)
    throw invalid(
      'filter',
      'a projection cannot filter by a field index: select the event types, and test the value in the handler',
    );
  return filter;
}

/** The order of lists does not matter. The Python client computes the same digest. */
function digest({ anyOf, exceptTypes, sourcePrefixes }: Filter = {}): string {
  const hash = (text: string) => createHash('sha256').update(text).digest('hex').slice(0, 32);
  const ofSet = (values: readonly string[] | undefined) => hash([...new Set((values || []).map(hash))].sort().join(''));
  const items = anyOf?.map(({ source, sourceType, streamType, streamId, types, tags }) =>
    [...[source, sourceType, streamType, streamId].map((label) => hash(label ?? '')), ofSet(types), ofSet(tags)].join(
      '',
    ),
  );
  return hash([items, exceptTypes, sourcePrefixes].map(ofSet).join(''));
}
