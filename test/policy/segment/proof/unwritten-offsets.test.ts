import { expect, test } from 'vitest';
import type { TailFrames } from '../../../../src/policy/segment/model/evidence.js';
import { unwrittenOffsets } from '../../../../src/policy/segment/proof/unwritten-offsets.js';
import {
  outlineOf,
  SEAL,
  type CopySpec,
} from '../../../helpers/records/sealed-leftover-outline.js';

const REPLICAS = 3;

/** @param frames those of any corrupt tail. `null` means that the damage is followed by intact records. */
function unwrittenIn(specs: readonly CopySpec[], request: object = {}, frames?: TailFrames | null) {
  const copies = specs.slice(0, REPLICAS).map((spec, source) => ({ source: spec ? source : null }));
  const evidence = {
    outline: outlineOf(specs),
    corruptTail: () => (frames === null ? null : { bytes: 20, frames }),
  };
  return unwrittenOffsets(evidence, copies, { seal: SEAL, absent: [], ...request });
}

const from = (first: bigint | null) => (first === null ? [] : [{ first, last: 23n }]);

const framesTo = (end: bigint, unidentifiedBytes = 0): TailFrames => ({
  end,
  position: 0,
  unidentifiedBytes,
});

test.each<[string, bigint | null, CopySpec[], object?]>([
  ['replicas in sync', 10n, [[24], [10], [10]]],
  ['a lagging replica', 10n, [[24], [7], [10]]],
  ['a blank tail', 10n, [[24], [10, { verdict: 'blank' }], [10]]],
  ['a replica that reaches the seal', null, [[24], [24], [10]]],
  ['a corrupt tail', null, [[24], [10], [9, { verdict: 'rot' }]]],
  ['a torn tail', null, [[24], [10], [10, { verdict: 'torn' }]]],
  ['a manifest that counts more records', null, [[24], [10], [10, { namedEnd: 12n }]]],
  ['a missing copy', null, [[24], [10], null]],
  ['a replica that was not given', null, [[24], [10], [10]], { absent: ['n4'] }],
  ['a lost replica', null, [[24], [10], [10]], { lost: ['n4'] }],
  ['an active segment', null, [[24], [10], [10]], { seal: null }],
])('with %s, the unwritten offsets start at %s', (_, first, specs, request) => {
  expect(unwrittenIn(specs, request)).toEqual(from(first));
});

test('a replica that is torn early may have lost later records', () => {
  expect(unwrittenIn([[24], [10], [5, { verdict: 'torn' }]], {}, framesTo(5n))).toEqual([]);
});

test.each<[string, bigint | null, CopySpec, (TailFrames | null)?]>([
  ['is longer than the replicas', 15n, [15]],
  ['is an exported range', 15n, [15, { baseOffset: null }]],
  ['is corrupt in the middle', 15n, [3, { verdict: 'rot', sizeBytes: 750 }], null],
  ['is torn before their end', 10n, [9, { verdict: 'torn' }], framesTo(9n)],
  ['is torn at their end', null, [10, { verdict: 'torn' }], framesTo(10n)],
  ['has corrupt frames up to their end', 10n, [8, { verdict: 'rot' }], framesTo(10n)],
  ['has corrupt frames beyond their end', null, [8, { verdict: 'rot' }], framesTo(11n)],
  ['ends in unidentified bytes', null, [8, { verdict: 'rot' }], framesTo(8n, 20)],
  ['ends in unknown damage', null, [12, { verdict: 'rot' }]],
])('if a donor %s, the unwritten offsets start at %s', (_, first, donor, frames) => {
  expect(unwrittenIn([[24], [10], [10], donor], {}, frames)).toEqual(from(first));
});
