import fc from 'fast-check';
import { expect, test } from 'vitest';
import { jsonChunks, renderJson } from '../../src/basics/json-output.js';

test('chunked JSON output matches renderJson', () => {
  const property = fc.property(fc.array(fc.jsonValue()), (someItems) => {
    const answer = { takenAt: 1n, absent: undefined, nodes: [{ someItems, errors: [] }] };
    expect([...jsonChunks('inventory', answer)].join('')).toBe(renderJson('inventory', answer));
  });
  fc.assert(property, { seed: 1 });
});
