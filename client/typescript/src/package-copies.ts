/**
 * Makes `instanceof` accept the objects of this class in another copy of the package. Next.js and test runners evaluate
 * a package several times, while a service keeps one client.
 */
export function recognizeCopies(type: { prototype: object }, name: string): void {
  const brand = Symbol.for(`varve.${name}`);
  Object.defineProperty(type.prototype, brand, { value: true });
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      // An application's subclass inherits this method.
      return this === type
        ? brand in (Object(value) as object)
        : Function.prototype[Symbol.hasInstance].call(this, value);
    },
  });
}
