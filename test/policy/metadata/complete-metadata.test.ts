import { expect, test } from 'vitest';
import type { Snapshot } from '../../../src/control-plane/snapshot.js';
import { completeMetadata } from '../../../src/policy/metadata/complete-metadata.js';
import {
  NODES,
  activeJson,
  sealedJson,
  snapshotOf,
  topicJson,
} from '../../helpers/clusters/snapshots.js';

const listing = (segment: Record<string, unknown>): Snapshot =>
  snapshotOf(topicJson('t', [segment]));
const FILE = listing(sealedJson(0));

test.each([
  ['the same entry', sealedJson(0), false],
  ['no such segment', sealedJson(1), false],
  ['no seal yet', activeJson(0), false],
  [
    'one replica in common',
    sealedJson(0, { primary: 'x@n4', replica_set: ['x@n4', NODES[2]] }),
    false,
  ],
  ['an uncertain length', sealedJson(0, { length: 4, uncertain: 'uncommitted' }), false],
  ['another length', sealedJson(0, { length: 4 }), true],
  ['another start', activeJson(0, { start_offset: 1 }), true],
  ['no replica in common', sealedJson(0, { primary: 'x@n4', replica_set: ['x@n4'] }), true],
])('whether an own state with %s contradicts the file', (_, own, expected) => {
  const { contradicted } = completeMetadata(FILE, listing(own));
  expect(contradicted).toEqual(new Set(expected ? ['t-r0-s0'] : []));
});

test('a later seal does not contradict the file', () => {
  expect(completeMetadata(listing(activeJson(0)), FILE).contradicted).toEqual(new Set());
});

test('adds the members that have no replica', () => {
  const { nodes } = completeMetadata(FILE, { ...FILE, nodes: new Set(['malachi@n4']) });
  expect([...nodes]).toEqual([...NODES, 'malachi@n4']);
});

test.each<[string, Snapshot, boolean, string[]]>([
  ['the same segments', FILE, true, ['positions', 'retiredRanges']],
  ['other segments', listing(sealedJson(1)), true, []],
  ['an excerpt', { ...FILE, isExcerpt: true }, true, ['positions']],
  ['an incomplete state', FILE, false, ['positions']],
])('takes from the own state only what is valid for %s', (_, supplied, isCurrent, keys) => {
  const own = { ...FILE, isCurrent, positions: new Map(), retiredRanges: new Set(['t/1']) };
  const completed = completeMetadata(supplied, own);
  expect(['positions', 'retiredRanges'].filter((key) => key in completed)).toEqual(keys);
});
