import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { fileStem } from '../../../src/format/layout/names.js';
import { manifestOf } from '../records/sidecar-consistency.js';
import type { CopyToSettle } from '../../../src/operations/settle/plan-copy.js';

/** One log file of a synthetic copy. */
export interface FileSpec {
  readonly base: number;
  readonly records: number;
  /** Bytes appended after the records. */
  readonly tail?: Uint8Array;
  readonly sealed?: boolean;
  /** Contents of the sidecar index, if any. */
  readonly sidecar?: Uint8Array;
  /** Also writes a manifest for the records that precede the tail. */
  readonly manifested?: true;
}

export interface CopySpec {
  readonly files: readonly FileSpec[];
  /** Sealed end and start offsets. The start defaults to the first file's base offset. */
  readonly end: number;
  readonly start?: number;
  /** Sealed size. Defaults to the size of the records from `start` to `end`. */
  readonly byteSize?: number;
  /** Other files in the copy's directory, by name. */
  readonly others?: Readonly<Record<string, string>>;
}

const known = new Map<number, Uint8Array>();

/** Returns a deterministic frame. Adjacent offsets differ in length to expose mix-ups. */
export function frameOf(offset: number): Uint8Array {
  const frame = known.get(offset) ?? makeFrame(offset);
  known.set(offset, frame);
  return frame;
}

function makeFrame(offset: number): Uint8Array {
  return encodeFrame({
    offset: BigInt(offset),
    timestamp: 1_700_000_000_001n,
    key: null,
    value: Buffer.alloc((offset % 7) + 1, `value ${offset} `),
    headers: [{ key: Buffer.from('h'), value: Buffer.from('x') }],
  });
}

/** Concatenated frames for the offsets in [from, to). */
export function frames(from: number, to: number): Buffer {
  return Buffer.concat(Array.from({ length: to - from }, (_, n) => frameOf(from + n)));
}

/** A corrupt frame followed by an intact frame. */
export function rotAt(offset: number): Buffer {
  const bytes = Buffer.concat([frameOf(offset), frameOf(offset + 1)]);
  bytes[20] = (bytes[20] ?? 0) ^ 0xff;
  return bytes;
}

/** A torn write: a frame prefix that ends in a nonzero byte. */
export function tornAt(offset: number): Buffer {
  return Buffer.from(frameOf(offset).subarray(0, 26));
}

export interface MadeCopy extends CopyToSettle {
  readonly root: string;
}

export const SEGMENT = 'events-r0-s1';

/** Writes a copy into a log directory `root/n1`. */
export function makeCopy(root: string, spec: CopySpec): MadeCopy {
  const logRoot = join(root, 'n1');
  const directory = join(logRoot, SEGMENT);
  mkdirSync(directory, { recursive: true });
  let storedBytes = 0;
  for (const { base, records, tail, sealed, sidecar, manifested } of spec.files) {
    const stem = join(directory, fileStem(BigInt(base)));
    const bytes = Buffer.concat([frames(base, base + records), tail ?? Buffer.alloc(0)]);
    writeFileSync(`${stem}.log`, bytes);
    if (sealed) writeFileSync(`${stem}.sealed`, '');
    if (sidecar) writeFileSync(`${stem}.idx`, sidecar);
    if (manifested) {
      const held = Array.from({ length: records }, (_, n) => Buffer.from(frameOf(base + n)));
      writeFileSync(`${stem}.manifest`, manifestOf(held, bytes.length));
    }
    storedBytes += bytes.length;
  }
  for (const [name, text] of Object.entries(spec.others ?? {})) {
    writeFileSync(join(directory, name), text);
  }
  const start = spec.start ?? spec.files[0]?.base ?? 0;
  const byteSize = spec.byteSize ?? frames(start, Math.max(start, spec.end)).length;
  return {
    root,
    replica: 'malachi@n1',
    segment: SEGMENT,
    logRoot,
    directory,
    seal: {
      startOffset: BigInt(start),
      endOffset: BigInt(spec.end),
      byteSize: BigInt(byteSize),
      lost: [],
    },
    plannedBytes: BigInt(storedBytes),
  };
}
