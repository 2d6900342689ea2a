/*
 * Reads the records of `fixtures/golden-current`, whose batches are not compressed.
 * Written from the format specification. Do not import from src: tests use this as an oracle.
 */
import { readFileSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import { logPaths } from './frames.js';

export interface StoredRecord {
  readonly offset: number;
  /** Without its padding of dots. It starts with the topic, and is unique in its cluster. */
  readonly value: string;
}

const VALUE = /:(?:w|UNACKED):[0-9A-F]{8}/g;

/** The size of a frame's header, and the positions of its fields. */
const LAYOUTS = new Map([
  ['MQ', { header: 10, length: 2, checksum: 6, offset: 10 }],
  ['MB', { header: 18, length: 14, checksum: 10, offset: 2 }],
]);
const LONGEST_HEADER = 18;

/** The records of the frame that starts at `at`, or none if no intact frame starts there. */
function recordsAt(file: Buffer, at: number, topic: string): StoredRecord[] {
  const layout = LAYOUTS.get(file.toString('latin1', at, at + 2));
  if (!layout || at + LONGEST_HEADER > file.length) return [];
  const start = at + layout.header;
  const body = file.subarray(start, start + file.readUInt32BE(at + layout.length));
  if (crc32(body) !== file.readUInt32BE(at + layout.checksum)) return [];

  const first = Number(file.readBigUInt64BE(at + layout.offset));
  const values = [...body.toString('latin1').matchAll(VALUE)];
  return values.map(([suffix], n) => ({ offset: first + n, value: topic + suffix }));
}

/** The records of every intact frame in a copy, including the frames after corruption. */
export function storedRecords(copy: string, topic: string): StoredRecord[] {
  return logPaths(copy).flatMap((path) => {
    const file = readFileSync(path);
    const magics = [...file.toString('latin1').matchAll(/M[QB]/g)];
    return magics.flatMap(({ index }) => recordsAt(file, index, topic));
  });
}
