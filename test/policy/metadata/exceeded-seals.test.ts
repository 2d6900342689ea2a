import { expect, test } from 'vitest';
import type { SealSample } from '../../../src/policy/metadata/cluster-files.js';
import {
  exceedingMajority,
  protectsRecords,
  sampleByWrittenBytes,
  type BlankSpace,
  type ExceedingMajority,
  type Excess,
  type ReplicaCopy,
} from '../../../src/policy/metadata/exceeded-seals.js';

const SEAL = { startOffset: 0n, endOffset: 3n, byteSize: 123n, lost: [] };

const nodeAt = (index: number): string => `malachi@n${index + 1}`;

interface Copy {
  readonly bytes: bigint | null;
  /** Absent if the records are not available. */
  readonly sample?: SealSample | null;
  readonly end?: bigint;
  readonly framesEnd?: bigint | null;
}

const COPIES = {
  exact: { bytes: 123n, sample: 'ends', end: 3n },
  short: { bytes: 41n, sample: 'ends', end: 1n },
  blank: { bytes: 4096n, sample: 'ends', end: 3n },
  /** Lost pages at the seal look like a blank tail, but records follow them. */
  lostPages: { bytes: 65536n, sample: 'ends', end: 90n },
  overrun: { bytes: 205n, sample: 'exceeds', end: 5n },
  batches: { bytes: 205n, sample: 'undecided', end: 5n },
  /** A file that fails verification has no logical size, but this one has intact records beyond the seal. */
  rottenBatches: { bytes: 0n, sample: 'undecided', end: 5n },
  /** The records end at the seal, but the sealed size is too small. */
  missized: { bytes: 205n, sample: 'undecided', end: 3n },
  corruptFrame: { bytes: 164n, sample: 'undecided', end: 3n, framesEnd: 4n },
  garbage: { bytes: 164n, sample: 'undecided', end: 3n, framesEnd: 3n },
  badSectorAtSeal: { bytes: 8192n, sample: 'undecided', end: 3n, framesEnd: null },
  badSectorInBlank: { bytes: 65536n, sample: 'ends', end: 3n, framesEnd: null },
  withoutLog: { bytes: 0n, sample: 'undecided' },
  unreadable: { bytes: null, sample: 'undecided' },
  unreadableLarger: { bytes: 205n, sample: 'undecided' },
  unreadableWithManifest: { bytes: 123n, sample: 'undecided' },
  unlistable: { bytes: null },
  sizeOnly: { bytes: 205n },
  /** Its host has yet to respond. */
  pending: { bytes: 205n, sample: null, end: 5n },
} satisfies Record<string, Copy>;

type Kind = keyof typeof COPIES;

function judge(
  kinds: readonly Kind[],
  replicas: number,
  blankSpace: BlankSpace = 'beside_overrun',
) {
  let fullReads = 0;
  const copies = kinds.map((kind, index): ReplicaCopy => {
    const copy: Copy = COPIES[kind];
    const { bytes, sample, end = null, framesEnd = end } = copy;
    const node = nodeAt(index);
    if (sample === undefined) return { node, bytes };

    const endOffset = () => {
      fullReads++;
      return end;
    };
    const records = { sampleSeal: () => sample, endOffset, framesEndOffset: () => framesEnd };
    return { node, bytes, records };
  });
  const replicaSet = Array.from({ length: replicas }, (_, index) => nodeAt(index));
  const majority = exceedingMajority(SEAL, replicaSet, copies, blankSpace);
  return { majority, fullReads };
}

test.each<[Excess[], number, boolean]>([
  [['intact'], 1, true],
  [['intact'], 2, false],
  [['intact'], 3, false],
  [['intact', 'intact'], 3, true],
  [['intact', 'corrupt'], 3, true],
  [['corrupt', 'corrupt'], 3, false],
  [['intact', 'unreadable'], 3, true],
  [['intact', 'unmounted'], 3, true],
  [['intact', 'unread'], 3, true],
  [['intact', 'size_only'], 3, true],
  [['corrupt', 'unread'], 3, true],
  [['intact', 'lagging'], 3, false],
  [['corrupt', 'corrupt', 'lagging'], 3, false],
  [['intact', 'unread'], 2, true],
  [['intact', 'unread'], 4, false],
  [['intact', 'unmounted'], 5, false],
  [['intact', 'unmounted', 'size_only'], 5, true],
  [['intact', 'unmounted', 'lagging'], 5, false],
  [['size_only', 'size_only', 'size_only'], 3, false],
  [['unread', 'unmounted', 'unreadable'], 3, false],
  [[], 1, false],
])(
  'decides whether %j of %i replicas protect their records: %s',
  (excesses, replicas, expected) => {
    expect(protectsRecords(excesses, replicas)).toBe(expected);
  },
);

