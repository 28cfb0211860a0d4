// Checks the marks of personal fields when an event type is declared.
import { invalid, record, required } from '../checks.js';
import { checkShape, SHAPES } from '../shapes.js';
import { check, type Schema } from './schema.js';
import { storedProperties } from './zod-input.js';

/**
 * Marks the top-level fields that `eraseFields` sets to null, by their names in the stored JSON. Each must accept null.
 * `of` names the field with the id of the person that it is about. Default: that id is the event's source.
 */
export type PersonalFields<Data> = {
  readonly [Field in keyof Data as null extends Data[Field] ? Field : never]?: { readonly of?: keyof Data & string };
} & { readonly [Field in keyof Data as null extends Data[Field] ? never : Field]?: never };

/**
 * By personal field, its subject's field; undefined for the source.
 *
 * @internal
 */
export type Marks = ReadonlyMap<string, string | undefined>;

type Tags = Iterable<readonly [string, (data: never) => unknown]>;

/** @internal */
export function toMarks(schema: Schema, personal: object, tags: Tags): Marks {
  const marks = new Map<string, string | undefined>();
  for (const [field, mark] of record('personal', personal as Record<string, { of?: string }>)) {
    checkShape(`personal.${field}`, mark, SHAPES.personalField);
    marks.set(field, mark.of === undefined ? undefined : required(`personal.${field}.of`, mark.of));
  }
  for (const [field, subject] of marks) {
    requireProperty(`personal.${field}`, schema, field);
    if (!readsNull(schema, field))
      throw invalid(`personal.${field}`, 'must be read as null once it is erased: declare it nullable() or nullish()');
    if (subject === undefined) continue;
    requireProperty(`personal.${field}.of`, schema, subject);
    if (marks.has(subject) && marks.get(subject) !== subject)
      throw invalid(`personal.${field}.of`, `'${subject}' is erased for another subject, and would no longer find it`);
  }
  for (const [name, values] of marks.size > 0 ? tags : []) {
    // With and without values, to take both sides of a condition.
    const fields = [undefined, 'x'].flatMap((value) => fieldsReadBy(values, new Proxy({}, { get: () => value })));
    const own = fields.find((field) => marks.has(field));
    const other = own && fields.find((field) => !marks.has(field) || marks.get(field) !== marks.get(own));
    if (other) throw sharedTag(name, `both the personal field '${own}' and '${other}', which is not of its subject`);
  }
  return marks;
}

/** @internal */
export function sharedTag(name: string, fields: string): Error {
  return invalid(`tags.${name}`, `is made from ${fields}, but an erasure drops all tags of a name: use two names`);
}

/**
 * The top-level fields that a tag's function reads from some data, until it returns or throws.
 *
 * @internal
 */
export function fieldsReadBy(values: (data: never) => unknown, data: object): string[] {
  const fields: string[] = [];
  const get = (_: object, key: string | symbol): unknown => {
    if (typeof key === 'string') fields.push(key);
    return Reflect.get(data, key);
  };
  try {
    values(new Proxy(data, { get }) as never);
  } catch {
    // It expects other values.
  }
  return fields;
}

/** Only zod shows its properties. For other schemas, the compiler checks the names. */
function requireProperty(option: string, schema: Schema, name: string): void {
  const properties = storedProperties(schema);
  // In a pointer, an asterisk stands for all properties.
  if (name !== '*' && (properties ? properties.some((shape) => Object.hasOwn(shape, name)) : !/[./]/.test(name)))
    return;
  const advice = /[./]/.test(name) ? '; for a nested value, mark the field that contains it' : '';
  throw invalid(option, `'${name}' is not a top-level field of the stored JSON${advice}`);
}

function readsNull(schema: Schema, field: string): boolean {
  const declared = storedProperties(schema)?.flatMap((shape) => shape[field] ?? []);
  if (declared)
    return declared.map((one) => check(one, null)).every((read) => !read.issues && (read.value ?? null) === null);
  const isOfField = (step: unknown) => step === field || (step as { key?: unknown } | undefined)?.key === field;
  return !check(schema, { [field]: null }).issues?.some(({ path }) => isOfField(path?.[0]));
}
