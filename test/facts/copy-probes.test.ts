import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { overlay } from '../../src/disk/overlay.js';
import { probeCopy } from '../../src/engine/cluster/probe-copy.js';
import { encodeFrame } from '../../src/format/frame/frame.js';
import {
  COPY_FACTS,
  type CopyFact,
  type CopyProbe,
  type SealSample,
} from '../../src/policy/metadata/cluster-files.js';
import { frames, tornAt } from '../helpers/clusters/copies.js';
import { logName, recordAt } from '../helpers/clusters/log-files.js';
import {
  batch,
  byInventory,
  corrupt,
  FENCE,
  log,
  malformedRecord,
  N1,
  PADDING,
  reviewMetadata,
  S0,
  sealedLog,
  smallCluster,
  writeCopy,
  type Files,
} from '../helpers/clusters/small-cluster.js';
import { activeJson } from '../helpers/clusters/snapshots.js';
import { withBadRange } from '../helpers/disk/bad-range.js';
import { tempDirectory } from '../helpers/disk/temp.js';

type Facts = Partial<Record<CopyFact, bigint | null>>;

const UNKNOWN: Facts = Object.fromEntries(COPY_FACTS.map((fact) => [fact, null]));

function factsOf(probe: CopyProbe | undefined): Facts {
  return Object.fromEntries(COPY_FACTS.map((fact) => [fact, probe?.[fact]()]));
}

/** Records of equal size, each with 1000 plus its offset as the timestamp. */
function timed(from: number, to: number): Buffer {
  const offsets = Array.from({ length: to - from }, (_, at) => from + at);
  return Buffer.concat(
    offsets.map((offset) => encodeFrame({ ...recordAt(offset), timestamp: BigInt(1000 + offset) })),
  );
}

const RECORD = BigInt(timed(0, 1).length);
const FRAMES_BYTES = BigInt(frames(0, 3).length);

