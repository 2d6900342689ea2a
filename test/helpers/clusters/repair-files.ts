import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { fileStem } from '../../../src/format/layout/names.js';
import { frames } from './copies.js';
import { NODES, activeJson, jsonText, sealedJson, topicJson } from './snapshots.js';

/* Builders for small clusters of `frameOf` records with test-specific corruption. */

export const SEGMENT = 'orders-r0-s4';

/** A log file's offset range and optional corruption. */
export interface LogSpec {
  readonly from: number;
  readonly to: number;
  readonly damage?: (bytes: Buffer) => Buffer;
}

/** Writes a node's copy. @returns its directory. */
export function writeCopy(
  root: string,
  files: readonly LogSpec[],
  { segment = SEGMENT, fenced = false } = {},
): string {
  const directory = join(root, segment);
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(root, 'malachi.format'), 'format=1\nwritten_by=0.22.0\nrequires=0.12.0\n');
  for (const { from, to, damage } of files) {
    const bytes = frames(from, to);
    const path = join(directory, `${fileStem(BigInt(from))}.log`);
    writeFileSync(path, damage ? damage(bytes) : bytes);
  }
  if (fenced) writeFileSync(join(directory, 'SEALED'), '');
  return directory;
}

/** Changes a byte of a record's value. */
export function rotIn(from: number, offset: number): (bytes: Buffer) => Buffer {
  return (bytes) => {
    const at = frames(from, offset).length + 36;
    bytes[at] = (bytes[at] ?? 0) ^ 0xff;
    return bytes;
  };
}

/** Changes a record's timestamp and recomputes its checksum. */
export function divergeAt(from: number, offset: number): (bytes: Buffer) => Buffer {
  return (bytes) => {
    const at = frames(from, offset).length;
    const frame = bytes.subarray(at, at + frames(offset, offset + 1).length);
    frame.writeBigUInt64BE(1_700_000_000_999n, 18);
    frame.writeUInt32BE(crc32(frame.subarray(10)), 6);
    return bytes;
  };
}

/** Writes metadata for one sealed segment. Returns the file's path. */
export function writeSealed(directory: string, start: number, end: number): string {
  const seal = {
    start_offset: start,
    length: end - start,
    byte_size: frames(start, end).length,
  };
  return writeMetadata(directory, sealedJson(4, seal));
}

export function writeActive(directory: string, replicaSet = NODES): string {
  return writeMetadata(directory, activeJson(4, { replica_set: replicaSet }));
}

function writeMetadata(directory: string, segment: Record<string, unknown>): string {
  const path = join(directory, 'topics.json');
  writeFileSync(path, jsonText(topicJson('orders', [segment])));
  return path;
}
