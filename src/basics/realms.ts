/*
 * Jest runs code in its own realm, where the errors and arrays that Node's modules create are not
 * instances of the global classes. These checks work in any realm, unlike `instanceof`.
 */

const tagOf = (value: unknown): string => Object.prototype.toString.call(value);

export function isError(value: unknown, name?: 'RangeError' | 'TypeError'): value is Error {
  return (
    (value instanceof Error || tagOf(value) === '[object Error]') &&
    (!name || (value as Error).name === name)
  );
}

export function isBytes(value: unknown): value is Uint8Array {
  return value instanceof Uint8Array || tagOf(value) === '[object Uint8Array]';
}

/** For callers without a type checker: copying a string into a byte array would store zeros. */
export function rejectString(name: string, value: Uint8Array): void {
  if (typeof value === 'string')
    throw new TypeError(`${name} must be bytes, found a string. Convert it with Buffer.from`);
}