const COPIES: [string, Files, Facts][] = [
  ['only a fence', FENCE, { corruptTailOffset: null, fencedBytes: 0n, firstTimestamp: null }],
  [
    'a rolled copy',
    { ...sealedLog(5, timed(5, 7)), ...log(7, timed(7, 8)) },
    {
      baseOffset: 5n,
      corruptTailOffset: null,
      endOffset: 8n,
      fencedBytes: null,
      firstIntactTimestamp: 1005n,
      firstTimestamp: 1005n,
      logicalBytes: 3n * RECORD,
      recordBytes: 3n * RECORD,
    },
  ],
  [
    'a corrupt file before one intact record',
    { ...sealedLog(0, corrupt(timed(0, 1))), ...log(1, timed(1, 2)) },
    { firstTimestamp: null, firstIntactTimestamp: 1001n },
  ],
  ['a single record', log(0, timed(0, 1)), { firstTimestamp: 1000n, endOffset: 1n }],
  [
    'a fenced and padded copy',
    { ...log(0, timed(0, 2), PADDING), ...FENCE },
    {
      corruptTailOffset: null,
      fencedBytes: 2n * RECORD + 200n,
      logicalBytes: 2n * RECORD + 200n,
      recordBytes: 2n * RECORD,
    },
  ],
  [
    'batches',
    log(0, batch(0, 3)),
    {
      endOffset: 3n,
      firstTimestamp: 1_700_000_000_001n,
      logicalBytes: FRAMES_BYTES,
      recordBytes: FRAMES_BYTES,
    },
  ],
  [
    'an empty file',
    log(5),
    {
      ...UNKNOWN,
      baseOffset: 5n,
      endOffset: 5n,
      framesEndOffset: 5n,
      logicalBytes: 0n,
      recordBytes: 0n,
    },
  ],
  [
    'an interrupted write',
    log(0, timed(0, 2), tornAt(2), PADDING),
    { endOffset: 2n, corruptTailOffset: null, framesEndOffset: 2n },
  ],
  [
    'garbage',
    log(0, timed(0, 2), Buffer.alloc(90, 7)),
    { endOffset: 2n, corruptTailOffset: 2n, framesEndOffset: 2n },
  ],
  [
    'a corrupt last batch',
    log(0, batch(0, 3), corrupt(batch(3, 5), 70)),
    { endOffset: 3n, framesEndOffset: 5n },
  ],
  [
    'an interrupted first write',
    log(0, tornAt(0)),
    { endOffset: 0n, firstTimestamp: null, firstIntactTimestamp: null },
  ],
  [
    'a truncated sealed file',
    sealedLog(0, timed(0, 2), tornAt(2)),
    { endOffset: 2n, corruptTailOffset: 2n, framesEndOffset: 2n },
  ],
  [
    'a corrupt last record',
    log(0, timed(0, 2), corrupt(timed(2, 3))),
    { endOffset: 2n, corruptTailOffset: 2n, framesEndOffset: 3n, recordBytes: 3n * RECORD },
  ],
  [
    'a corrupt last record in the third file',
    {
      ...sealedLog(0, timed(0, 1)),
      ...sealedLog(1, timed(1, 2)),
      ...log(2, timed(2, 3), corrupt(timed(3, 4))),
    },
    { endOffset: 3n, corruptTailOffset: 3n },
  ],
  [
    'intact records after corruption',
    log(0, timed(0, 2), corrupt(timed(2, 5))),
    { endOffset: 5n, corruptTailOffset: null },
  ],
  [
    'the next record after garbage',
    log(0, timed(0, 2), Buffer.alloc(50, 7), timed(2, 3)),
    { endOffset: 3n, corruptTailOffset: null },
  ],
  [
    'an earlier record after corruption',
    log(0, timed(0, 3), corrupt(timed(3, 4)), timed(0, 1)),
    { endOffset: 3n, corruptTailOffset: 3n },
  ],
  [
    'a corrupt first record',
    log(0, corrupt(timed(0, 3))),
    { firstTimestamp: null, firstIntactTimestamp: 1001n },
  ],
  [
    'two files that start with corruption',
    { ...sealedLog(0, corrupt(timed(0, 1))), ...log(1, corrupt(timed(1, 3))) },
    { firstTimestamp: null, firstIntactTimestamp: 1002n },
  ],
];

describe('a local copy', () => {
  test.each(COPIES)('has the expected facts with %s', (_, files, expected) => {
    expect(factsOf(probeCopy(nodeDisk, N1, writeCopy(files)))).toMatchObject(expected);
  });

  test('counts a malformed record that has a valid checksum', () => {
    const directory = writeCopy(log(0, frames(0, 2), malformedRecord(2), PADDING));
    expect(factsOf(probeCopy(nodeDisk, N1, directory))).toMatchObject({
      endOffset: 3n,
      recordBytes: FRAMES_BYTES,
    });
  });

  test('has no offsets without a log file', () => {
    const sizes = { fencedBytes: 0n, logicalBytes: 0n, recordBytes: 0n };
    expect(factsOf(probeCopy(nodeDisk, N1, writeCopy(FENCE)))).toEqual({ ...UNKNOWN, ...sizes });
  });

  test('has unknown facts if it cannot be read', () => {
    expect(factsOf(probeCopy(nodeDisk, N1, join(tempDirectory(), S0)))).toEqual(UNKNOWN);
  });
});

test('a copy on another host has unknown facts', () => {
  expect(factsOf(probeCopy(nodeDisk, N1, null))).toEqual(UNKNOWN);
});

const SPACE = Buffer.alloc(16384);

