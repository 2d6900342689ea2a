/* Writes Raft files. Shares no code with the reader. */
import { crc32, deflateSync } from 'node:zlib';

/** A string is a binary and a plain object a map with atom keys. A buffer is already encoded. */
export type Value = string | number | bigint | Buffer | Value[] | { [key: string]: Value };

export function uint(value: number, bytes: number): Buffer {
  return Buffer.from(value.toString(16).padStart(2 * bytes, '0'), 'hex');
}

const tagged = (tag: number, ...parts: Buffer[]): Buffer =>
  Buffer.concat([Buffer.of(tag), ...parts]);

export const atom = (name: string): Buffer => tagged(119, uint(name.length, 1), Buffer.from(name));
export const tuple = (...items: Value[]): Buffer =>
  tagged(104, uint(items.length, 1), ...items.map(encode));
export const map = (...pairs: [Value, Value][]): Buffer =>
  tagged(116, uint(pairs.length, 4), ...pairs.flatMap((pair) => pair.map(encode)));
export const term = (value: Value): Buffer => tagged(131, encode(value));
export const compressed = (body: Buffer): Buffer =>
  tagged(80, uint(body.length, 4), deflateSync(body, { level: 1 }));

function encode(value: Value): Buffer {
  if (Buffer.isBuffer(value)) return value;
  if (typeof value === 'string')
    return tagged(109, uint(Buffer.byteLength(value), 4), Buffer.from(value));
  if (Array.isArray(value))
    return tagged(108, uint(value.length, 4), ...value.map(encode), tagged(106));
  if (typeof value === 'object')
    return map(...Object.entries(value).map(([key, item]): [Value, Value] => [atom(key), item]));
  const digits = Buffer.alloc(8);
  digits.writeBigUInt64LE(BigInt(value < 0 ? -value : value));
  return tagged(110, Buffer.of(8, Number(value < 0)), digits);
}

export const TIME = 1_900_000_000_000;
export const noop = (version: number): Buffer => tuple(atom('noop'), { ts: TIME }, version);
export const command = (name: string, ...args: Value[]): Buffer =>
  tuple(atom('$usr'), { ts: TIME }, tuple(atom(name), ...args), atom('await_consensus'));

export type Entry = readonly [index: number, term: number, body: Buffer];

export function numbered(bodies: readonly Buffer[], first = 1, raftTerm = 1): Entry[] {
  return bodies.map((body, n) => [first + n, raftTerm, body]);
}

export function walFile(uid: string, entries: readonly Entry[]): Buffer {
  return sharedWalFile([[uid, entries]]);
}

/** The WAL of several members. */
export function sharedWalFile(
  members: readonly [uid: string, entries: readonly Entry[]][],
): Buffer {
  const writers = members.filter(([, entries]) => entries.length > 0);
  const records = writers.flatMap(([uid, entries], id) => walRecords(uid, id, entries));
  return Buffer.concat([Buffer.from('RAWA\x01'), ...records]);
}

export function walRecords(uid: string, id: number, entries: readonly Entry[]): Buffer[] {
  return entries.map(([index, raftTerm, body], n) => {
    const data = Buffer.concat([uint(index, 8), uint(raftTerm, 8), term(body)]);
    const writer =
      n === 0 ? [uint(id, 3), uint(uid.length, 2), Buffer.from(uid)] : [uint(0x400000 + id, 3)];
    // A zlib stream ends with the Adler-32 of its input.
    const checksum = deflateSync(data).subarray(-4);
    return Buffer.concat([...writer, checksum, uint(data.length - 16, 4), data]);
  });
}

export function segmentFile(entries: readonly Entry[], version = 2): Buffer {
  let end = 8 + entries.length * (24 + 4 * version);
  const slots = entries.flatMap(([index, raftTerm, body]) => {
    const data = term(body);
    const position = uint(end, 4 * version);
    end += data.length;
    return [
      uint(index, 8),
      uint(raftTerm, 8),
      position,
      uint(data.length, 4),
      uint(crc32(data), 4),
    ];
  });
  const header = [Buffer.from('RASG'), uint(version, 2), uint(entries.length, 2)];
  return Buffer.concat([...header, ...slots, ...entries.map(([, , body]) => term(body))]);
}

export function snapshotFile(header: Value, state: Value, padding = 0): Buffer {
  const meta = term(header);
  const rest = Buffer.concat([uint(meta.length, 4), meta, term(state), Buffer.alloc(padding)]);
  return Buffer.concat([Buffer.from('RASN\x01'), uint(crc32(rest), 4), rest]);
}

/** A table that was not closed, so it needs no hash table. */
export function detsFile(...rows: Buffer[]): Buffer {
  const fields = [0, 0xabcdef, 0, 1, 9, 256, 256, 1, 0, 0, 256, 0x2000000, 1];
  const header = Buffer.concat(
    fields.map((field) => uint(field, 4)),
    1336,
  );
  const blocks = rows.map(term).map((data) => {
    const sizes = [data.length + 12, 0x12345678, data.length + 4].map((field) => uint(field, 4));
    return Buffer.concat([...sizes, data], 2 ** Math.ceil(Math.log2(data.length + 12)));
  });
  return Buffer.concat([header, ...blocks]);
}
