import type { Path } from './value-paths.js';

/**
 * A validator that implements [Standard Schema](https://standardschema.dev), as those of zod, Valibot and ArkType do.
 * It must be synchronous.
 */
export interface Schema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly validate: (value: unknown) => Validated<Output> | Promise<Validated<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

/** The same as `NoInfer`, which compilers before TypeScript 5.4 lack. */
export type Uninferred<T> = [T][T extends unknown ? 0 : never];

type Validated<Output> =
  { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly Issue[] };

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** Declares a payload by its type alone. Stored events are not checked against that type. */
export function typeOnly<T>(): Schema<T> {
  return { '~standard': { validate: (value) => ({ value: value as T }) } };
}

/**
 * A value does not fit its schema.
 *
 * @internal
 */
export class SchemaError extends TypeError {
  constructor(
    message: string,
    readonly path: Path,
  ) {
    super(message);
  }
}

/**
 * Returns the validator's output, or throws an error that lists its issues.
 *
 * @internal
 */
export function validate<Output>(schema: Schema<unknown, Output>, value: unknown): Output {
  const result = check(schema, value);
  if (!result.issues) return result.value;
  throw new SchemaError(result.issues.map(describe).join('; '), result.issues.map(pathOf)[0] ?? []);
}

/** @internal */
export function check<Output>(schema: Schema<unknown, Output>, value: unknown): Validated<Output> {
  const result = schema['~standard'].validate(value);
  if (!('then' in result)) return result;
  result.catch(() => undefined);
  throw new TypeError('its schema is asynchronous, or has thrown');
}

function pathOf({ path = [] }: Issue): Path {
  return Array.from(path, (step) => String(typeof step === 'object' ? step.key : step));
}

function describe(issue: Issue): string {
  const field = pathOf(issue).join('.');
  return field ? `${field}: ${issue.message}` : issue.message;
}
