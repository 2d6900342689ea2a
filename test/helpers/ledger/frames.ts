import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';

// Written from the format specification. Do not import from src: tests use this as an oracle.

export const NOW = 1_700_000_000_000;
export const LONG_AGO = NOW - 90 * 86_400_000;

export const concat = (...parts: Buffer[]): Buffer => Buffer.concat(parts);
const uint = (value: number | bigint, bytes: number): Buffer =>
  Buffer.from(value.toString(16).padStart(2 * bytes, '0'), 'hex');
const sized = (bytes: Buffer): Buffer => concat(uint(bytes.length, 4), bytes);
const valueOf = (label: string): Buffer => Buffer.from(label.padEnd(61, '.'));

/** Encodes a record without a key or headers. */
export function record(offset: number | bigint, value: Buffer, time = NOW): Buffer {
  const timestamp = time + Number(BigInt(offset) % 1000n);
  const payload = concat(uint(offset, 8), uint(timestamp, 8), uint(0, 5), sized(value), uint(0, 4));
  return concat(Buffer.from('MQ'), uint(payload.length, 4), uint(crc32(payload), 4), payload);
}

/** Encodes consecutive records of 100 bytes each. */
export function records(first: number | bigint, count: number, label = 'own', time = NOW): Buffer {
  return concat(
    ...Array.from({ length: count }, (_, n) =>
      record(BigInt(first) + BigInt(n), valueOf(label), time),
    ),
  );
}

/** Encodes an even number of records, of 100 logical bytes each, as uncompressed batches of two. */
export function batches(first: number | bigint, count: number, label = 'own'): Buffer {
  const entry = concat(uint(0, 2), sized(valueOf(label)), uint(NOW, 8), uint(0, 4));
  const entries = concat(entry, entry);
  const head = concat(uint(1, 1), uint(0, 3), uint(2, 4), uint(NOW, 8), uint(NOW, 8));
  const body = concat(
    head,
    uint(entries.length, 4),
    uint(200, 8),
    uint(crc32(entries), 4),
    sized(entries),
  );
  return concat(
    ...Array.from({ length: count / 2 }, (_, n) =>
      concat(
        Buffer.from('MB'),
        uint(BigInt(first) + BigInt(2 * n), 8),
        uint(crc32(body), 4),
        sized(body),
      ),
    ),
  );
}

/** Lists the offsets in every intact batch, at any position, except batches labelled "foreign". */
export function batchOffsets(file: Buffer): number[] {
  const offsets: number[] = [];
  for (
    let at = file.indexOf('MB');
    at >= 0 && at + 62 <= file.length;
    at = file.indexOf('MB', at + 1)
  ) {
    const body = file.subarray(at + 18, at + 18 + file.readUInt32BE(at + 14));
    if (body.length < 44 || crc32(body) !== file.readUInt32BE(at + 10) || body.includes('foreign'))
      continue;
    for (let n = 0; n < body.readUInt32BE(4); n++)
      offsets.push(Number(file.readBigUInt64BE(at + 2)) + n);
  }
  return offsets;
}

/** Returns a copy of `file` with `block` at `position`, extended with zeros if necessary. */
export function overwrite(file: Buffer, position: number, block: Buffer): Buffer {
  const result = Buffer.concat([
    file,
    Buffer.alloc(Math.max(0, position + block.length - file.length)),
  ]);
  block.copy(result, position);
  return result;
}

/** A placeholder has no key and is padded by a marker header or, below 47 bytes, by spaces. */
export function isPlaceholder(frame: Buffer): boolean {
  if (frame.readUInt32BE(27) !== 0) return false;
  if (frame.length < 47) return frame.subarray(35, -4).every((byte) => byte === 0x20);
  const name = 'malachi-repair'.slice(0, frame.length - 47);
  return frame.readUInt32BE(31) === 0 && frame.toString('latin1', 43, 43 + name.length) === name;
}

export function logPaths(copy: string): string[] {
  if (!existsSync(copy)) return [];
  return readdirSync(copy)
    .filter((name) => /^\d{20}\.log$/.test(name))
    .sort()
    .map((name) => join(copy, name));
}
