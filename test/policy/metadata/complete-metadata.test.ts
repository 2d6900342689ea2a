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
import { isPurged } from '../../../src/policy/metadata/check-metadata.js';

const listing = (segment: Record<string, unknown>): Snapshot =>
  snapshotOf(topicJson('t', [segment]));
const FILE = listing(sealedJson(0));

test('adds the members that have no replica', () => {
  const { nodes } = completeMetadata(FILE, { ...FILE, nodes: new Set(['malachi@n4']) });
  expect([...nodes]).toEqual([...NODES, 'malachi@n4']);
});

test.each<[string, Snapshot, boolean, boolean]>([
  ['the same segments', FILE, true, true],
  ['other segments', listing(sealedJson(1)), true, false],
  ['an excerpt', { ...FILE, isExcerpt: true }, true, false],
  ['an incomplete state', FILE, false, false],
])('whether the retired ranges are taken for %s', (_, supplied, isCurrent, expected) => {
  const own = { ...FILE, isCurrent, retiredRanges: new Set(['t/1']) };
  expect('retiredRanges' in completeMetadata(supplied, own)).toBe(expected);
});

test.each([
  ['the same entry', sealedJson(0), 2n],
  ['another entry', activeJson(0), 1n],
  ['no entry', sealedJson(1), 1n],
])('the consumer position depends on the own state having %s', (_, own, offset) => {
  const at = (snapshot: Snapshot, position: bigint): Snapshot => ({
    ...snapshot,
    positions: new Map([['t-r0-s0', [{ group: 'g', topic: 't', range: 0n, offset: position }]]]),
  });
  const { positions } = completeMetadata(at(FILE, 1n), at(listing(own), 2n));
  expect(positions?.get('t-r0-s0')).toMatchObject([{ offset }]);
});

const PURGED = { logical_start: 1000 };
const HELD = { legal_hold: true };
const BOTH = [sealedJson(0), sealedJson(1, { start_offset: 3 })];
const stateOf = (range: object, topic = {}, segments = BOTH): Snapshot =>
  snapshotOf({ ...topicJson('t', segments, { ...range }), ...topic });

test.each<[string, Snapshot, boolean]>([
  ['the same purge', stateOf(PURGED), true],
  ['no purge', stateOf({}), true],
  ['a hold', stateOf(PURGED, HELD), false],
  ['a hold, and is older', stateOf(PURGED, HELD, [sealedJson(0)]), true],
  ['a new beginning', stateOf({ ...PURGED, purge_expired: true }), false],
  ['a new beginning after another purge', stateOf({ logical_start: 5, purge_expired: true }), true],
])('whether a purge counts if the own state has %s', (_, own, expected) => {
  const { segments, byName } = completeMetadata(stateOf(PURGED), own);
  expect([isPurged(segments[0]), isPurged(byName.get('t-r0-s0'))]).toEqual([expected, expected]);
});
