import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { listCopyFiles } from '../../../src/engine/copies/copy-files.js';
import { readCopyEvidence } from '../../../src/engine/reading/copy-evidence.js';
import { FORMATS } from '../../../src/format/frame-format.js';
import { MIN_FRAME_BYTES, encodeFrame } from '../../../src/format/frame/frame.js';
import { encodePlaceholder } from '../../../src/format/healing/placeholder.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import type { CopyQuery } from '../../../src/policy/raft/salvage/evidence.js';
import {
  TIMESTAMP,
  frameAt,
  framesOf,
  recordAt,
  writeLog,
} from '../../helpers/clusters/log-files.js';
import { tempDirectory } from '../../helpers/disk/temp.js';

/** The size of each record of `framesOf`. */
const SIZE = 44;

type Files = Record<number, Uint8Array>;

function evidenceOf(files: Files, query: Partial<CopyQuery> = {}) {
  const directory = tempDirectory();
  for (const [base, bytes] of Object.entries(files)) writeLog(directory, Number(base), bytes);
  const { logFiles } = listCopyFiles(nodeDisk, directory);
  const plain = { segment: 'orders-r0-s0', probes: [], keyBits: null, seal: null };
  return runToEnd(readCopyEvidence(nodeDisk, logFiles, { ...plain, ...query }));
}

const joined = (...parts: Uint8Array[]): Buffer => Buffer.concat(parts);
const extent = (end: number, bytes: number) => ({ end: BigInt(end), bytes: BigInt(bytes) });
const offsets = (...ranges: [number, number][]) =>
  ranges.map(([first, last]) => ({ first: BigInt(first), last: BigInt(last) }));
const overwritten = (position: number, length: number, byte = 0xee): Buffer =>
  framesOf(10, 15).fill(byte, position, position + length);
const keyed = (offset: number, key: string): Uint8Array =>
  encodeFrame({ ...recordAt(offset), key: Buffer.from(key) });

describe('the records of a copy', () => {
  const embedding = Buffer.from(frameAt(14, frameAt(15))).fill(0xee, 20, 21);

  test.each<[string, Files, number, number?]>([
    ['one file', { 10: framesOf(10, 15) }, 15],
    ['several files', { 10: framesOf(10, 12), 12: framesOf(12, 15), 15: Buffer.of() }, 15],
    ['blank tails', { 10: joined(framesOf(10, 12), Buffer.alloc(99)), 12: framesOf(12, 15) }, 15],
    ['a torn tail', { 10: framesOf(10, 16).subarray(0, -4) }, 15],
    [
      'a torn, preallocated tail',
      { 10: joined(framesOf(10, 15), frameAt(15).subarray(0, 20), Buffer.alloc(99)) },
      15,
    ],
    ['a corrupt first record', { 10: overwritten(36, 1) }, 15],
    ['a corrupt record', { 10: overwritten(2 * SIZE + 36, 1) }, 15],
    ['a corrupt last record', { 10: overwritten(4 * SIZE + 36, 1) }, 15],
    [
      'a frame inside a corrupt record',
      { 10: joined(framesOf(10, 14), embedding) },
      15,
      4 * SIZE + embedding.length,
    ],
    [
      'a record of another segment',
      { 10: joined(framesOf(10, 12), frameAt(900), framesOf(13, 15)) },
      15,
    ],
  ])('are counted with %s', (state, files, end, bytes = 5 * SIZE) => {
    expect(evidenceOf(files)).toEqual({
      segment: 'orders-r0-s0',
      start: 10n,
      end: BigInt(end),
      isBatch: false,
      offsets: offsets([10, end - 1]),
      extents: [extent(end, bytes)],
      earliest: TIMESTAMP,
      firstTimestamp: state === 'a corrupt first record' ? null : TIMESTAMP,
      keys: null,
    });
  });

  test('continue after destroyed records, which still take up their space', () => {
    expect(
      evidenceOf({ 10: overwritten(SIZE, 2 * SIZE, 0) }, { probes: [12n, 14n] }),
    ).toMatchObject({
      offsets: offsets([10, 10], [13, 14]),
      extents: [extent(11, SIZE), extent(14, 4 * SIZE), extent(15, 5 * SIZE)],
    });
  });

  test('of a missing file count with the size of the smallest placeholder', () => {
    expect(evidenceOf({ 10: framesOf(10, 12), 15: framesOf(15, 16) })).toMatchObject({
      offsets: offsets([10, 11], [15, 15]),
      extents: [extent(16, 3 * SIZE + 3 * 39)],
    });
  });

  test('are measured at each probe', () => {
    const files = { 10: framesOf(10, 13), 13: framesOf(13, 15) };
    expect(evidenceOf(files, { probes: [99n, 14n, 10n, 13n] })?.extents).toEqual(
      [0, 3, 4, 5].map((records) => extent(10 + records, records * SIZE)),
    );
  });

  test('may be absent', () => {
    expect(evidenceOf({})).toBeNull();
    expect(evidenceOf({ 10: Buffer.alloc(99) })).toMatchObject({
      end: 10n,
      offsets: [],
      earliest: null,
      firstTimestamp: null,
    });
  });
});