test.each<[string, Files, bigint | null]>([
  ['in blank space', log(0, frames(0, 3), SPACE), 3n],
  ['in blank space after a torn write', log(0, frames(0, 3), tornAt(3), SPACE), 3n],
  ['in blank space after batches', log(0, batch(0, 3), SPACE), 3n],
  ['between records', log(0, frames(0, 300)), 300n],
  ['on the last records', log(0, frames(0, 200), SPACE), null],
  ['in a value of zeros', log(0, encodeFrame({ ...recordAt(0), value: SPACE }), SPACE), null],
])('a bad sector %s gives the same end locally and in an inventory', async (_, copy, expected) => {
  const cluster = smallCluster([activeJson(0)], { [S0]: [copy] });
  const directory = join(cluster.root, 'n1', S0);
  const disk = withBadRange(nodeDisk, join(directory, logName(0)), 8192, 12288);
  const { files } = await reviewMetadata(cluster, await byInventory(cluster, disk));
  const probes = [probeCopy(disk, N1, directory), ...files.copiesOf(S0)];
  expect(probes.map((probe) => probe.framesEndOffset())).toEqual([expected, expected]);
});

test.each<[string, Files, bigint, SealSample]>([
  ['records before the seal', log(0, frames(0, 200), SPACE), 13_000n, 'ends'],
  ['records at the seal', log(0, frames(0, 200), SPACE), 12_000n, 'undecided'],
])('samples an inventory with a bad sector on %s', async (_, copy, byteSize, expected) => {
  const cluster = smallCluster([activeJson(0)], { [S0]: [copy] });
  const disk = withBadRange(nodeDisk, join(cluster.root, 'n1', S0, logName(0)), 8192, 12288);
  const { files } = await reviewMetadata(cluster, await byInventory(cluster, disk));
  const seal = { startOffset: 0n, endOffset: 230n, byteSize, lost: [] };
  expect(files.copiesOf(S0)[0]?.sampleSeal?.(seal)).toBe(expected);
});

describe('a copy in an inventory', () => {
  test.each(COPIES)('has the expected facts with %s', async (_, copy, expected) => {
    const cluster = smallCluster([activeJson(0)], { [S0]: [copy] });
    const { files } = await reviewMetadata(cluster, await byInventory(cluster));
    expect(factsOf(files.copiesOf(S0)[0])).toMatchObject(expected);
  });
});

const BLANK = Buffer.alloc(8192);

test.each<[string, Files, boolean]>([
  ['a blank tail', log(0, frames(0, 3), PADDING), true],
  ['too few records and a blank tail', log(0, frames(0, 2), BLANK), true],
  ['only blank space', log(0, BLANK), true],
  [
    'a blank tail in its second file',
    { ...log(0, frames(0, 2)), ...log(2, frames(2, 3), BLANK) },
    true,
  ],
  [
    'batches before its last file',
    { ...log(0, batch(0, 2)), ...log(2, frames(2, 3), BLANK) },
    true,
  ],
  ['a blank tail in its first file', { ...log(0, frames(0, 3), BLANK), ...log(3) }, true],
  ['a further record', log(0, frames(0, 4), BLANK), false],
  ['a further record after a few zeros', log(0, frames(0, 3), PADDING, frames(3, 4)), false],
  ['a further record in its first file', { ...log(0, frames(0, 4)), ...log(4, BLANK) }, false],
  [
    'a further record in its second file',
    { ...log(0, frames(0, 3)), ...log(3, frames(3, 4)) },
    false,
  ],
])('samples a copy with %s at the sealed size', (_, files, expected) => {
  expect(probeCopy(nodeDisk, N1, writeCopy(files)).looksBlankFrom?.(FRAMES_BYTES)).toBe(expected);
});

const SEAL = { startOffset: 0n, byteSize: FRAMES_BYTES, endOffset: 3n, lost: [] };
const LARGE = encodeFrame({ ...recordAt(3), value: Buffer.alloc(9000, 'x') });

