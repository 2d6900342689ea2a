import { expect, test } from 'vitest';
import { countWaitingOverruns } from '../../../src/policy/overruns/remaining-work.js';
import type { SkipReason } from '../../../src/policy/overruns/skipped-copies.js';
import { exitCodeOf } from '../../../src/basics/weights.js';
import { SHARED_WEIGHTS, type SharedFindings } from '../../../src/policy/metadata/batch-weights.js';

const segment = 'a-r0-s0';
const COPY = { segment, replica: 'n1' };
const NOTHING: SharedFindings = {
  measured: 3,
  skipped: [],
  unreached: [],
};
const skip = (reason: SkipReason) => [{ segment, replica: 'n2', reason }];

test.each<[string, boolean, Partial<SharedFindings>]>([
  ['no finding', false, {}],
  ['a fenced follower', true, { fencedFollowers: [COPY] }],
  ['a hidden overrun', true, { hiddenOverruns: [COPY] }],
  ['a node that was not given', false, { missingNodes: ['n3'] }],
  ['a copy without a known seal', true, { unverifiedCopies: [COPY] }],
  [
    'no complete copy',
    true,
    { unreached: [{ segment, length: 1n, byteSize: 9n, best: null, unknown: [] }] },
  ],
  ['a skip without an overrun', false, { skipped: skip('replica_not_supplied') }],
  ['only skips', true, { measured: 0, skipped: skip('replica_not_supplied') }],
  ['only active segments', false, { measured: 0, skipped: skip('active') }],
  [
    'only leftovers',
    false,
    { measured: 0, skipped: skip('not_in_metadata'), leftovers: [segment] },
  ],
  ['only unlisted segments', true, { measured: 0, skipped: skip('not_in_metadata') }],
  [
    'only a saved copy',
    false,
    { measured: 0, skipped: [{ ...COPY, segment: `${segment}.bak`, reason: 'not_in_metadata' }] },
  ],
  ['a finished saved batch', false, { measured: null }],
])('with %s, work is left: %s', (_, expected, findings) => {
  expect(exitCodeOf({ ...NOTHING, ...findings }, SHARED_WEIGHTS)).toBe(expected ? 1 : 0);
});

test.each<[SkipReason, number]>([
  ['replica_not_supplied', 1],
  ['unreadable', 1],
  ['under_replicated', 0],
  ['failed', 0],
])('a segment that is skipped as %s has %i waiting overruns', (reason, expected) => {
  const ofOtherSegment = { ...COPY, segment: 'a-r0-s1' };
  expect(countWaitingOverruns([COPY, ofOtherSegment], skip(reason))).toBe(expected);
});
