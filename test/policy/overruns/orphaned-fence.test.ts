import { expect, test } from 'vitest';
import type { NodeCopies } from '../../../src/documents/inventory.js';
import { findOrphanedFences } from '../../../src/policy/overruns/orphaned-fence.js';
import { byNode, nodeWith } from '../../helpers/clusters/seal-inputs.js';
import { activeJson, sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';

const [PRIMARY, FOLLOWER] = ['malachi@n1', 'malachi@n2'];
const snapshot = snapshotOf(
  topicJson('events', [sealedJson(10), activeJson(2, { start_offset: 3 })]),
  topicJson('audit', [activeJson(0)]),
);
const fenced = { storedBytes: 123n, fenced: true, settled: null };
const every = { s10: fenced, s2: fenced, 'audit-r0-s0': fenced };

test('lists the fenced primary copies of active segments, in segment order', () => {
  expect(findOrphanedFences(snapshot, byNode([nodeWith(PRIMARY, every)]))).toEqual([
    { replica: PRIMARY, segment: 'audit-r0-s0' },
    { replica: PRIMARY, segment: 'events-r0-s2' },
  ]);
});

test.each<[string, NodeCopies[]]>([
  ['is not fenced', [nodeWith(PRIMARY, { s2: 123 })]],
  ['could not be measured', [nodeWith(PRIMARY, { s2: null })]],
  ['was not supplied', []],
])('ignores a fenced follower if the primary copy %s', (_, primary) => {
  expect(findOrphanedFences(snapshot, byNode([...primary, nodeWith(FOLLOWER, every)]))).toEqual([]);
});
