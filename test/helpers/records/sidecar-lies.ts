import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { crc32 } from 'node:zlib';
import { plainRecords, type PlainRecord } from './plain-records.js';

/*
 * Whether what stands beside the log files of a copy says what these hold, told from the description of the format alone:
 * no code of the kit is used.
 */

/** The manifest that a node writes for a file of so many bytes with these records. */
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

/** What each sidecar and marker of a copy says wrongly, by its name. */
function liesIn(directory: string): Map<string, string> {
  const lies = new Map<string, string>();
  const names = existsSync(directory) ? readdirSync(directory) : [];
  for (const name of names) {
    const [, stem = '', kind = ''] = /^(\d{20})\.(idx|sealed|manifest)$/.exec(name) ?? [];
    if (kind === '') continue;
    const log = join(directory, `${stem}.log`);
    const lie = existsSync(log) ? lieOf(kind, readFileSync(join(directory, name)), log) : 'no file';
    if (lie !== null) lies.set(name, lie);
  }
  const logs = names.filter((name) => name.endsWith('.log')).sort();
  const open = logs.find((name) => !names.includes(name.replace('.log', '.sealed')));
  // While work is noted the fence stands before its last file is sealed: nobody appends to either.
  const isDone = !names.some((name) => /^(SETT|RESTOR|RECOVER|REPAIR)ING$/.test(name));
  if (isDone && names.includes('SEALED') && open !== undefined)
    lies.set('SEALED', `${open} is not sealed`);
  const settled = names.includes('SETTLED') ? readFileSync(join(directory, 'SETTLED'), 'utf8') : '';
  if (settled !== '') {
    const held = logs.flatMap((name) => chainOf(join(directory, name)));
    const [end = -1, records = -1, bytes = -1] = (settled.match(/\d+/g) ?? []).map(Number);
    const below = held.filter(({ offset }) => offset < end);
    const size = Buffer.concat(below.map((record) => record.bytes)).length;
    if (below.length !== records || size !== bytes) lies.set('SETTLED', `${below.length}, ${size}`);
  }
  return lies;
}

function chainOf(log: string): PlainRecord[] {
  return plainRecords(log).filter(({ chain }) => chain);
}

function lieOf(kind: string, bytes: Buffer, log: string): string | null {
  const records = chainOf(log);
  if (kind === 'manifest') {
    const { length } = readFileSync(log);
    // A mere cache, which nobody believes of a file of another size.
    const isCache = !existsSync(log.replace('.log', '.sealed'));
    if (isCache && (bytes.length !== 38 || bytes.readBigUInt64BE(26) !== BigInt(length)))
      return null;
    const due = manifestOf(
      records.map((record) => record.bytes),
      length,
    );
    return due.equals(bytes) ? null : 'other records';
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

/** The files of a copy by name, in a state that somebody else left it in. */
export type GivenCopy = ReadonlyMap<string, Buffer>;

export function givenCopy(directory: string): GivenCopy {
  const names = existsSync(directory) ? readdirSync(directory) : [];
  return new Map(names.map((name) => [name, readFileSync(join(directory, name))]));
}

/**
 * Finds nothing beside the log files that says anything else than they do, but for what did so in a given state, with the
 * same log files.
 */
export function expectNoNewLies(
  directory: string,
  given: readonly GivenCopy[],
  where: string,
): void {
  const now = givenCopy(directory);
  const isSame = (then: GivenCopy, name: string): boolean =>
    then.get(name)?.toString('hex') === now.get(name)?.toString('hex');
  const lies = [...liesIn(directory)].filter(([name]) => {
    const isOfFile = /^\d{20}\./.test(name);
    return !given.some((then) => {
      const logs = [...then.keys(), ...now.keys()].filter((one) => one.endsWith('.log'));
      const told = isOfFile ? [`${name.slice(0, 20)}.log`] : logs;
      return [name, ...told].every((one) => isSame(then, one));
    });
  });
  expect(lies, `what stands beside the log, ${where}`).toEqual([]);
}
