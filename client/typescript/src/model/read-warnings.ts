import { clock } from '../clock.js';
import { VarveError } from '../errors.js';
import { CheckedShapes } from './checked-shapes.js';
import { coercedAbsence, currentTimeDefault, generatedValue, isUnused, USE_EXACT_SCHEMAS } from './payload-checks.js';
import type { Payload } from './payload-reader.js';
import type { Schema } from './schema.js';
import { describeProperty, pathsWhere } from './value-paths.js';

const MAX_CHECKED_PROPERTIES = 100;
const PROCESS_START = Date.now() - clock.now();

/**
 * Gets the warnings about the events that are decoded for it.
 *
 * @internal
 */
export interface Reader {
  warn(warning: VarveError): void;
  /** Whether it handles each event once, and so loses for good what its schema drops. */
  readonly isHandler?: boolean;
}

/**
 * Warns once of each way in which one declaration misreads stored events, which stay readable.
 *
 * @internal
 */
export class ReadWarnings {
  private readonly shapes = new CheckedShapes();
  private readonly checkedProperties = new Set<string>();
  private readonly given = new Set<string>();

  constructor(
    private readonly type: string,
    private readonly schema: Schema,
  ) {}

  checkValues(reader: Reader, payload: Payload): void {
    this.shapes.checkOnce(payload.stored, () => {
      const generated = generatedValue(this.schema, payload) ?? currentTimeDefault(this.schema, payload);
      const remedy = 'use a constant default, or add a generation whose upcaster derives it';
      if (generated) this.warn(reader, `${describeProperty(generated)} differs at each read: ${remedy}`);
      const coerced = coercedAbsence(payload.stored, payload.data);
      if (coerced)
        this.warn(reader, `${describeProperty(coerced)} has no value, but is read as one: ${USE_EXACT_SCHEMAS}`);
    });
  }

  /** Older events may have properties that a release has retired. */
  checkProperties(reader: Reader, recorded: Date, payload: Payload): void {
    if (!reader.isHandler || recorded.getTime() < PROCESS_START) return;
    const isLost = (stored: unknown, read: unknown) => read === undefined && stored !== undefined && stored !== null;
    for (const path of pathsWhere(payload.stored, payload.data, isLost)) {
      const property = describeProperty(path);
      if (this.checkedProperties.has(property) || this.checkedProperties.size === MAX_CHECKED_PROPERTIES) continue;
      this.checkedProperties.add(property);
      if (!isUnused(this.schema, payload, path)) continue;
      const remedy = 'if a newer release needs it, what this instance has handled lacks it; otherwise declare it';
      this.warn(reader, `a handler drops ${property}, which its schema does not know: ${remedy}`);
    }
  }

  private warn(reader: Reader, problem: string): void {
    if (this.given.has(problem)) return;
    this.given.add(problem);
    reader.warn(new VarveError('FAILED_PRECONDITION', `in events of '${this.type}' in the log, ${problem}`));
  }
}
