import { expect, test } from 'vitest';
import { readSnapshot } from '../../../src/control-plane/snapshot.js';
import type { MeasuredCopy, NodeCopies } from '../../../src/documents/inventory.js';
import {
  NO_FILES,
  UNKNOWN_FACTS,
  type CopyProbe,
} from '../../../src/policy/metadata/cluster-files.js';
import { isOverrunStray, suspectStrays } from '../../../src/policy/metadata/stray-overruns.js';

const SEGMENT = 'orders-r0-s0';
const SEAL = { state: 'sealed', length: 10, byte_size: 500 };
const AROUND_ROT = { ...SEAL, lost: [{ from: 3, count: 1, bound: 'exact' }] };

interface Case {
  readonly entry?: object;
  readonly size?: Partial<MeasuredCopy>;
  /** `null` if the files are not available. */
  readonly probe?: Partial<CopyProbe> | null;
}

/** Judges the copy of n3, while n1 and n2 are the replicas. */
function isOverrun({ entry = SEAL, size, probe }: Case): boolean {
  const segments = [{ seq: 0, start_offset: 0, replica_set: ['n1', 'n2'], ...entry }];
  const text = JSON.stringify({ name: 'orders', ranges: [{ seq: 0, segments }] });
  const snapshot = readSnapshot([{ name: 'metadata.json', text }]);
  const copy = { storedBytes: 600n, ...size } as MeasuredCopy;
  const nodes: NodeCopies[] = [{ node: 'n3', copies: new Map([[SEGMENT, copy]]), complete: true }];

  const replica = { ...UNKNOWN_FACTS, node: 'n1', firstTimestamp: () => 1000n };
  const stray: CopyProbe = { ...replica, node: 'n3', sampleSeal: () => 'exceeds', ...probe };
  const files = { ...NO_FILES, copiesOf: () => (probe === null ? [] : [replica, stray]) };

  const suspects = suspectStrays({ snapshot, own: { kind: 'absent' } }, nodes);
  return suspects.some((suspect) => isOverrunStray(suspect, files, nodes));
}

function readTo(end: bigint | null, framesEnd = end): Partial<CopyProbe> {
  return { sampleSeal: () => 'undecided', endOffset: () => end, framesEndOffset: () => framesEnd };
}

const FAULTY = { storedBytes: 0n, fileFault: 'torn' } as const;

test.each<[string, boolean, Case]>([
  ['a record at the seal', true, {}],
  ['the sealed size', false, { size: { storedBytes: 500n } }],
  ['a blank tail', false, { probe: { sampleSeal: () => 'ends' } }],
  ['a torn write at the seal', false, { probe: readTo(10n) }],
  ['only a corrupt frame after the seal', false, { probe: readTo(10n, 11n) }],
  ['one record that only a full read finds', true, { probe: readTo(11n) }],
  ['a read error', true, { probe: readTo(null) }],
  ['only its size known', true, { probe: null }],
  ['a faulty batch file with a record after the seal', true, { size: FAULTY, probe: readTo(11n) }],
  ['a faulty batch file of unknown contents', false, { size: FAULTY, probe: null }],
  ['another first record', false, { probe: { firstTimestamp: () => 7n } }],
  ['a corrupt first record', true, { probe: { firstTimestamp: () => null } }],
  ['an active segment', false, { entry: { state: 'active' } }],
  ['a seal around rot', false, { entry: AROUND_ROT }],
  ['its node in the replica set', false, { entry: { ...SEAL, replica_set: ['n1', 'n3'] } }],
])('a copy with %s is an overrun stray: %s', (_, expected, one) => {
  expect(isOverrun(one)).toBe(expected);
});
