import { expect, test } from 'vitest';
import type { Snapshot } from '../../../src/control-plane/snapshot.js';
import {
  NODES,
  activeJson,
  sealedJson,
  snapshotOf,
  topicJson,
} from '../../helpers/clusters/snapshots.js';
import { differingSegments } from '../../../src/policy/metadata/hidden-findings.js';

const listing = (...segments: Record<string, unknown>[]): Snapshot =>
  snapshotOf(topicJson('t', segments));
const snapshot = listing(sealedJson(1), activeJson(2, { start_offset: 3 }));

test.each<[string, Snapshot, boolean, boolean]>([
  ['the same entry', listing(sealedJson(1)), false, false],
  ['a later segment', listing(activeJson(3)), true, true],
  ['a later range', snapshotOf(topicJson('t', [activeJson(0)], { seq: 1 })), true, true],
  ['a later seal', listing(sealedJson(2, { start_offset: 3 })), true, true],
  ['other replicas', listing(sealedJson(1, { replica_set: NODES.slice(0, 2) })), false, true],
  ['no seal', listing(activeJson(1)), false, true],
  ['an earlier segment', listing(sealedJson(0)), false, true],
  ['another topic', snapshotOf(topicJson('u', [activeJson(0)])), false, false],
])('whether a minority and a majority with %s need a second check', (_, own, ...expected) => {
  const needsCheck = (kind: 'minority' | 'majority') =>
    differingSegments({ snapshot, own: { kind, snapshot: own } }).length > 0;
  expect([needsCheck('minority'), needsCheck('majority')]).toEqual(expected);
});

test('a diagnosis checks the selected segments of all topics', () => {
  const topics = snapshotOf(topicJson('t', [activeJson(3)]), topicJson('u', [activeJson(0)]));
  const state = { snapshot, own: { kind: 'majority', snapshot: topics } } as const;
  expect(differingSegments(state, [], 'all')).toEqual(['t-r0-s3', 'u-r0-s0']);
  expect(differingSegments(state, ['u-r0-s0'], 'all')).toEqual(['u-r0-s0']);
});
