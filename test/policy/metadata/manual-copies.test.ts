import { expect, test } from 'vitest';
import { NO_FILES, UNKNOWN_FACTS } from '../../../src/policy/metadata/cluster-files.js';
import { duplicatesListedSegment } from '../../../src/policy/metadata/manual-copies.js';
import { activeJson, sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';

const SNAPSHOT = snapshotOf(topicJson('t', [sealedJson(0), activeJson(1, { start_offset: 3 })]));
const SEALED = { start: 0n, end: 3n, bytes: 123n, time: 7n as bigint | null };
const ACTIVE = { ...SEALED, start: 3n, end: 5n };

const probeOf = ({ start, end, bytes, time }: typeof SEALED) => ({
  ...UNKNOWN_FACTS,
  node: 'n1',
  baseOffset: () => start,
  endOffset: () => end,
  recordBytes: () => bytes,
  firstIntactTimestamp: () => time,
});

test.each<[string, string, (typeof SEALED)[], boolean]>([
  ['a prefix', 'old-t-r0-s0', [SEALED, SEALED], true],
  ['a suffix', 't.bak-r0-s0', [SEALED], true],
  ['the records of the active segment', 'old-t-r0-s1', [ACTIVE], true],
  ['the first records of the active segment', 'old-t-r0-s1', [{ ...ACTIVE, end: 4n }], true],
  ['more records than the active segment', 'old-t-r0-s1', [{ ...ACTIVE, end: 6n }], false],
  ['an unrelated name', 'u-r0-s0', [SEALED], false],
  ['another range', 'old-t-r1-s0', [SEALED], false],
  ['another start', 'old-t-r0-s0', [{ ...SEALED, start: 1n }], false],
  ['another end', 'old-t-r0-s0', [{ ...SEALED, end: 2n }], false],
  ['another size', 'old-t-r0-s0', [{ ...SEALED, bytes: 124n }], false],
  ['another first timestamp on one node', 'old-t-r0-s0', [SEALED, { ...SEALED, time: 8n }], false],
  ['no intact record', 'old-t-r0-s0', [{ ...SEALED, time: null }], false],
  ['no copy', 'old-t-r0-s0', [], false],
])('whether a segment with %s duplicates a listed one', (_, name, copies, expected) => {
  const files = {
    ...NO_FILES,
    copiesOf: (segment: string) => (segment === name ? copies : [ACTIVE]).map(probeOf),
    startTimeOf: () => 7n,
  };
  expect(duplicatesListedSegment(name, SNAPSHOT, files)).toBe(expected);
});
