import { JsonNumber } from '../json-numbers.js';

/** A value holds something whose content is hidden, such as an object of a class or a function. */
export class NotPlainError extends Error {}

/** Copies plain objects, arrays, maps, sets, dates and bytes deeply. What the original shares, the copy shares too. */
export function plainCopy<T>(value: T, copies?: Map<object, unknown>): T {
  if (typeof value === 'function') throw new NotPlainError('a function');
  if (typeof value !== 'object' || value === null || value instanceof JsonNumber) return value;
  return (copies?.get(value) ?? copyObject(value, copies ?? new Map<object, unknown>())) as T;
}

function copyObject(value: object, copies: Map<object, unknown>): unknown {
  const known = <C>(copy: C): C => (copies.set(value, copy), copy);
  const prototype = inThisRealm(Reflect.getPrototypeOf(value));
  switch (prototype) {
    case Object.prototype:
    case null:
      return copyProperties(value, known(prototype ? {} : (Object.create(null) as object)), copies);
    case Array.prototype: {
      const copy = known((value as unknown[]).slice());
      copy.forEach((element, index) => (copy[index] = plainCopy(element, copies)));
      return copy;
    }
    case Map.prototype: {
      const copy = known(new Map<unknown, unknown>());
      for (const [key, entry] of value as typeof copy) copy.set(plainCopy(key, copies), plainCopy(entry, copies));
      return copy;
    }
    case Set.prototype: {
      const copy = known(new Set<unknown>());
      for (const element of value as typeof copy) copy.add(plainCopy(element, copies));
      return copy;
    }
    case Date.prototype:
      return known(new Date(value as Date));
    case Buffer.prototype:
    case Uint8Array.prototype:
      return known(Uint8Array.prototype.slice.call(value));
    default:
      throw new NotPlainError(
        `an object of the class ${(value.constructor as { name?: string } | undefined)?.name ?? ''}`,
      );
  }
}

/** Under Jest, `structuredClone` returns objects whose built-in classes are not those of the program. */
function inThisRealm(prototype: object | null): unknown {
  if (prototype === Object.prototype || !prototype || prototype instanceof Object) return prototype;
  const source = String(Reflect.get(prototype, 'constructor'));
  return [Object, Array, Map, Set, Date].find((type) => String(type) === source)?.prototype ?? prototype;
}

function copyProperties(value: object, copy: object, copies: Map<object, unknown>): object {
  for (const key of Reflect.ownKeys(value)) {
    const property = Reflect.getOwnPropertyDescriptor(value, key) as PropertyDescriptor;
    if (!('value' in property)) throw new NotPlainError(`the getter ${String(key)}`);
    const entry: unknown = plainCopy(property.value, copies);
    // Assigning is much faster, but would not make these the same own property.
    if (key === '__proto__' || !property.enumerable) Object.defineProperty(copy, key, { ...property, value: entry });
    else (copy as Record<PropertyKey, unknown>)[key] = entry;
  }
  return copy;
}