describe('key positions', () => {
  const frames = joined(
    keyed(0, 'a'),
    ...encodePlaceholder({ offset: 1n, timestamp: TIMESTAMP, bytes: 39 }),
    ...encodePlaceholder({ offset: 2n, timestamp: TIMESTAMP, bytes: 80 }),
    keyed(3, 'hello world!'),
  );
  const keys = { lowest: 965223795, highest: 1589197455 };

  test('ignore placeholders', () => {
    expect(evidenceOf({ 0: frames }, { keyBits: 32 })?.keys).toEqual(keys);
  });

  test('include records without a key, and those after corruption', () => {
    const file = joined(keyed(0, 'a'), Buffer.alloc(SIZE, 0xee), frameAt(2));
    expect(evidenceOf({ 0: file }, { keyBits: 8 })?.keys).toEqual({ lowest: 143, highest: 252 });
  });

  test('are read from batches, which have no extents', () => {
    const file = joined(...FORMATS.batch.pack([frames]));
    expect(evidenceOf({ 0: file }, { keyBits: 32, probes: [2n] })).toMatchObject({
      isBatch: true,
      end: 4n,
      extents: [],
      earliest: TIMESTAMP,
      firstTimestamp: TIMESTAMP,
      keys,
    });
  });
});

describe('a copy with the size of its seal', () => {
  const seal = extent(15, 5 * SIZE);
  const file = overwritten(SIZE, 4 * SIZE);

  test('is taken to be complete', () => {
    expect(evidenceOf({ 10: file }, { seal })).toMatchObject({
      offsets: offsets([10, 14]),
      extents: [seal],
      earliest: TIMESTAMP,
      firstTimestamp: TIMESTAMP,
    });
  });

  test('is read if it has another size, has batches, or its keys are needed', () => {
    const batches = joined(...FORMATS.batch.pack([framesOf(10, 11)]));
    const ends = [
      evidenceOf({ 10: file.subarray(0, -1) }, { seal }),
      evidenceOf({ 10: batches }, { seal: extent(15, batches.length) }),
      evidenceOf({ 10: file }, { seal, keyBits: 8 }),
    ].map((evidence) => evidence?.end);
    expect(ends).toEqual([11n, 11n, 11n]);
  });
});

test('leaves room for the placeholders of records whose bytes were removed from a file', () => {
  const file = joined(framesOf(10, 14), frameAt(14).subarray(0, 4), frameAt(16));
  expect(evidenceOf({ 10: file })).toMatchObject({
    offsets: offsets([10, 13], [16, 16]),
    extents: [extent(17, 5 * SIZE + 2 * MIN_FRAME_BYTES)],
  });
});
