import { integer, invalid, text } from '../checks.js';
import { VarveError } from '../errors.js';
import * as pb from '../generated/varve/v1/schema_service.js';
import { MAX_GENERATION } from '../event-json.js';
import { toJson } from '../json.js';
import type { CallOptions } from '../options.js';
import { callVia, type Route } from '../routing/route.js';
import { checkShape, SHAPES } from '../shapes.js';

const Service = pb.SchemaServiceService;
const MAX_EXAMPLES = 100;
const MODES = new Map<SchemaMode | null, pb.SchemaMode>([
  [null, pb.SchemaMode.SCHEMA_MODE_UNSPECIFIED],
  ['off', pb.SchemaMode.SCHEMA_MODE_OFF],
  ['warn', pb.SchemaMode.SCHEMA_MODE_WARN],
  ['enforce', pb.SchemaMode.SCHEMA_MODE_ENFORCE],
  ['closed', pb.SchemaMode.SCHEMA_MODE_CLOSED],
]);

/** What happens to an event that violates its schema. `closed` also rejects events without a schema. */
export type SchemaMode = 'off' | 'warn' | 'enforce' | 'closed';

/** The payload schema of one generation of an event type. */
export interface EventSchema {
  type: string;
  /** The `eventGeneration` in the events' metadata. Default: 1. */
  generation?: number;
  /** A JSON Schema of at most 64 KiB, as an object or as text. */
  definition: object | string;
}

/** A registered schema. `logPrefix` is set if it belongs to a prefix of logs. */
export interface RegisteredSchema extends EventSchema {
  generation: number;
  definition: string;
  logPrefix: string | undefined;
}

/** The result of validating stored events. */
export interface SchemaCheck {
  checked: bigint;
  invalid: bigint;
  /** How many events the mode `closed` would reject for lack of a schema. */
  withoutSchema: bigint;
  /** The first 100 invalid events. */
  examples: { position: bigint; source: string; type: string; violation?: VarveError['violation'] }[];
}

/** The schemas of one log, or of all logs with a prefix. */
export class Schemas {
  /** @internal */
  constructor(
    private readonly route: Route,
    private readonly scope: pb.SchemaScope,
  ) {}

  /** Registers a schema, and returns whether it is new. Another one for its type and generation is `FAILED_PRECONDITION`. */
  async add(schema: EventSchema, options: CallOptions = {}): Promise<boolean> {
    const request = { scope: this.checked(options), schema: toSchema(schema) };
    return (await callVia(this.route, Service.addSchema, request, options)).added;
  }

  /** Sets the mode. `null` clears it, so that a prefix's mode or the default, `enforce`, applies. */
  async setMode(mode: SchemaMode | null, options: CallOptions = {}): Promise<void> {
    const number = MODES.get(mode);
    if (number === undefined) throw invalid('mode', "must be 'off', 'warn', 'enforce', 'closed' or null");
    await callVia(this.route, Service.setSchemaMode, { scope: this.checked(options), mode: number }, options);
  }

  /** The mode and schemas in effect, including those of shorter prefixes. */
  async list(options: CallOptions = {}): Promise<{ mode: SchemaMode; schemas: RegisteredSchema[] }> {
    const schemas = [];
    for (let after = ''; ;) {
      const page = await callVia(this.route, Service.listSchemas, { scope: this.checked(options), after }, options);
      const mode = [...MODES.keys()].find((name) => MODES.get(name) === page.mode);
      if (!mode) throw new VarveError('UNIMPLEMENTED', 'the log has a schema mode that this client does not know');
      for (const { scope, schema } of page.schemas)
        schemas.push({ ...(schema as pb.EventSchema), logPrefix: scope?.logPrefix || undefined });
      if (!page.next) return { mode, schemas };
      after = page.next;
    }
  }

  /** Validates one log's stored events against its schemas, or against `schema`, which need not be registered. */
  async check(options: CallOptions & { schema?: EventSchema } = {}): Promise<SchemaCheck> {
    checkShape('options', options, SHAPES.checkSchemas, this.scope);
    if (this.scope.logPrefix) throw invalid('logPrefix', 'events are checked log by log; use client.log(name).schemas');
    const request = { log: this.scope.log, schema: options.schema && toSchema(options.schema), afterPosition: 0n };
    const sum: SchemaCheck = { checked: 0n, invalid: 0n, withoutSchema: 0n, examples: [] };
    let head;
    // Ends at the first head, or it might never catch up with the writers.
    do {
      const part = await callVia(this.route, Service.checkSchemas, request, options);
      head ??= part.head;
      for (const count of ['checked', 'invalid', 'withoutSchema'] as const) sum[count] += part[count];
      sum.examples.push(...part.examples.slice(0, MAX_EXAMPLES - sum.examples.length));
      request.afterPosition = part.nextAfter;
    } while (request.afterPosition > 0n && request.afterPosition < head);
    return sum;
  }

  private checked(options: CallOptions): pb.SchemaScope {
    checkShape('options', options, SHAPES.schemaCall, this.scope);
    return this.scope;
  }
}

function toSchema(schema: EventSchema): pb.EventSchema {
  checkShape('schema', schema, SHAPES.schema);
  const { type, generation = 1, definition } = schema;
  return {
    type: text('schema.type', type),
    generation: integer('schema.generation', generation, 1, MAX_GENERATION),
    definition: typeof definition === 'string' ? definition : toJson('schema.definition', definition).toString(),
  };
}
