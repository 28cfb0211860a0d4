// Finds and compares values within payloads.
import { isDeepStrictEqual } from 'node:util';
import { JsonNumber } from '../json-numbers.js';

/** The property names and array indexes that lead to a value. */
export type Path = readonly string[];

/** An array or a plain object, of any realm. */
export function isContainer(value: unknown): value is Record<string, unknown> {
  if (typeof value !== 'object' || value === null) return false;
  return Array.isArray(value) || Reflect.getPrototypeOf(Reflect.getPrototypeOf(value) ?? value) === null;
}

export function valueAt(root: unknown, path: Path): unknown {
  return path.reduce(ownValue, root);
}

/** Replaces an existing value in place, and returns the root, or the value for an empty path. */
export function replaceAt(root: unknown, path: Path, value: unknown): unknown {
  const key = path.at(-1);
  if (key === undefined) return value;
  const container = valueAt(root, path.slice(0, -1));
  if (isContainer(container)) container[key] = value;
  return root;
}

/** Walks two values together, and returns where `test` holds. Wherever both are containers, it descends instead. */
export function pathsWhere(left: unknown, right: unknown, test: (left: unknown, right: unknown) => boolean): Path[] {
  const found: Path[] = [];
  const path: string[] = [];
  // A transform's output may have cycles.
  const visited = new Map<object, object>();
  function visit(one: unknown, other: unknown): void {
    if (!isContainer(one) || !isContainer(other)) {
      if (test(one, other)) found.push([...path]);
      return;
    }
    if (visited.get(one) === other) return;
    visited.set(one, other);
    const keys = Object.keys(one);
    for (const key of Object.keys(other)) if (!Object.hasOwn(one, key)) keys.push(key);
    for (const key of keys) {
      path.push(key);
      visit(ownValue(one, key), ownValue(other, key));
      path.pop();
    }
  }
  visit(left, right);
  return found;
}

function ownValue(container: unknown, key: string): unknown {
  return isContainer(container) && Object.hasOwn(container, key) ? container[key] : undefined;
}

/** The path of the first value that differs. An undefined property equals a missing one. */
export function difference(written: unknown, read: unknown): Path | undefined {
  return written === read ? undefined : pathsWhere(written, read, (one, other) => !isSame(one, other))[0];
}

function isSame(written: unknown, read: unknown): boolean {
  if (written instanceof JsonNumber)
    return read instanceof JsonNumber ? written.digits === read.digits : Number(written) === Number(read);
  if (written === read || (typeof written === 'function' && typeof read === 'function')) return true;
  return isDeepStrictEqual(written, read) && isDeepStrictEqual(jsonForm(written), jsonForm(read));
}

/** It shows the private fields of a class, which a comparison cannot see. */
function jsonForm(value: unknown): unknown {
  return (value as { toJSON?: () => unknown } | null | undefined)?.toJSON?.();
}

export function describePath(path: Path): string {
  return ['data', ...path].join('.');
}

/** Hides array indexes, and the steps between the first and the last, which may be keys with personal data. */
export function describeProperty(path: Path): string {
  return describePath(
    path.map((key, index) => ((index === 0 || index === path.length - 1) && !/^\d+$/.test(key) ? key : '*')),
  );
}
