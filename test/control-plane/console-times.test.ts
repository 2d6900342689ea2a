import { expect, test } from 'vitest';
import { parseJson } from '../../src/json/json-node.js';
import { topicOfSegments } from '../../src/control-plane/node-api/lists.js';

test.each([
  ['2026-09-21T14:13:20.000Z', 1_790_000_000_000],
  ['2026-09-21T14:13:20Z', 1_790_000_000_000],
  ['2026-09-21T16:13:20.123000+02:00', 1_790_000_000_123],
  ['1970-01-01T00:00:00.000Z', 0],
  ['1969-12-31T23:59:59.999Z', undefined],
  ['2026-09-21T14:13:20', undefined],
  ['2026-09-21', undefined],
  ['2026-02-30T00:00:00Z', undefined],
  ['segment 1', undefined],
  [1_790_000_000, undefined],
  [null, undefined],
  [undefined, undefined],
])("converts the console's time %j to %j", (time, expected) => {
  const item = JSON.stringify({ range: 0, segment: 0, opened_at: time, sealed_at: time });
  const { ranges } = JSON.parse(topicOfSegments('orders', [parseJson('console', item)])) as {
    ranges: [{ segments: [Record<string, unknown>] }];
  };
  const [segment] = ranges[0].segments;
  expect([segment['opened_at'], segment['sealed_at']]).toEqual([expected, expected]);
  const isUnreadable = expected === undefined && time !== null && time !== undefined;
  expect(segment['is_time_unreadable']).toBe(isUnreadable ? true : undefined);
});
