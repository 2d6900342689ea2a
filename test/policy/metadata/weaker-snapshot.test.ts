import { expect, test } from 'vitest';
import { weaknessOf } from '../../../src/policy/metadata/weaker-snapshot.js';
import { sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';

const topic = topicJson('t', [sealedJson(0)]);
const SAVED = {
  good: snapshotOf(topic),
  incomplete: snapshotOf({ ...topic, incomplete: true }),
  minority: snapshotOf({ ...topic, incomplete: true, from_minority: true }),
  ambiguous: snapshotOf(topicJson('t', [sealedJson(0, { uncertain: 'ambiguous' })])),
  other: snapshotOf(topicJson('u', [sealedJson(0)])),
  empty: snapshotOf(),
  invalid: null,
};

test.each([
  ['minority', 'good', 'minority'],
  ['minority', 'incomplete', 'minority'],
  ['minority', 'minority', null],
  ['minority', 'empty', null],
  ['minority', 'invalid', null],
  ['ambiguous', 'good', 'ambiguous'],
  ['ambiguous', 'incomplete', 'ambiguous'],
  ['ambiguous', 'ambiguous', null],
  ['unproven', 'good', 'unproven'],
  ['unproven', 'ambiguous', null],
  ['unproven', 'other', null],
  ['sound', 'good', null],
] as const)('a %s reading against a %s file has the weakness %s', (kind, saved, weakness) => {
  const reading = {
    isMinority: kind === 'minority',
    isAmbiguous: kind === 'ambiguous',
    unproven: kind === 'unproven' ? ['t-r0-s0'] : [],
  };
  expect(weaknessOf(reading, () => SAVED[saved])).toBe(weakness);
});
