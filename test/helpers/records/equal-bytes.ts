import { expect } from 'vitest';

/** Compares buffers natively. The default `toEqual` takes about five seconds per megabyte. */
function equalBytes(a: unknown, b: unknown): boolean | undefined {
  const isAlike =
    a instanceof Uint8Array && b instanceof Uint8Array && a.constructor === b.constructor;
  // Defer to `toEqual` if the types differ.
  return isAlike ? Buffer.compare(a, b) === 0 : undefined;
}

expect.addEqualityTesters([equalBytes]);
