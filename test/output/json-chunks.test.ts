import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { jsonChunks, renderJson } from '../../src/json/json-output.js';

test('chunked JSON output matches renderJson', async () => {
  const property = fc.property(fc.array(fc.jsonValue()), (someItems) => {
    const answer = { takenAt: 1n, absent: undefined, nodes: [{ someItems, errors: [] }] };
    expect([...jsonChunks('inventory', answer)].join('')).toBe(renderJson('inventory', answer));
  });
  await fc.assert(property, { seed: 1 });
});
