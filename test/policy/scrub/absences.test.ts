import { describe, expect, test } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import type { SealedSegment } from '../../../src/control-plane/listed-segment.js';
import { judgeAbsence, requiredCopies, type Absence } from '../../../src/policy/scrub/absences.js';
import { activeJson, sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';

const NODE = 'malachi@n1';
const SNAPSHOT = snapshotOf(
  topicJson('orders', [sealedJson(0), activeJson(1, { start_offset: 3 })]),
);
const ENTRY = itemAt(requiredCopies(SNAPSHOT, NODE), 0);

describe('requiredCopies', () => {
  const lost = (count: bigint) => [{ from: 0n, count, bound: 'exact' } as const];

  test.each<[string, Partial<SealedSegment>, boolean]>([
    ['a sealed segment with records', {}, true],
    ['a segment of other nodes', { replicaSet: ['malachi@n2'] }, false],
    ['an empty seal', { length: 0n, byteSize: 0n }, false],
    ['a segment with some offsets declared lost', { lost: lost(2n) }, true],
    ['a segment with every offset declared lost', { lost: lost(3n) }, false],
    ['a partly purged segment', { logicalStart: 2n }, true],
    ['a purged segment', { logicalStart: 3n }, false],
    ['an entry of a Raft minority', { uncertain: 'no majority was read' }, true],
  ])('%s', (_, changes, isRequired) => {
    const segments = [{ ...ENTRY, ...changes }];

    expect(requiredCopies({ ...SNAPSHOT, segments }, NODE)).toEqual(isRequired ? segments : []);
  });

  test('omits the active segment', () => {
    expect(requiredCopies(SNAPSHOT, NODE).map(({ name }) => name)).toEqual(['orders-r0-s0']);
  });
});

type Run = [nowMs: number, metadataMs: number | null, changes?: Partial<SealedSegment>];

const FIRST: Run = [100, 90];

test.each<[string, boolean, ...Run[]]>([
  ['the first absence', false, FIRST],
  ['the same snapshot again', false, FIRST, [200, 90]],
  ['a newer snapshot from before the absence', false, FIRST, [200, 99]],
  ['a snapshot from the instant of the absence', false, FIRST, [200, 100]],
  ['a snapshot from after the absence', true, FIRST, [200, 101]],
  ['a refresh after several runs', true, FIRST, [200, 90], [300, 150]],
  ['metadata of unknown age', false, [100, null], [200, null]],
  ['an older snapshot after the finding', true, FIRST, [200, 190], [300, 90]],
  ['the same snapshot from a fast clock', false, [100, 900], [200, 900]],
  ['a newer snapshot from a fast clock', true, [100, 900], [200, 1000]],
  ['a clock that was corrected', true, [9000, 8990], [200, 190], [300, 290]],
  ['a later segment of the same name', false, FIRST, [200, 190, { sealedAt: 150n }]],
])('judgeAbsence: %s', (_, isFinding, ...runs) => {
  let absence: Absence | undefined;
  for (const [nowMs, metadataMs, changes] of runs) {
    const entry = { ...ENTRY, ...changes };
    const facts = { node: NODE, entry, path: entry.name, lastSeenGood: null, nowMs, metadataMs };
    absence = judgeAbsence({ ...facts, isInOwnState: () => false }, absence);
  }

  expect(absence?.finding?.kind).toBe(isFinding ? 'short' : undefined);
});

test("judgeAbsence: the node's own Raft state confirms only a repeated absence", () => {
  const place = { node: NODE, entry: ENTRY, path: ENTRY.name, lastSeenGood: null };
  const facts = { ...place, nowMs: 100, metadataMs: 90, isInOwnState: () => true };

  const first = judgeAbsence(facts, undefined);

  expect([first.finding, judgeAbsence(facts, first).finding?.kind]).toEqual([null, 'short']);
});
