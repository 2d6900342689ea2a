/* Reads Raft logs and log directories for the oracle. */
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { crc32, deflateSync } from 'node:zlib';
import { plainRecords } from '../records/plain-records.js';

export interface RaftEntry {
  readonly term: number;
  readonly bytes: Buffer;
}

export function filesIn(directory: string, suffix = ''): string[] {
  const names = existsSync(directory) ? readdirSync(directory).sort() : [];
  return names.filter((name) => name.endsWith(suffix)).map((name) => join(directory, name));
}

/** The member directories of the metadata group in `ra/<node>`. */
export function metadataMembers(directory: string): string[] {
  return filesIn(directory).filter((home) => {
    const config = join(home, 'config');
    return existsSync(config) && readFileSync(config, 'latin1').includes('.MetadataMachine');
  });
}

function entriesOf(home: string) {
  return [
    ...filesIn(home, '.segment').flatMap((path) => [...slotsOf(readFileSync(path))]),
    ...filesIn(dirname(home), '.wal').flatMap((path) => [
      ...walRecordsOf(readFileSync(path), basename(home)),
    ]),
  ];
}

function logOf(entries: ReturnType<typeof entriesOf>): RaftEntry[] | null {
  const log: RaftEntry[] = [];
  for (const { index, term, bytes, isIntact } of entries) {
    if (!isIntact || index > log.length + 1) return null;
    if (index > 0) log.splice(index - 1, Infinity, { term, bytes });
  }
  return log;
}

/** A member's log from entry 1; `null` if it has a gap or a corrupt entry. */
export const readMemberLog = (home: string): RaftEntry[] | null => logOf(entriesOf(home));

/** Like `readMemberLog`, but skips a corrupt entry that is the last one or that an intact one supersedes. */
export const recoverMemberLog = (home: string): RaftEntry[] | null =>
  logOf(entriesOf(home).filter(({ isIntact }) => isIntact));

const u64 = (file: Buffer, at: number): number => Number(file.readBigUInt64BE(at));

function* slotsOf(file: Buffer) {
  if (file.length < 8) return;
  const end = Math.min(file.length, 8 + 32 * file.readUInt16BE(6));
  for (let at = 8; at + 32 <= end && u64(file, at + 16) > 0; at += 32) {
    const position = u64(file, at + 16);
    const bytes = file.subarray(position, position + file.readUInt32BE(at + 24));
    const isIntact = crc32(bytes) === file.readUInt32BE(at + 28);
    yield { index: u64(file, at), term: u64(file, at + 8), bytes, isIntact };
  }
}

function* walRecordsOf(file: Buffer, uid: string) {
  const uids = new Map<number, string>();
  for (let at = 5; at + 27 <= file.length;) {
    const head = file.readUIntBE(at, 3);
    at += 3;
    if ((head & 0x400000) === 0) {
      const length = file.readUInt16BE(at);
      if (length === 0) return;
      uids.set(head & 0x3fffff, file.toString('latin1', at + 2, (at += 2 + length)));
    }
    if (at + 24 > file.length) return;
    const [checksum, end] = [file.subarray(at, at + 4), at + 24 + file.readUInt32BE(at + 4)];
    if (end > file.length) return;
    if (uids.get(head & 0x3fffff) === uid) {
      // A zlib stream ends with the Adler-32 of its input.
      const isIntact = checksum.equals(deflateSync(file.subarray(at + 8, end)).subarray(-4));
      const bytes = file.subarray(at + 24, end);
      yield { index: u64(file, at + 8), term: u64(file, at + 16), bytes, isIntact };
    }
    at = end;
  }
}

export interface StoredRecord {
  /** The same on every replica. */
  readonly id: string;
  readonly offset: number;
  readonly key: string | null;
  /** The size of the copy up to the end of this record. */
  readonly end: number;
  readonly bytes: Buffer;
}

/** By segment name and node. */
export type Disks = ReadonlyMap<string, ReadonlyMap<string, readonly StoredRecord[]>>;

/** @param roots the log directory of each node. */
export function readDisks(roots: ReadonlyMap<string, string>): Disks {
  const disks = new Map<string, Map<string, StoredRecord[]>>();
  for (const [node, root] of roots)
    for (const directory of filesIn(root).filter((path) => /-r\d+-s\d+$/.test(path))) {
      const [segment, records] = [basename(directory), [] as StoredRecord[]];
      for (const path of filesIn(directory, '.log')) {
        const before = records.at(-1)?.end ?? 0;
        for (const { offset, position, bytes } of plainRecords(path))
          records.push({
            id: `${segment}@${offset}`,
            offset: Number(offset),
            key: bytes[26] ? bytes.toString('latin1', 31, 31 + bytes.readUInt32BE(27)) : null,
            end: before + position + bytes.length,
            bytes,
          });
      }
      disks.set(segment, new Map([...(disks.get(segment) ?? []), [node, records]]));
    }
  return disks;
}
