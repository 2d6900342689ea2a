/* Writes logs with corrupt tails from short patterns, and reads them as a repair does. */
import { basename, join } from 'node:path';
import { mkdirSync, writeFileSync } from 'node:fs';
import { onTestFinished } from 'vitest';
import { itemAt } from '../../../src/basics/lists.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { OpenFiles } from '../../../src/engine/reading/open-files.js';
import { readCopiesSteps } from '../../../src/engine/reading/read-copies.js';
import { packBatches } from '../../../src/format/batch/pack.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { reachOf } from '../../../src/policy/segment/proof/reach.js';
import { chooseVersions, type ChosenSpan } from '../../../src/policy/segment/model/choice.js';
import type { Source } from '../../../src/policy/segment/model/outline.js';
import {
  byteEvidence,
  type ByteEvidence,
} from '../../../src/policy/segment/repair/byte-evidence.js';
import type { Version } from '../../../src/policy/segment/frame-runs/span.js';
import { tempDirectory } from '../disk/temp.js';
import { frameAt, logName } from './log-files.js';
import { flipBit } from './order-batches.js';

const record = (offset: number, history: string): Buffer =>
  Buffer.from(frameAt(offset, history.repeat(200)));
const batch = (frames: Buffer[], codec: 'none' | 'zstd'): Buffer =>
  Buffer.concat([...packBatches(frames, { codec, batchRecords: frames.length })]);

/** Encodes the frame at an index. Each frame has one record, except in `pairs`. */
const ENCODINGS = {
  records: record,
  batches: (at: number, history: string) => batch([record(at, history)], 'none'),
  compressed: (at: number, history: string) => batch([record(at, history)], 'zstd'),
  pairs: (at: number, history: string) =>
    batch([record(2 * at, history), record(2 * at + 1, history)], 'none'),
};
export type Encoding = keyof typeof ENCODINGS;

export const frameBytes = (encoding: Encoding): number => ENCODINGS[encoding](0, 'a').length;

const flipped = (frame: Buffer): Buffer => flipBit(frame, frame.length - 20);

/** A pattern has one character for each frame. */
const FRAMES: Record<string, (frame: Buffer) => Buffer> = {
  '.': (frame) => frame,
  // One bit of the payload has flipped, so the frame can be reconstructed.
  f: flipped,
  // One bit of a record's checksum has flipped.
  c: (frame) => flipBit(frame, 7),
  // Both have flipped.
  x: (frame) => flipBit(flipped(frame), 7),
  // The checksum of a record is garbled.
  s: (frame) => Buffer.from(frame).fill('?', 6, 10),
  // The checksum of a batch's entries is garbled.
  S: (frame) => Buffer.from(frame).fill('?', 54, 58),
  // One bit of that checksum has flipped, and so has one of the payload.
  X: (frame) => flipBit(flipped(frame), 55),
  // The checksum of a record and the start of its offset are zeroed, and one bit of the payload has flipped.
  z: (frame) => Buffer.from(flipped(frame)).fill(0, 6, 16),
  // The header is destroyed.
  h: (frame) => Buffer.from(frame).fill('?', 0, 20),
  // One bit of a batch's length has flipped.
  l: (frame) => flipBit(frame, 16, 4),
  // The payload is garbled, but the lengths survive.
  g: (frame) => Buffer.from(frame).fill('?', frame.length - 30, frame.length - 20),
  // Another part of the payload is garbled, so the frame can be spliced with `g`.
  e: (frame) => Buffer.from(frame).fill('?', frame.length - 60, frame.length - 50),
  // The frame is destroyed.
  '?': (frame) => Buffer.alloc(frame.length, '?'),
  // The frame is destroyed, and so is one byte after it.
  '!': (frame) => Buffer.alloc(frame.length + 1, '?'),
  // A write was interrupted.
  t: (frame) => frame.subarray(0, -30),
};

/**
 * Encodes a pattern as log files, by base offset. `/` switches between two histories.
 * `|` begins the next file, and `_` is preallocated space.
 */
