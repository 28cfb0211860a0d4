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
 * Returns the validator's output, or throws an error that lists its issues.
 *
 * @internal
 */
export function validate<Output>(schema: Schema<unknown, Output>, value: unknown): Output {
  const result = schema['~standard'].validate(value);
  if ('then' in result) {
    result.catch(() => undefined);
    throw new TypeError('its schema is asynchronous, or has thrown');
  }
  if (!result.issues) return result.value;
  throw new TypeError(result.issues.map(describe).join('; '));
}

function describe({ message, path = [] }: Issue): string {
  const field = Array.from(path, (step) => String(typeof step === 'object' ? step.key : step)).join('.');
  return field ? `${field}: ${message}` : message;
}
