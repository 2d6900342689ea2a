import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { crc32 } from 'node:zlib';
import { plainRecords, type PlainRecord } from './plain-records.js';

/*
 * Checks sidecars and markers against their log files. Based only on the format specification,
 * without production code.
 */

/** Builds the manifest that a node writes for these records and this file size. */
export function manifestOf(records: readonly Buffer[], storedBytes: number): Buffer {
  const bytes = Buffer.alloc(38);
  bytes.write('MLMF');
  bytes[4] = 1;
  bytes.writeBigUInt64BE(BigInt(records.length), 6);
  bytes.writeBigUInt64BE(BigInt(Buffer.concat(records).length), 14);
  bytes.writeUInt32BE(crc32(Buffer.concat(records.map((frame) => frame.subarray(10)))), 22);
  bytes.writeBigUInt64BE(BigInt(storedBytes), 26);
  bytes.writeUInt32BE(crc32(bytes.subarray(0, 34)), 34);
  return bytes;
}

/** Maps each inconsistent sidecar or marker to a description of the mismatch. */
function findMismatches(directory: string): Map<string, string> {
  const mismatches = new Map<string, string>();
  const names = existsSync(directory) ? readdirSync(directory) : [];
  for (const name of names) {
    const [, stem = '', kind = ''] = /^(\d{20})\.(idx|sealed|manifest)$/.exec(name) ?? [];
    if (kind === '') continue;
    const log = join(directory, `${stem}.log`);
    const mismatch = existsSync(log)
      ? describeMismatch(kind, readFileSync(join(directory, name)), log)
      : 'no file';
    if (mismatch !== null) mismatches.set(name, mismatch);
  }
  const logs = names.filter((name) => name.endsWith('.log')).sort();
  const open = logs.find((name) => !names.includes(name.replace('.log', '.sealed')));
  // While an intent marker exists, the fence may precede the last file's seal. The fence already
  // prevents appends.
  const isDone = !names.some((name) => /^(SETT|RESTOR|RECOVER|REPAIR)ING$/.test(name));
  if (isDone && names.includes('SEALED') && open !== undefined)
    mismatches.set('SEALED', `${open} is not sealed`);
  const settled = names.includes('SETTLED') ? readFileSync(join(directory, 'SETTLED'), 'utf8') : '';
  if (settled !== '') {
    const held = logs.flatMap((name) => chainOf(join(directory, name)));
    const [end = -1, records = -1, bytes = -1] = (settled.match(/\d+/g) ?? []).map(Number);
    const below = held.filter(({ offset }) => offset < end);
    const size = Buffer.concat(below.map((record) => record.bytes)).length;
    if (below.length !== records || size !== bytes)
      mismatches.set('SETTLED', `${below.length}, ${size}`);
  }
  return mismatches;
}

function chainOf(log: string): PlainRecord[] {
  return plainRecords(log).filter(({ chain }) => chain);
}

function describeMismatch(kind: string, bytes: Buffer, log: string): string | null {
  const records = chainOf(log);
  if (kind === 'manifest') {
    const { length } = readFileSync(log);
    // An unsealed file's manifest is only a cache, and is ignored if the size differs.
    const isCache = !existsSync(log.replace('.log', '.sealed'));
    if (isCache && (bytes.length !== 38 || bytes.readBigUInt64BE(26) !== BigInt(length)))
      return null;
    const expected = manifestOf(
      records.map((record) => record.bytes),
      length,
    );
    return expected.equals(bytes) ? null : 'other records';
  }
  if (kind === 'sealed') return null;
  const places = new Map(records.map(({ offset, position }) => [BigInt(position), offset]));
  for (let at = 0; at < bytes.length; at += 16) {
    if (at + 16 > bytes.length) return 'a part of an entry';
    const [offset, position] = [bytes.readBigUInt64BE(at), bytes.readBigUInt64BE(at + 8)];
    if (places.get(position) !== offset) return `no record ${offset} at ${position}`;
  }
  return null;
}

/** A baseline snapshot of a copy's files, by name. */
export type CopyBaseline = ReadonlyMap<string, Buffer>;

export function captureBaseline(directory: string): CopyBaseline {
  const names = existsSync(directory) ? readdirSync(directory) : [];
  return new Map(names.map((name) => [name, readFileSync(join(directory, name))]));
}

/**
 * Asserts that sidecars and markers match the log files. A mismatch is allowed only if a baseline
 * in `given` has the same sidecar and log contents.
 */
export function expectConsistentSidecars(
  directory: string,
  given: readonly CopyBaseline[],
  where: string,
): void {
  const now = captureBaseline(directory);
  const isSame = (then: CopyBaseline, name: string): boolean =>
    then.get(name)?.toString('hex') === now.get(name)?.toString('hex');
  const mismatches = [...findMismatches(directory)].filter(([name]) => {
    const isOfFile = /^\d{20}\./.test(name);
    return !given.some((then) => {
      const logs = [...then.keys(), ...now.keys()].filter((one) => one.endsWith('.log'));
      const relatedLogs = isOfFile ? [`${name.slice(0, 20)}.log`] : logs;
      return [name, ...relatedLogs].every((one) => isSame(then, one));
    });
  });
  expect(mismatches, `inconsistent sidecars, ${where}`).toEqual([]);
}
