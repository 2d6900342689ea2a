import { expect, test } from 'vitest';
import type { SealedSegment } from '../../../src/control-plane/listed-segment.js';
import { UNKNOWN_FACTS, type CopyProbe } from '../../../src/policy/metadata/cluster-files.js';
import {
  isExceededByRecords,
  isExceededBySize,
} from '../../../src/policy/metadata/exceeded-seals.js';
import type { CopyHolding } from '../../../src/policy/model/copy-holding.js';
import { sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';

const nodeAt = (index: number): string => `malachi@n${index + 1}`;

/** Sealed at 3 records and 123 bytes, on the first nodes. */
function sealedOn(replicas: number): SealedSegment {
  const replicaSet = Array.from({ length: replicas }, (_, index) => nodeAt(index));
  const topic = topicJson('orders', [sealedJson(0, { replica_set: replicaSet })]);
  return snapshotOf(topic).byName.get('orders-r0-s0') as SealedSegment;
}

const COPIES = {
  exact: { storedBytes: 123n, end: 3n, sample: 'ends' },
  short: { storedBytes: 41n, end: 1n, sample: 'ends' },
  blank: { storedBytes: 4096n, end: 3n, sample: 'ends' },
  overrun: { storedBytes: 205n, end: 5n, sample: 'exceeds' },
  batches: { storedBytes: 205n, end: 5n, sample: 'undecided' },
  /** The records end at the seal, but the sealed size is too small. */
  missized: { storedBytes: 205n, end: 3n, sample: 'undecided' },
  /** An inventory lists it as too large. */
  listed: { storedBytes: 205n, end: null, sample: null },
  unread: { storedBytes: null, end: null, sample: null },
} as const;

// The last two columns: whether the seal is exceeded, and whether that takes a full read of a copy.
test.each<[(keyof typeof COPIES)[], number, boolean, boolean]>([
  [['overrun', 'exact', 'exact'], 3, false, false],
  [['overrun', 'blank', 'blank'], 3, false, false],
  [['batches', 'blank', 'blank'], 3, false, false],
  [['short', 'blank', 'blank'], 3, false, false],
  [['blank', 'blank', 'blank'], 3, false, false],
  [['exact', 'overrun', 'overrun'], 3, true, false],
  [['short', 'overrun', 'overrun'], 3, true, false],
  [['unread', 'overrun', 'overrun'], 3, true, false],
  [['unread', 'unread', 'overrun'], 3, false, false],
  [['blank', 'overrun', 'overrun'], 3, true, false],
  [['batches', 'overrun', 'overrun'], 3, true, false],
  [['batches', 'overrun', 'exact'], 3, true, true],
  [['missized', 'missized', 'missized'], 3, false, true],
  [['missized', 'missized', 'short'], 3, false, true],
  [['listed', 'listed', 'listed'], 3, true, false],
  [['overrun', 'listed', 'listed'], 3, true, false],
  [['blank', 'listed', 'listed'], 3, false, false],
  [['unread', 'listed', 'listed'], 3, false, false],
  [['exact', 'overrun'], 2, false, false],
  [['overrun'], 1, true, false],
  [['overrun', 'exact', 'exact', 'overrun'], 3, false, false],
  [['overrun', 'overrun', 'exact', 'exact'], 4, false, false],
])('judges the sizes of %j, of which %i are replicas', (kinds, replicas, ...expected) => {
  const byNode = new Map(kinds.map((kind, index) => [nodeAt(index), COPIES[kind]]));
  let isReadInFull = false;
  const probes = [...byNode].flatMap(([node, { end, sample }]): CopyProbe[] => {
    const endOffset = () => {
      isReadInFull = true;
      return end;
    };
    return end === null ? [] : [{ ...UNKNOWN_FACTS, node, endOffset, sampleSeal: () => sample }];
  });

  const sizeOn = (node: string) => byNode.get(node)?.storedBytes;
  const isExceeded = isExceededBySize(sealedOn(replicas), sizeOn, { copiesOf: () => probes });
  expect([isExceeded, isReadInFull]).toEqual(expected);
});

function holding(records: number, lastAfterCorruption?: bigint): CopyHolding {
  const last = lastAfterCorruption;
  const behindDamage = last === undefined ? [] : [{ first: last, last }];
  return { files: [{ baseOffset: 0n, records }], behindDamage } as unknown as CopyHolding;
}

test.each<[string, CopyHolding[], boolean]>([
  ['one overrun', [holding(4), holding(3), holding(3)], false],
  ['a majority', [holding(4), holding(4), holding(3)], true],
  ['a majority, and an unread replica', [holding(4), holding(4)], true],
  ['a record after corruption', [holding(4), holding(1, 3n), holding(3)], true],
  ['a sealed record after corruption', [holding(4), holding(1, 2n), holding(3)], false],
  ['an overrun and a stray', [holding(4), holding(3), holding(3), holding(4)], false],
])('judges the records of %s', (_, holdings, expected) => {
  const copies = new Map(holdings.map((copy, index) => [nodeAt(index), copy]));
  expect(isExceededByRecords(sealedOn(3), copies)).toBe(expected);
});
