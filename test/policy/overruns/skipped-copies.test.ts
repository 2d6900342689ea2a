import { expect, test } from 'vitest';
import { blockedByUncertainty, listSkipped } from '../../../src/policy/overruns/skipped-copies.js';
import { nodeWith, withUncertain, type Stored } from '../../helpers/clusters/seal-inputs.js';
import { activeJson, sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';

const [N1, N2] = ['malachi@n1', 'malachi@n2'];
const snapshot = snapshotOf(
  topicJson('events', [
    sealedJson(2, { replica_set: [N1] }),
    sealedJson(10, { start_offset: 3 }),
    activeJson(11, { start_offset: 6 }),
  ]),
);

test('lists unassigned copies in key order', () => {
  const nodes = [
    nodeWith(N2, { g2gCaAJtAAAAA2EgYmEAYQE: 1, s10: 123, s2: 1 }),
    nodeWith(N1, { g2gCaAJtAAAAA2EgYmEAYQE: 1, s3: 1, s2: 1 }),
  ];
  expect(listSkipped(snapshot, nodes, [])).toEqual([
    { segment: 'events-r0-s2', replica: N2, reason: 'not_a_replica' },
    { segment: 'events-r0-s3', replica: N1, reason: 'not_in_metadata' },
    { segment: 'g2gCaAJtAAAAA2EgYmEAYQE', replica: N1, reason: 'foreign_id' },
    { segment: 'g2gCaAJtAAAAA2EgYmEAYQE', replica: N2, reason: 'foreign_id' },
  ]);
});

test.each([
  ['a segment name that is also an encoded term', 'g2g4-r0-s0'],
  ['an unrelated name', 'notes.d'],
])('does not take %s for a foreign ID', (_, name) => {
  const skipped = listSkipped(snapshot, [nodeWith(N1, { [name]: 1 })], []);
  expect(skipped).toEqual([{ segment: name, replica: N1, reason: 'not_in_metadata' }]);
});

test('lists an uncertain seal before the copies of its segment', () => {
  const known = withUncertain(snapshot, 2n, 11n);
  const probed = known.segments
    .slice(0, 1)
    .map((segment) => ({ segment, replica: N1, reason: 'failed' as const }));
  expect(listSkipped(known, [nodeWith(N2, { s2: 1 })], probed)).toEqual([
    { segment: 'events-r0-s2', replica: null, reason: 'uncertain' },
    { segment: 'events-r0-s2', replica: N1, reason: 'failed' },
    { segment: 'events-r0-s2', replica: N2, reason: 'not_a_replica' },
  ]);
});

test.each<[string, Stored, string[], string[]]>([
  ['blocks the change of an overrun', 124, [], ['events-r0-s10']],
  ['blocks the change of a short copy', 122, [], ['events-r0-s10']],
  ['does not matter to a copy of the sealed size', 123, [], []],
  ['does not matter to a failed copy', 124, [`events-r0-s10/${N1}`], []],
])('an uncertain seal %s', (_, stored, failed, blocked) => {
  const nodes = [nodeWith(N1, { s2: 999, s10: stored, s11: 999 })];
  const known = withUncertain(snapshot, 10n, 11n);
  expect(blockedByUncertainty(known, nodes, new Set(failed))).toEqual(blocked);
});
