/* Builds log files with corrupt frames, and the manifests of version 2 that declare them lost. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { packBatches } from '../../../src/format/batch/pack.js';
import type { FormatName } from '../../../src/format/frame-format.js';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import type { DeclaredHole } from '../../../src/format/sidecar/holes.js';
import { FileContent } from '../../../src/format/sidecar/file-content.js';
import { readBatchHead } from '../../../src/format/batch/batch-head.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';

export interface FileWithHoles {
  readonly format: FormatName;
  readonly baseOffset: bigint;
  readonly bytes: Buffer;
  readonly holes: readonly DeclaredHole[];
  /** The readable records, as record frames. */
  readonly readable: readonly Uint8Array[];
}

export function frameAt(offset: bigint): Uint8Array {
  const value = Buffer.from(`value-${offset}`);
  return encodeFrame({ offset, timestamp: 1n, key: Buffer.from(`k${offset}`), value, headers: [] });
}

/**
 * @param layout one character for each frame: `#` is intact, `x` is corrupt and declared lost, `!` is corrupt and not
 *   declared. A final `>` makes the last hole an upper bound of 2^44 offsets, which includes the blank tail.
 */
export function fileWithHoles(layout: string, format: FormatName, baseOffset = 0n): FileWithHoles {
  const frames: Buffer[] = [];
  const readable: Uint8Array[] = [];
  const holes: DeclaredHole[] = [];
  let position = 0;
  for (const [at, kind] of layout.replace('>', '').split('').entries()) {
    const offset = baseOffset + BigInt(at);
    const record = frameAt(offset);
    const packing = { codec: 'none', batchRecords: 1 } as const;
    const frame = Buffer.concat(
      format === 'batch' ? [...packBatches([record], packing)] : [record],
    );
    if (kind !== '#') frame.writeUInt8(frame.readUInt8(frame.length - 6) ^ 1, frame.length - 6);
    frames.push(frame);
    position += frame.length;

    if (kind === 'x') holes.push({ from: offset, count: 1n, bound: 'exact', resume: position });
    else readable.push(record);
  }

  const bytes = Buffer.concat([...frames, Buffer.alloc(100)]);
  const last = layout.endsWith('>') ? holes.pop() : undefined;
  if (last) holes.push({ ...last, count: 2n ** 44n, bound: 'upper_bound', resume: bytes.length });
  return { format, baseOffset, bytes, holes, readable };
}

function unsigned(value: bigint | number, bytes: number): Buffer {
  return Buffer.from(value.toString(16).padStart(2 * bytes, '0'), 'hex');
}

function hashOf({ format, readable }: FileWithHoles): number {
  const content = new FileContent();
  for (const frame of readable) {
    const [batch] = format === 'batch' ? packBatches([frame]) : [];
    const head = batch && readBatchHead(memorySource(batch), 0);
    if (head) content.addBatch(head);
    else content.addFrames(frame);
  }
  return content.hash;
}

function manifestOf(file: FileWithHoles, segment: string): Buffer {
  const body = Buffer.concat([
    Buffer.from('MLMF'),
    Buffer.from([2, file.format === 'batch' ? 1 : 0]),
    unsigned(file.readable.length, 8),
    unsigned(Buffer.concat(file.readable).length, 8),
    unsigned(hashOf(file), 4),
    unsigned(file.bytes.length, 8),
    unsigned(file.baseOffset, 8),
    unsigned(segment.length, 2),
    Buffer.from(segment),
    unsigned(file.holes.length, 2),
    ...file.holes.flatMap(({ from, count, bound, resume }) => [
      unsigned(from, 8),
      unsigned(count, 8),
      unsigned(bound === 'exact' ? 0 : 1, 1),
      unsigned(resume, 8),
    ]),
  ]);
  return Buffer.concat([body, unsigned(crc32(body), 4)]);
}

/** Writes the file into a copy's directory, as the server releases it. Returns its path without a suffix. */
export function writeReleased(copy: string, file: FileWithHoles): string {
  const stem = join(copy, file.baseOffset.toString().padStart(20, '0'));
  mkdirSync(copy, { recursive: true });
  writeFileSync(`${stem}.log`, file.bytes);
  writeFileSync(`${stem}.sealed`, '');
  if (file.holes.length > 0) writeFileSync(`${stem}.manifest`, manifestOf(file, basename(copy)));
  return stem;
}
