import { expect, test } from 'vitest';
import type { Snapshot } from '../../../src/control-plane/snapshot.js';
import {
  canBePadded,
  consumerGaps,
  isPastEnd,
  type RangeEnds,
} from '../../../src/policy/metadata/consumer-gaps.js';
import type { StalenessReason } from '../../../src/policy/metadata/staleness.js';
import { activeJson, sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';

const SEGMENT = 't-r0-s0';

const NO_ENDS: RangeEnds = { previews: new Map(), onDisk: new Map(), staleness: new Map() };

const snapshot: Snapshot = {
  ...snapshotOf(topicJson('t', [sealedJson(0, { length: 7 })])),
  positions: new Map([[SEGMENT, [{ group: 'g', topic: 't', range: 0n, offset: 10n }]]]),
};

test.each<[StalenessReason | null, boolean]>([
  [null, true],
  ['expired', true],
  ['uncertain', true],
  ['rolled', false],
  ['contradicted', false],
  ['unowned', false],
])('reports a position beyond a seal whose doubt is %s: %s', (doubt, isReported) => {
  const staleness = new Map(doubt ? [[SEGMENT, doubt]] : []);
  expect(consumerGaps(snapshot, { ...NO_ENDS, staleness }, undefined)).toMatchObject(
    isReported ? [{ group: 'g', committed: 10n, end: 7n }] : [],
  );
});

const ACTIVE = [activeJson(0, { start_offset: 0 })];

test.each<[string, typeof ACTIVE, bigint | null, string]>([
  ['an empty range', [], null, 'notice'],
  ['a segment without files', ACTIVE, null, 'finding'],
  ['a range that ends before it', ACTIVE, 9n, 'finding'],
  ['a range that has reached it', ACTIVE, 10n, 'notice'],
  ['a range that still has offset 9', [activeJson(0, { start_offset: 9 })], 12n, 'notice'],
  ['a range that starts at it', [activeJson(0, { start_offset: 10 })], 12n, ''],
])('an old position of 10 in %s', (_, segments, end, expected) => {
  for (const origin of [{ expired: true }, { inherited: true }]) {
    const positions = [{ group: 'g', range: 0, offset: 10, ...origin }];
    const metadata = snapshotOf({ ...topicJson('t', segments), consumer_positions: positions });
    const gaps = consumerGaps(
      metadata,
      { ...NO_ENDS, onDisk: new Map([[SEGMENT, end]]) },
      undefined,
    );
    const outcome = (awaitsStart: boolean): string =>
      gaps.map((gap) => (isPastEnd(gap, metadata, awaitsStart) ? 'finding' : 'notice')).join();
    expect(outcome(false)).toBe(expected);
    expect(outcome(true)).toBe(segments.length === 0 ? 'finding' : expected);
    expect(gaps.some((gap) => canBePadded(gap, metadata))).toBe(false);
  }
});
