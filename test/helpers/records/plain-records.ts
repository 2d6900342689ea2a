import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { crc32 } from 'node:zlib';

/*
 * A reference search for intact records, based only on the format specification. Uses no production
 * code and loads entire files.
 */

export interface PlainRecord {
  /** Derived from the record's ordinal in the file or, after corruption, read from the frame. */
  readonly offset: bigint;
  readonly position: number;
  readonly bytes: Buffer;
  readonly chain: boolean;
}

/** Returns the valid prefix's records, then the intact records found after the corruption. */
export function plainRecords(path: string): PlainRecord[] {
  const file = readFileSync(path);
  const base = /^(\d{20})\.log$/.exec(basename(path))?.[1];
  const records: PlainRecord[] = [];
  let chain = true;
  for (let position = 0; position + 39 <= file.length;) {
    const bytes = frameAt(file, position);
    if (!bytes) {
      chain = false;
      position++;
      continue;
    }
    const carried = bytes.readBigUInt64BE(10);
    const offset = chain && base !== undefined ? BigInt(base) + BigInt(records.length) : carried;
    records.push({ offset, position, bytes, chain });
    position += bytes.length;
  }
  return records;
}

function frameAt(file: Buffer, at: number): Buffer | null {
  if (file.length - at < 39 || file.readUInt16BE(at) !== 0x4d51) return null;
  const end = at + 10 + file.readUInt32BE(at + 2);
  if (end < at + 39 || end > file.length) return null;
  const payload = file.subarray(at + 10, end);
  if (crc32(payload) !== file.readUInt32BE(at + 6)) return null;
  return fieldsFit(payload) ? file.subarray(at, end) : null;
}

function fieldsFit(payload: Buffer): boolean {
  let at = 17;
  const skip = (): boolean => {
    if (at + 4 > payload.length) return false;
    at += 4 + payload.readUInt32BE(at);
    return at <= payload.length;
  };
  if (!skip() || !skip() || at + 4 > payload.length) return false;
  const headers = payload.readUInt32BE(at);
  at += 4;
  for (let n = 0; n < headers; n++) if (!skip() || !skip()) return false;
  return true;
}
