import { isDeepStrictEqual } from 'node:util';
import { atMostOne, invalid, list, text } from '../checks.js';
import { clock } from '../clock.js';
import { VarveError } from '../errors.js';
import { alternatives } from '../filter-messages.js';
import type { FieldMatch, NewEvent } from '../generated/varve/v1/event.js';
import * as pb from '../generated/varve/v1/index_service.js';
import type { CallOptions } from '../options.js';
import { callVia, type Route } from '../routing/route.js';
import { checkShape, SHAPES } from '../shapes.js';
import { sleep } from '../waiting.js';

const Service = pb.IndexServiceService;
const POLL_MS = 100;
const STATES: Partial<Record<number, IndexStatus['state']>> = {
  [pb.IndexState.INDEX_STATE_BUILDING]: 'building',
  [pb.IndexState.INDEX_STATE_READY]: 'ready',
  [pb.IndexState.INDEX_STATE_DROPPING]: 'dropping',
};

/** The definition of a field index. It indexes strings, integers, and the elements of arrays of them. */
export interface Index {
  /** 1 to 64 characters of `A-Za-z0-9._-`, starting with a letter or digit. */
  name: string;
  /** 1 to 16. An event has the values of all fields that apply to its type. */
  fields: readonly IndexField[];
  /** Whether A-Z match a-z. */
  ignoreCase?: boolean;
}

/** Where events have an index's values. Set one of `data`, `metadata` and `eventId`. */
export interface IndexField {
  /** A JSON pointer into the payload, such as `/coupon`. */
  data?: string;
  /** A JSON pointer into the metadata. */
  metadata?: string;
  eventId?: true;
  /** 1 to 64 event types. Default: all. */
  types?: readonly string[];
}

/** A field index and its progress. */
export interface IndexStatus {
  /** With its fields and types sorted. */
  definition: Index;
  /** Filters can name only an index that is ready. */
  state: 'building' | 'ready' | 'dropping';
  /** The positions still to be indexed, or to be cleared after a drop. */
  remainingPositions: bigint;
  totalPositions: bigint;
  /** The events that have a value, without erased and expired ones. */
  indexedEvents: bigint;
  /** The events that are not JSON, have another kind of value, or exceed a limit. */
  unindexableEvents: bigint;
  /** The newest ten of those, newest first. */
  unindexablePositions: bigint[];
  /** An upper bound of the expired positions that may have had a value; `0n` if there is none. */
  newestExpired: bigint;
}

/** A log's field indexes. Changes need format level 7 and the right `indexes`. */
export class Indexes {
  /** @internal */
  constructor(
    private readonly route: Route,
    private readonly log: string,
  ) {}

  /** Creates an index unless it exists. It builds in the background. A different definition is `FAILED_PRECONDITION`. */
  async create(index: Index, options: CallOptions = {}): Promise<IndexStatus> {
    checkShape('options', options, SHAPES.indexCall, { log: this.log });
    const request = { log: this.log, definition: toDefinition(index) };
    return fromStatus((await callVia(this.route, Service.createIndex, request, options)).status);
  }

  /** Like `create`, but then waits up to `timeoutMs` until it is ready. After `DEADLINE_EXCEEDED` the build continues. */
  async ensure(index: Index, options: CallOptions = {}): Promise<IndexStatus> {
    checkShape('options', options, SHAPES.indexCall, { log: this.log });
    const deadline = clock.now() + this.route.home.timeout(options);
    let status = await this.create(index, options);
    const { definition } = status;
    while (status.state !== 'ready') {
      const timeoutMs = Math.floor(deadline - clock.now()) - POLL_MS;
      if (timeoutMs < POLL_MS) {
        const progress = `${status.remainingPositions} of ${status.totalPositions} positions remain`;
        throw new VarveError('DEADLINE_EXCEEDED', `the index '${definition.name}' is still building: ${progress}`);
      }
      await sleep(POLL_MS, this.route.home.signals(options));
      const all = await this.list({ signal: options.signal, timeoutMs });
      const current = all.find((one) => one.state !== 'dropping' && isDeepStrictEqual(one.definition, definition));
      if (!current)
        throw new VarveError('FAILED_PRECONDITION', `the index '${definition.name}' was dropped while it was building`);
      status = current;
    }
    return status;
  }

  /** The indexes in the order of their creation, including those being dropped. */
  async list(options: CallOptions = {}): Promise<IndexStatus[]> {
    checkShape('options', options, SHAPES.logCall, { log: this.log });
    return (await callVia(this.route, Service.listIndexes, { log: this.log }, options)).indexes.map(fromStatus);
  }

  /** Drops an index, whose name is free at once. Returns false if there was none, possibly through an earlier attempt. */
  async drop(name: string, options: CallOptions = {}): Promise<boolean> {
    checkShape('options', options, SHAPES.logCall, { log: this.log });
    return (await callVia(this.route, Service.dropIndex, { log: this.log, name: text('name', name) }, options)).dropped;
  }

  /** @internal */
  match(fields: FieldMatch[], events: NewEvent[], options: CallOptions): Promise<pb.MatchFieldsResponse> {
    return callVia(this.route, Service.matchFields, { log: this.log, fields, events }, options);
  }
}

function toDefinition(index: Index): pb.IndexDefinition {
  checkShape('index', index, SHAPES.index);
  const fields = list('index.fields', index.fields, toField);
  return { name: text('index.name', index.name), fields, ignoreCase: Boolean(index.ignoreCase) };
}

function toField(path: string, field: IndexField): pb.IndexField {
  checkShape(path, field, SHAPES.indexField);
  atMostOne(field, 'data', 'metadata', 'eventId');
  const types = alternatives(`${path}.types`, field.types, text);
  if (field.data !== undefined) return { types, data: text(`${path}.data`, field.data) };
  if (field.metadata !== undefined) return { types, metadata: text(`${path}.metadata`, field.metadata) };
  if (field.eventId !== true) throw invalid(path, 'must have data, metadata, or eventId: true');
  return { types, id: true };
}

function fromStatus(status: pb.IndexStatus | undefined): IndexStatus {
  const state = status && STATES[status.state];
  if (!state || !status.definition)
    throw new VarveError('UNIMPLEMENTED', 'an index has a state unknown to this client');
  const fields = status.definition.fields.map(({ data, metadata, id, types }) => ({
    ...(data !== undefined && { data }),
    ...(metadata !== undefined && { metadata }),
    ...(id && { eventId: id }),
    ...(types.length > 0 && { types }),
  }));
  return { ...status, state, definition: { ...status.definition, fields } };
}
