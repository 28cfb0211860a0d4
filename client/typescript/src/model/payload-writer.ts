import { types } from 'node:util';
import { withCauses } from '../causes.js';
import { JsonNumber } from '../json-numbers.js';
import { toJson } from '../json.js';
import { CheckedShapes } from './checked-shapes.js';
import { coercedAbsence, generatedValue, USE_EXACT_SCHEMAS } from './payload-checks.js';
import { readPayload } from './payload-reader.js';
import { type Schema, SchemaError, validate } from './schema.js';
import { describePath, difference, isContainer, type Path, pathsWhere, valueAt } from './value-paths.js';
import { storableInput } from './zod-input.js';

/**
 * Writes the payloads of one declaration.
 *
 * @internal
 */
export class PayloadWriter<Data> {
  private readonly shapes = new CheckedShapes();

  constructor(private readonly schema: Schema<unknown, Data>) {}

  /** Validates a new event's data, and returns JSON that the schema always reads as the same value. */
  write(given: unknown): { data: Data; json: string } {
    const input = storableInput(this.schema, given, true);
    const data = validate(this.schema, input);
    const coerced = coercedAbsence(input, data);
    if (coerced) throw new TypeError(`${describePath(coerced)} has no value, but would get one; ${USE_EXACT_SCHEMAS}`);
    // The output has the schema's defaults and lacks unknown properties, but a transform needs its input again.
    const candidates = [
      () => this.complete(data),
      () => this.complete(restricted(input, data, true)),
      () => storableInput(this.schema, restricted(input, data, false), true),
      () => input,
    ];
    let failure;
    for (const candidate of candidates) {
      try {
        const json = toJson('data', candidate()).toString();
        this.checkReadsAs(data, json);
        return { data, json };
      } catch (error) {
        failure = error;
      }
    }
    throw new TypeError(`it would not be read back from JSON (${withCauses(failure)})${remedy(input, failure)}`);
  }

  /** Refuses a payload that reads back only because of a default, which a later release may change. */
  private complete(payload: unknown): unknown {
    const storable = storableInput(this.schema, payload, false);
    const path = difference(storable, storableInput(this.schema, storable, true));
    if (path) throw new SchemaError(`${describePath(path)} would not be stored`, path);
    return storable;
  }

  private checkReadsAs(data: Data, json: string): void {
    const refuse = (path: Path | undefined) => {
      if (path) throw new SchemaError(`${describePath(path)} would change`, path);
    };
    const payload = readPayload(this.schema, json);
    refuse(difference(data, payload.data));
    this.shapes.checkOnce(payload.stored, () => refuse(generatedValue(this.schema, payload)));
  }
}

/** The input without the properties that the output lacks, and optionally with those that only the output has. */
function restricted(input: unknown, output: unknown, addsDefaults: boolean): unknown {
  if (input === undefined && addsDefaults) return output;
  if (!isContainer(input) || !isContainer(output)) return input;
  if (Array.isArray(input)) return input.map((element, index) => restricted(element, output[index], addsDefaults));
  const kept = Object.keys(input).filter((key) => key in output);
  const keys = addsDefaults ? [...kept, ...Object.keys(output)] : kept;
  return Object.fromEntries(keys.map((key) => [key, restricted(input[key], output[key], addsDefaults)]));
}

function remedy(input: unknown, failure: unknown): string {
  const isCollection = (value: unknown) => types.isSet(value) || types.isMap(value);
  // The serializer's error has no path.
  const lost = withCauses(failure).includes('would be lost') ? pathsWhere(input, input, isCollection)[0] : undefined;
  const path = failure instanceof SchemaError ? failure.path : lost;
  const advice = path && adviceFor(valueAt(input, path));
  return advice ? `; ${advice}` : '';
}

function adviceFor(value: unknown): string | undefined {
  if (value === undefined) return 'if the schema generates that value, pass it with the data';
  if (types.isDate(value)) return 'declare a time with time() of varve-client/zod';
  if (value instanceof JsonNumber) return 'declare a decimal with decimal() of varve-client/zod';
  if (typeof value === 'bigint' || (Number.isInteger(value) && !Number.isSafeInteger(value)))
    return 'declare a large integer with bigInteger() of varve-client/zod';
  if (types.isSet(value)) return 'pass a set as an array, declared with z.array()';
  if (types.isMap(value)) return 'pass a map as an object, declared with z.record()';
  if (typeof value === 'object' && value !== null && !isContainer(value))
    return 'pass plain data instead of an object of a class, and let the schema transform it';
  return undefined;
}
