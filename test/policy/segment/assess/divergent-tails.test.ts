import { expect, test } from 'vitest';
import {
  hasChosenRecordBefore,
  withoutDivergentTails,
} from '../../../../src/policy/segment/assess/divergent-tails.js';
import { asInventory, readPatterns, rejecting } from '../../../helpers/clusters/tail-logs.js';

// The columns say whether the last source may supply records after the end: by default, and if it must prove its history.
test.each([
  ['an intact end', '... ...', true, true],
  ['a tail after the last chosen record', '... ...f', true, true],
  ['a tail that agrees', '... ..ff', true, true],
  ['a tail that is too corrupt to compare', '... ..xf', true, false],
  ['a tail that differs', '... ../ff', false, false],
  ["a donor's tail after the chosen record", '... donor:...f', true, true],
  ["a donor's tail after another record", '... donor:../.f', false, false],
  ["a shorter donor's tail after another record", '.... donor:../.xf', false, false],
  ["a donor's tail after no intact record", '. donor:ff', true, true],
  ["a donor's tail that begins its next file", '... donor:..f|f', true, true],
  ["a replica's tail after another record, which is a conflict", '... ../.f', true, true],
  ['no chosen record', '?? ff', true, true],
])('decides whether to reconstruct from %s: %s', (_, copies, byDefault, ifProofIsNeeded) => {
  const { evidence, spans } = readPatterns(copies);
  const rejectedFrom = (ifUnknown: 'use' | 'reject') =>
    withoutDivergentTails(evidence, spans, { ifUnknown }).at(-1)?.rejectedFrom;
  const end = spans.at(-1)?.end;
  expect([rejectedFrom('use'), rejectedFrom('reject')]).toEqual(
    [byDefault, ifProofIsNeeded].map((isUsed) => (isUsed ? undefined : end)),
  );
});

test('a divergent tail keeps the earlier offset from which its source is rejected', () => {
  const { evidence, spans } = rejecting(1, 2n, readPatterns('... ../ff'));
  expect(withoutDivergentTails(evidence, spans, { ifUnknown: 'reject' }).at(-1)?.rejectedFrom).toBe(
    2n,
  );
});

test("a donor's records after a gap do not make it another history", () => {
  const { evidence, spans } = readPatterns('... donor:...?.f');
  const chosen = spans.filter(({ end }) => end <= 3n);
  expect(withoutDivergentTails(evidence, chosen, { ifUnknown: 'reject' })).toEqual(
    evidence.outline.sources,
  );
});

test('an inventory cannot show that a tail agrees', () => {
  const { evidence, spans } = asInventory(readPatterns('... ..ff'));
  const rejectedFrom = (ifUnknown: 'use' | 'reject') =>
    withoutDivergentTails(evidence, spans, { ifUnknown }).at(-1)?.rejectedFrom;
  expect([rejectedFrom('use'), rejectedFrom('reject')]).toEqual([undefined, 3n]);
});

test("a donor's records before the start do not make it another history", () => {
  const { evidence, spans } = readPatterns('... donor:..|ff');
  const chosen = spans.filter(({ first }) => first >= 2n);
  expect(withoutDivergentTails(evidence, chosen, { ifUnknown: 'reject' })).toEqual(
    evidence.outline.sources,
  );
});

test.each([
  ['the chosen record', '... ..f', 2n, true],
  ['another record', '... ./.f', 2n, false],
  ['a corrupt record', '... ..f', 3n, false],
  ['a record that no source has', '.?. .?f', 2n, false],
  ['no chosen record, after the end', '... ..f', 4n, false],
])('decides whether a source has the chosen record if it has %s', (_, copies, offset, expected) => {
  const { evidence, spans } = readPatterns(copies);
  expect(hasChosenRecordBefore(offset, 1, evidence.outline, spans)).toBe(expected);
});