// The last two columns: the evidence for a majority, and the number of copies that are read in full.
test.each<[Kind[], number, ExceedingMajority['evidence'] | null, number]>([
  [['overrun', 'exact', 'exact'], 3, null, 0],
  [['overrun', 'short', 'blank'], 3, null, 1],
  [['batches', 'blank', 'blank'], 3, null, 3],
  [['short', 'blank', 'blank'], 3, null, 0],
  [['exact', 'overrun', 'overrun'], 3, 'records', 0],
  [['short', 'overrun', 'overrun'], 3, 'records', 0],
  [['blank', 'overrun', 'overrun'], 3, 'records', 1],
  [['overrun', 'overrun'], 3, 'records', 0],
  [['overrun'], 3, null, 0],
  [['batches', 'overrun', 'exact'], 3, 'records', 1],
  [['rottenBatches', 'overrun', 'exact'], 3, 'records', 1],
  [['withoutLog', 'overrun', 'exact'], 3, null, 1],
  [['missized', 'missized', 'missized'], 3, null, 2],
  [['missized', 'missized', 'short'], 3, null, 1],
  [['corruptFrame', 'overrun', 'exact'], 3, 'records', 1],
  [['corruptFrame', 'corruptFrame', 'exact'], 3, null, 2],
  [['garbage', 'overrun', 'exact'], 3, null, 1],
  [['unreadable', 'overrun', 'exact'], 3, 'unreadable', 1],
  [['unreadableLarger', 'overrun', 'exact'], 3, 'unreadable', 1],
  [['unlistable', 'overrun', 'exact'], 3, 'unreadable', 0],
  [['unlistable', 'corruptFrame', 'exact'], 3, 'unreadable', 1],
  [['unreadableWithManifest', 'overrun', 'exact'], 3, null, 0],
  [['unlistable', 'unlistable', 'blank'], 3, null, 1],
  [['unlistable', 'overrun', 'overrun'], 3, 'records', 0],
  [['sizeOnly', 'sizeOnly', 'sizeOnly'], 3, 'sizes_only', 0],
  [['overrun', 'sizeOnly', 'exact'], 3, 'sizes_only', 0],
  [['sizeOnly', 'exact', 'exact'], 3, null, 0],
  [['sizeOnly', 'overrun', 'overrun'], 3, 'records', 0],
  [['pending', 'pending', 'exact'], 3, null, 0],
  [['exact', 'overrun'], 2, null, 0],
  [['overrun', 'overrun'], 2, 'records', 0],
  [['overrun'], 1, 'records', 0],
  [['blank'], 1, null, 0],
  [['corruptFrame'], 1, null, 1],
  // The fourth copy is a stray, which may have been a replica when the records were written.
  [['overrun', 'exact', 'exact', 'overrun'], 3, 'records', 0],
  [['exact', 'exact', 'exact', 'overrun'], 3, null, 0],
  [['overrun', 'exact', 'exact', 'blank'], 3, null, 1],
  [['overrun', 'exact', 'exact', 'unlistable'], 3, null, 0],
  [['overrun', 'overrun', 'exact', 'exact'], 4, null, 0],
  [['overrun', 'overrun', 'blank', 'blank', 'blank'], 5, null, 3],
  [['overrun', 'unlistable', 'exact', 'exact', 'exact'], 5, null, 0],
])('judges the copies %j of %i replicas', (kinds, replicas, evidence, reads) => {
  const { majority, fullReads } = judge(kinds, replicas);
  expect([majority?.evidence ?? null, fullReads]).toEqual([evidence, reads]);
});

test.each<[Kind[], ExceedingMajority['evidence'] | null, number]>([
  [['overrun', 'lostPages', 'exact'], 'records', 1],
  [['blank', 'lostPages', 'batches'], 'records', 3],
  [['overrun', 'blank', 'blank'], null, 2],
  [['overrun', 'badSectorAtSeal', 'exact'], 'unreadable', 1],
  [['overrun', 'badSectorInBlank', 'exact'], null, 1],
  [['overrun', 'short', 'exact'], null, 0],
  [['exact', 'blank', 'blank'], null, 0],
  [['blank', 'blank', 'blank'], null, 0],
])('verifies the blank space of %j only beside an overrun', (kinds, evidence, reads) => {
  const { majority, fullReads } = judge(kinds, 3);
  expect([majority?.evidence ?? null, fullReads]).toEqual([evidence, reads]);
});

test.each<[Kind[], ExceedingMajority['evidence'] | null, number]>([
  [['lostPages', 'lostPages', 'exact'], 'records', 2],
  [['blank', 'blank', 'blank'], null, 2],
  [['lostPages', 'exact', 'exact'], null, 0],
])('verifies the blank space of %j for a command that removes rot', (kinds, evidence, reads) => {
  const { majority, fullReads } = judge(kinds, 3, 'verified');
  expect([majority?.evidence ?? null, fullReads]).toEqual([evidence, reads]);
});

test.each<[bigint | null, SealSample]>([
  [122n, 'ends'],
  [123n, 'ends'],
  [124n, 'undecided'],
  [null, 'undecided'],
])('samples an inventory whose blank tail starts at byte %s', (writtenBytes, expected) => {
  expect(sampleByWrittenBytes(writtenBytes)(SEAL)).toBe(expected);
});

test('lists what each copy of the majority has, and omits the others', () => {
  const { majority } = judge(['overrun', 'corruptFrame', 'batches', 'unreadable', 'blank'], 5);
  expect(majority && Object.fromEntries(majority.excesses)).toEqual({
    'malachi@n1': 'intact',
    'malachi@n2': 'corrupt',
    'malachi@n3': 'intact',
    'malachi@n4': 'unreadable',
  });
});