export function filesOfPattern(pattern: string, encoding: Encoding): Map<number, Buffer> {
  const files = new Map<number, Buffer>();
  let [at, history] = [0, 'a'];
  for (const part of pattern.split('|')) {
    const baseOffset = encoding === 'pairs' ? 2 * at : at;
    const frames: Buffer[] = [];
    for (const kind of part) {
      const damage = FRAMES[kind];
      if (damage) frames.push(damage(ENCODINGS[encoding](at++, history)));
      else if (kind === '/') history = history === 'a' ? 'b' : 'a';
      else if (kind === '_') frames.push(Buffer.alloc(4096));
      else throw new RangeError(`unknown frame ${kind} in ${pattern}`);
    }
    files.set(baseOffset, Buffer.concat(frames));
  }
  return files;
}

/** Parses `[donor:][ENCODING:]PATTERN`. A copy without a log file is `-`. */
function writeCopy(path: string, copy: string): Source {
  const labels = copy.split(':');
  const pattern = itemAt(labels, labels.length - 1);
  const encoding = labels.find((label): label is Encoding => label in ENCODINGS) ?? 'records';
  mkdirSync(path);
  if (pattern !== '-')
    for (const [baseOffset, bytes] of filesOfPattern(pattern, encoding))
      writeFileSync(join(path, logName(baseOffset)), bytes);
  return { name: basename(path), role: labels.includes('donor') ? 'donor' : 'replica' };
}

export interface Segment {
  readonly evidence: ByteEvidence;
  readonly spans: readonly ChosenSpan<Version>[];
}

/**
 * Reads the copies of a segment that starts at offset 0, and chooses its intact records.
 *
 * @param copies separated by spaces. They are named n0, n1 and so on, and n0 wins any conflict.
 * @param prefer the source whose corrupt frames are authoritative.
 */
export function readPatterns(copies: string, prefer: string | null = null): Segment {
  const root = tempDirectory();
  const sources = copies.split(' ').map((copy, at) => writeCopy(join(root, `n${at}`), copy));
  const paths = sources.map(({ name }) => join(root, name));
  const read = runToEnd(readCopiesSteps(nodeDisk, { paths, endOffset: null, tolerant: true }));
  const readings = read.copies.flatMap(({ files }, source) =>
    files.map((reading) => ({ ...reading, source })),
  );
  const catalogue = {
    sources,
    files: readings.map(({ file, source }) => ({ ...file, source })),
    runs: readings.flatMap(({ runs }, file) => runs.map((run) => ({ ...run, file }))),
  };

  const open = new OpenFiles(nodeDisk);
  onTestFinished(() => open.close());
  const bytesOf = open.of(new Map(catalogue.files.entries()));
  const evidence = byteEvidence(catalogue, bytesOf, { seal: null, activeFrom: 0n, prefer });

  const end = Math.max(...sources.map((_, source) => Number(reachOf(catalogue, source, 0n))));
  const versions = runToEnd(evidence.versions(0n, BigInt(end), []));
  return { evidence, spans: chooseVersions(versions, catalogue, 'n0', true) };
}

/** Adds the records that a repair reconstructs after the last intact one. */
export function withReconstructed({ evidence, spans }: Segment): Segment {
  const end = spans.at(-1)?.end ?? 0n;
  const methods = { healBits: true, splice: false, fillLost: false };
  const steps = evidence.reconstruct?.(spans, methods, end, evidence.outline.sources);
  if (!steps) throw new RangeError('the evidence cannot reconstruct records');
  return { evidence, spans: runToEnd(steps) };
}

/** Marks a source as the operator's choice of another history does. */
export function rejecting(
  source: number,
  rejectedFrom: bigint,
  { evidence, spans }: Segment,
): Segment {
  const { outline } = evidence;
  const sources = outline.sources.map((one, at) =>
    at === source ? { ...one, rejectedFrom } : one,
  );
  return { evidence: { ...evidence, outline: { ...outline, sources } }, spans };
}

/** An inventory has no bytes to compare. */
export function asInventory({ evidence, spans }: Segment): Segment {
  const withoutBytes = { ...evidence };
  delete withoutBytes.compareTail;
  return { evidence: withoutBytes, spans };
}
