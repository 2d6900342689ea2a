import { expect, test } from 'vitest';
import type { Snapshot } from '../../../src/control-plane/snapshot.js';
import { consumerGaps } from '../../../src/policy/metadata/consumer-gaps.js';
import type { StalenessReason } from '../../../src/policy/metadata/staleness.js';
import { sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';

const SEGMENT = 't-r0-s0';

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
  expect(consumerGaps(snapshot, new Map(), staleness, undefined)).toMatchObject(
    isReported ? [{ group: 'g', committed: 10n, end: 7n }] : [],
  );
});
