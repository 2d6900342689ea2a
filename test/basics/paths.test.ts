import { join, resolve } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { absolutePath, childPath } from '../../src/basics/paths.js';

test('childPath returns what join returns', async () => {
  const part = fc.string({ unit: fc.constantFrom('/', '.', 'a', '\n'), maxLength: 5 });
  const property = fc.property(part, part, (directory, name) => {
    expect(childPath(directory, name)).toBe(join(directory, name));
  });
  await fc.assert(property, { numRuns: 5000 });
});

test('absolutePath returns what resolve returns', async () => {
  const paths = fc.string({ unit: fc.constantFrom('/', '.', 'a', '\n'), maxLength: 8 });
  const property = fc.property(paths, (path) => {
    expect(absolutePath(path)).toBe(resolve(path));
  });
  await fc.assert(property, { numRuns: 5000 });
});
