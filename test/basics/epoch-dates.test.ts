import { expect, test } from 'vitest';
import { epochMsOfDate } from '../../src/basics/timestamp.js';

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
])('converts the date %j to %j', (time, expected) => {
  expect(epochMsOfDate(time)).toBe(expected === undefined ? null : BigInt(expected));
});
