import { expect, test } from 'vitest';
import type { LostStretch } from '../../../src/control-plane/lost-offsets.js';
import type { AfterSeal } from '../../../src/policy/overruns/after-seal.js';
import {
  operatorSealWarning,
  operatorSealWarningOf,
} from '../../../src/policy/overruns/operator-seals.js';

const SKIPPED: LostStretch = { from: 5n, count: 2n ** 40n, bound: 'upper_bound' };
const WARNING = /an operator sealed t-r0-s0 .* may have been acknowledged/;

test.each<[string, LostStretch[] | undefined, boolean]>([
  ['an ordinary seal', undefined, false],
  ["an operator's seal", [SKIPPED], true],
  ['a seal around rot', [{ ...SKIPPED, count: SKIPPED.count - 1n }], false],
])('whether the records beyond %s get a warning', (_, lost, isWarned) => {
  expect(WARNING.test(operatorSealWarning([{ segment: 't-r0-s0', lost }]) ?? '')).toBe(isWarned);
});

test.each<[AfterSeal | 'in another batch', boolean]>([
  ['records', true],
  ['torn_or_corrupt', true],
  ['unknown', true],
  ['in another batch', true],
  ['looks_blank', false],
  ['nothing', false],
])('whether a batch warns about an overrun that is %s', (afterSeal, isWarned) => {
  const seal = { startOffset: 0n, endOffset: 5n, recordedBytes: 100n, lost: [SKIPPED] };
  const copy = { replica: 'malachi@n2', segment: 't-r0-s0', ...seal };
  const actions = afterSeal === 'in another batch' ? [] : [{ ...copy, afterSeal }];
  expect(WARNING.test(operatorSealWarningOf({ actions, overruns: [copy] }) ?? '')).toBe(isWarned);
});
