import { expect, test } from 'vitest';
import {
  afterSealOf,
  type AfterSeal,
  type OverrunEvidence,
  type OverrunSample,
} from '../../../src/policy/overruns/after-seal.js';

const SEAL = { startOffset: 10n, endOffset: 20n, byteSize: 500n, lost: [] };

const unread = (): never => {
  throw new Error('the copy was sampled');
};

test.each<[string, OverrunEvidence['measured'], AfterSeal]>([
  ['one verified record beyond the seal', { storedBytes: 550n, verifiedEndOffset: 21n }, 'records'],
  [
    'verified records beside a faulty file',
    { storedBytes: 550n, verifiedEndOffset: 21n, fileFault: 'rot' },
    'records',
  ],
  ['a faulty file', { storedBytes: 550n, fileFault: 'torn' }, 'unknown'],
  ['the sealed size and a faulty file', { storedBytes: 500n, fileFault: 'torn' }, 'unknown'],
  ['the sealed size', { storedBytes: 500n }, 'nothing'],
])('needs no sample of a copy with %s', (_, measured, expected) => {
  expect(afterSealOf(SEAL, { measured, sample: unread, hasExcess: false })).toBe(expected);
});

test.each<[OverrunSample, boolean, AfterSeal]>([
  ['looks_blank', false, 'looks_blank'],
  ['looks_blank', true, 'unknown'],
  ['records', true, 'records'],
  ['torn_or_corrupt', true, 'torn_or_corrupt'],
  ['unknown', false, 'unknown'],
])('takes the sample %s, with a known excess %s, as %s', (sampled, hasExcess, expected) => {
  const measured = { storedBytes: 501n, verifiedEndOffset: 20n };
  expect(afterSealOf(SEAL, { measured, sample: () => sampled, hasExcess })).toBe(expected);
});
