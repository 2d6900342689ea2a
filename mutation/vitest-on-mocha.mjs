// The part of vitest's API that the direct tests use. Stryker's vitest runner starts a thread and
// loads every module again for each mutant, which takes many times longer than these tests.
import { format } from 'node:util';

// The bundler would replace a plain import of vitest with this file.
export const { expect } = await import(import.meta.resolve('vitest'));

let count = 0;
const cleanups = [];

export function onTestFinished(cleanup) {
  cleanups.push(cleanup);
}

globalThis.afterEach(() => {
  for (const cleanup of cleanups.splice(0).reverse()) cleanup();
});

/** Stryker selects tests by title, so each gets a number. */
function define(name) {
  const one = (title, body) => globalThis[name](`${++count} ${title}`, () => body());
  one.each = (rows) => (title, body) => {
    // As in vitest, an array among other values is one argument.
    const isTable = rows.every(Array.isArray);
    for (const row of rows) {
      const args = isTable ? row : [row];
      one(format(title, args[0]).slice(0, 80), () => body(...args));
    }
  };
  return one;
}

export const describe = define('describe');
export const test = define('it');
