import { expect, test } from 'vitest';
import type { NodeCopies } from '../../../src/documents/inventory.js';
import { findUnreached } from '../../../src/policy/overruns/unreached-segments.js';
import { byNode, nodeWith } from '../../helpers/clusters/seal-inputs.js';
import { activeJson, sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';
import type { CopyAtSeal } from '../../../src/policy/overruns/copy-at-seal.js';

const [N1, N2] = ['malachi@n1', 'malachi@n2'];
const snapshot = snapshotOf(
  topicJson('events', [
    sealedJson(0, { replica_set: [N1, N2] }),
    activeJson(1, { start_offset: 3 }),
  ]),
);
const UNREACHED = { segment: 'events-r0-s0', length: 3n, byteSize: 123n };

test.each<[string, NodeCopies[], string[]]>([
  ['shorter', [nodeWith(N2, { s0: 99 })], []],
  ['missing', [nodeWith(N2, {})], []],
  ['unreadable', [nodeWith(N2, { s0: null })], [N2]],
  ['in a directory that was not listed', [nodeWith(N2, {}, false)], [N2]],
  ['not supplied', [], [N2]],
])('reports a short copy as the best if the other is %s', (_, others, unknown) => {
  expect(findUnreached(snapshot, byNode([nodeWith(N1, { s0: 100 }), ...others]))).toEqual([
    { ...UNREACHED, best: { replica: N1, records: null, bytes: 100n }, unknown },
  ]);
});

test('trusts a copy of the sealed size, unless reading it showed corruption', () => {
  const nodes = byNode([nodeWith(N1, { s0: 123 }), nodeWith(N2, { s0: 41 })]);
  const read: CopyAtSeal = {
    standing: 'damaged',
    records: 2n,
    bytes: 82n,
    bySize: false,
    keepsRot: false,
  };
  expect(findUnreached(snapshot, nodes)).toEqual([]);
  expect(findUnreached(snapshot, nodes, new Map([[`events-r0-s0/${N1}`, read]]))).toEqual([
    { ...UNREACHED, best: { replica: N1, records: 2n, bytes: 82n }, unknown: [] },
  ]);
});
