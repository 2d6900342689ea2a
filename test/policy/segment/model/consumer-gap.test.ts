import { expect, test } from 'vitest';
import {
  MAX_PADDING_RECORDS,
  paddedEnd,
} from '../../../../src/policy/segment/model/consumer-gap.js';

test('pads exactly up to the documented limit', () => {
  const positions = [1_100_155n, 1_100_156n].map((offset) => ({ group: 'a', offset }));
  expect(MAX_PADDING_RECORDS).toBe(1_100_145n);
  expect(paddedEnd(10n, positions)).toBe(1_100_155n);
  expect(paddedEnd(9n, positions)).toBe(9n);
});
