// Standard Schema shows neither defaults nor the types of fields. The definitions of zod 4 do, so these functions read
// them. They leave the input of any other schema as it is.
import { check, type Schema } from './schema.js';
import { difference, isContainer, type Path } from './value-paths.js';

/**
 * The test of `decimal()` or `bigInteger()`. Its method converts a valid input, and returns any other as it is.
 *
 * @internal
 */
export type ExactNumberTest = ((value: unknown) => boolean) & { toExactNumber: (value: unknown) => unknown };

/** The parts of a `_zod.def` that matter here. */
interface Definition {
  readonly type: string;
  readonly shape?: Record<string, Schema>;
  readonly catchall?: Schema;
  readonly element?: Schema;
  readonly items?: Schema[];
  readonly rest?: Schema | null;
  readonly valueType?: Schema;
  readonly innerType?: Schema;
  readonly in?: Schema;
  readonly out?: Schema;
  readonly left?: Schema;
  readonly right?: Schema;
  readonly options?: Schema[];
  readonly getter?: () => Schema;
  readonly defaultValue?: unknown;
  readonly fn?: ExactNumberTest;
}

interface Changes {
  readonly addsDefaults?: boolean;
  /** For stored JSON: returns the number at a path with its digits. */
  readonly digitsAt?: (path: Path) => unknown;
}

/**
 * Returns a new event's input with its decimals and large integers as numbers, and optionally with its defaults.
 *
 * @internal
 */
export function storableInput(schema: Schema, input: unknown, addsDefaults: boolean): unknown {
  return rewrite(schema, input, [], { addsDefaults });
}

/**
 * Returns parsed JSON in which the numbers for `decimal()` have their stored digits.
 *
 * @internal
 */
export function withStoredDigits(schema: Schema, stored: unknown, digitsAt: (path: Path) => unknown): unknown {
  return rewrite(schema, stored, [], { digitsAt });
}

/**
 * Returns the properties of each kind of object that a schema takes, or undefined if it does not show them all.
 *
 * @internal
 */
export function storedProperties(schema: Schema): Record<string, Schema>[] | undefined {
  const { shape, options, left, right, innerType, getter, in: input } = definitionOf(schema);
  if (shape) return [shape];
  const parts = options ?? [left, right, innerType, input, getter?.()].flatMap((part) => part ?? []);
  const shapes = parts.map(storedProperties);
  return parts.length > 0 && !shapes.includes(undefined) ? shapes.flatMap((some) => some ?? []) : undefined;
}

/** Copies what it changes, and leaves invalid values for the schema to refuse. */
function rewrite(schema: Schema | null | undefined, value: unknown, path: Path, changes: Changes): unknown {
  if (!schema || !mayChange(schema, changes.addsDefaults ?? false)) return value;
  const definition = definitionOf(schema);
  const as = (inner: Schema | undefined, given = value) => rewrite(inner, given, path, changes);
  const parts = (schemaOf: (key: string) => Schema | null | undefined, declared: readonly string[] = []) => {
    if (!isContainer(value)) return value;
    const part = (key: string) => rewrite(schemaOf(key), value[key], [...path, key], changes);
    if (Array.isArray(value)) return value.map((_, index) => part(String(index)));
    const keys = [...new Set([...Object.keys(value), ...declared])];
    const entries = keys.map((key) => [key, part(key)] as const);
    return Object.fromEntries(entries.filter(([key, one]) => one !== undefined || Object.hasOwn(value, key)));
  };
  const { shape = {}, innerType } = definition;
  switch (definition.type) {
    case 'custom':
      if (!changes.digitsAt) return definition.fn?.toExactNumber(value);
      return typeof value === 'number' && !definition.fn?.(value) ? changes.digitsAt(path) : value;
    case 'object':
      return parts((key) => (Object.hasOwn(shape, key) ? shape[key] : definition.catchall), Object.keys(shape));
    case 'array':
    case 'record':
    case 'tuple':
      return parts(
        (key) => definition.element ?? definition.valueType ?? definition.items?.[Number(key)] ?? definition.rest,
      );
    case 'union':
      for (const option of definition.options ?? []) {
        const rewritten = as(option);
        if (!check(option, rewritten).issues) return rewritten;
      }
      // None fits. With their digits, valid decimals are not among the reported issues.
      return changes.digitsAt ? definition.options?.reduce((given, option) => as(option, given), value) : value;
    case 'intersection':
      return as(definition.right, as(definition.left));
    case 'lazy':
      return as(definition.getter?.());
    case 'pipe': {
      // A preprocessing function expects the application's own input.
      const preprocesses = definition.in && definitionOf(definition.in).type === 'transform';
      return as(preprocesses && changes.digitsAt ? definition.out : definition.in);
    }
    case 'default':
    case 'prefault':
      if (value !== undefined) return as(innerType);
      return changes.addsDefaults && innerType ? as(innerType, defaultInput(definition, innerType)) : undefined;
    case 'optional':
      return value === undefined ? value : as(innerType);
    default:
      return as(innerType);
  }
}

/** A `default` is an output, so it is an input only if the schema leaves it as it is. */
function defaultInput({ type, defaultValue }: Definition, inner: Schema): unknown {
  if (type === 'prefault') return defaultValue;
  const result = check(inner, defaultValue);
  return !result.issues && !difference(defaultValue, result.value) ? defaultValue : undefined;
}

const NO_DEFINITION: Definition = { type: '' };

function definitionOf(schema: object): Definition {
  return (schema as { _zod?: { def?: Definition } })._zod?.def ?? NO_DEFINITION;
}

const known = { withDefaults: new WeakMap<Schema, boolean>(), withoutDefaults: new WeakMap<Schema, boolean>() };

/** Most schemas need no change, and every read asks. */
function mayChange(root: Schema, addsDefaults: boolean): boolean {
  const results = addsDefaults ? known.withDefaults : known.withoutDefaults;
  let result = results.get(root);
  if (result === undefined) results.set(root, (result = search(root, addsDefaults)));
  return result;
}

function search(root: Schema, addsDefaults: boolean): boolean {
  const reached = new Set([root]);
  for (const schema of reached) {
    const it = definitionOf(schema);
    // A lazy schema may make new ones without end.
    if (it.type === 'lazy' || it.fn?.toExactNumber) return true;
    if (addsDefaults && (it.type === 'default' || it.type === 'prefault')) return true;
    const single = [it.catchall, it.element, it.rest, it.valueType, it.innerType, it.in, it.out, it.left, it.right];
    for (const part of [...single, ...Object.values(it.shape ?? {}), ...(it.items ?? []), ...(it.options ?? [])])
      if (part) reached.add(part);
  }
  return false;
}