test.each<[string, Files, SealSample]>([
  ['a blank tail', log(0, frames(0, 3), BLANK), 'ends'],
  ['a torn write', log(0, frames(0, 4).subarray(0, -12)), 'undecided'],
  ['a torn header', log(0, frames(0, 3), frames(3, 4).subarray(0, 4)), 'undecided'],
  ['a torn write in blank space', log(0, frames(0, 4).subarray(0, -20), BLANK), 'undecided'],
  ['a large torn write', log(0, frames(0, 3), LARGE.subarray(0, 8000)), 'undecided'],
  [
    'a large torn write in blank space',
    log(0, frames(0, 3), LARGE.subarray(0, 3000), BLANK),
    'undecided',
  ],
  [
    'a large record with a corrupt length',
    log(0, frames(0, 3), corrupt(LARGE, 3), LARGE),
    'undecided',
  ],
  ['a zeroed page before records', log(0, frames(0, 3), BLANK, frames(9, 12)), 'undecided'],
  ['a record', log(0, frames(0, 4)), 'exceeds'],
  ['a record and a blank tail', log(0, frames(0, 4), BLANK), 'exceeds'],
  ['a record and a torn write', log(0, frames(0, 5).subarray(0, -12)), 'exceeds'],
  ['a large record', log(0, frames(0, 3), LARGE), 'exceeds'],
  ['a corrupt record', log(0, frames(0, 3), corrupt(frames(3, 4), 12)), 'undecided'],
  ['records after a corrupt length', log(0, frames(0, 3), corrupt(frames(3, 6), 3)), 'undecided'],
  ['a record in its next file', { ...log(0, frames(0, 3)), ...log(3, frames(3, 4)) }, 'exceeds'],
  ['a sealed record', log(0, frames(0, 3), frames(2, 3)), 'undecided'],
  ['batches', log(0, batch(0, 9), BLANK), 'undecided'],
  ['too few records to reach anything', log(0, frames(0, 2)), 'ends'],
  ['no log file to have anything', FENCE, 'ends'],
  ['a file whose predecessor is lost, and may reach', log(2, frames(2, 4)), 'undecided'],
])('samples %s after the seal', (_, files, expected) => {
  const probe = probeCopy(nodeDisk, N1, writeCopy(files));
  expect(probe.sampleSeal?.(SEAL)).toBe(expected);
});

test('samples a copy whose seal is in an earlier file without reading its records', () => {
  const files = { ...log(0, frames(0, 9000)), ...log(9000, frames(9000, 9001), BLANK) };
  let bytesRead = 0;
  const disk = overlay(nodeDisk, {
    read: (fd, target, position) => {
      bytesRead += target.length;
      return nodeDisk.read(fd, target, position);
    },
  });
  expect(probeCopy(disk, N1, writeCopy(files)).sampleSeal?.(SEAL)).toBe('exceeds');
  expect(bytesRead).toBeLessThanOrEqual(4096);
});

test('finds an overrun in batches that are smaller than the sealed size', () => {
  const [packed, sealedBytes] = [batch(0, 99), frames(0, 98).length];
  expect(packed.length).toBeLessThan(sealedBytes);
  const probe = probeCopy(nodeDisk, N1, writeCopy(log(0, packed, BLANK)));
  expect(probe.looksBlankFrom?.(BigInt(sealedBytes))).toBe(false);
});

test.each<[string, Files, boolean]>([
  ['records', log(0, frames(0, 3)), false],
  ['records and a blank tail', log(0, frames(0, 3), BLANK), true],
  ['only blank space', log(0, BLANK), true],
  ['an empty file', log(0), true],
  ['only a fence', FENCE, true],
  ['batches and a blank tail', log(0, batch(0, 3), BLANK), false],
  ['corrupt batches', log(0, corrupt(batch(0, 3), 70), BLANK), false],
  ['batches before a blank file', { ...log(0, batch(0, 3)), ...log(3, BLANK) }, true],
  ['a blank tail before batches', { ...log(0, frames(0, 2), BLANK), ...log(2, batch(2, 3)) }, true],
  ['a blank tail before an empty file', { ...log(0, frames(0, 3), BLANK), ...log(3) }, true],
  ['records before an empty file', { ...log(0, frames(0, 3)), ...log(3) }, false],
])('samples whether the logical size includes blank space with %s', (_, files, expected) => {
  expect(probeCopy(nodeDisk, N1, writeCopy(files)).looksPreallocated?.()).toBe(expected);
});
