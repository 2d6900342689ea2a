// Encodes Raft entries and writes the files of a member.
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import ADLER32 from 'adler-32';
import { ORIGIN_ENTRY, SlotTable, encodeDets } from '../dist/format/raft/new-files.js';

const SLOTS = 4096;
const ENTRIES_PER_WAL = 256 * SLOTS;
export const TIME = 1_800_000_000_000;

export const bytes = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));
const atom = (name) => bytes([119, name.length], name);
export const binary = (text) => bytes([109, 0, 0, 0, text.length], text);
export const tuple = (...items) => bytes([104, items.length], ...items);
const list = (...items) => bytes([108, 0, 0, 0, items.length], ...items, [106]);
export const map = (...items) => bytes([116, 0, 0, 0, items.length / 2], ...items);
export const integer = (value) =>
  bytes([110, 6, 0], Buffer.from(value.toString(16).padStart(12, '0'), 'hex').reverse());

const NODE = atom('malachi@n1');
const CALLER = tuple(
  bytes([88], NODE, Buffer.alloc(12)),
  bytes([108, 0, 0, 0, 1], atom('alias'), [90, 0, 3], NODE, Buffer.alloc(16)),
);
const META = map(atom('ts'), integer(TIME), atom('from'), CALLER);
export const command = (name, ...args) =>
  bytes([131], tuple(atom('$usr'), META, tuple(atom(name), ...args), atom('await_consensus')));
export const ELECTION = bytes([131], tuple(atom('noop'), META, integer(12)));
export const replicaSet = (nodes) =>
  list(...nodes.map((node) => tuple(atom('Elixir.Malachi.LogReplication'), atom(node))));

export const fileName = (number, suffix) =>
  `${String(Math.ceil(number)).padStart(16, '0')}.${suffix}`;

export function writeSegment(directory, first, entries) {
  const table = bytes('RASG', [0, 2, SLOTS >> 8, 0], Buffer.alloc(32 * SLOTS));
  let position = table.length;
  entries.forEach((entry, n) => {
    [0, first + n, 0, 1, 0, position, entry.length, crc32(entry)].forEach((word, at) =>
      table.writeUInt32BE(word, 8 + 32 * n + 4 * at),
    );
    position += entry.length;
  });
  writeFileSync(
    join(directory, 'UID', fileName(first / SLOTS, 'segment')),
    Buffer.concat([table, ...entries]),
  );
}

export function appendWal(directory, first, entries) {
  const known = Buffer.of(0x40, 0, 0);
  const records = entries.flatMap((entry, n) => {
    const header = Buffer.alloc(24);
    [0, entry.length, 0, first + n, 0, 1].forEach((word, at) => header.writeUInt32BE(word, 4 * at));
    header.writeInt32BE(ADLER32.buf(entry, ADLER32.buf(header.subarray(8))));
    const startsFile = (first + n) % ENTRIES_PER_WAL === 1;
    return [startsFile ? bytes('RAWA', [1, 0, 0, 0, 0, 3], 'UID') : known, header, entry];
  });
  appendFileSync(join(directory, fileName(first / ENTRIES_PER_WAL, 'wal')), Buffer.concat(records));
}

/** @param number the member's node in a group of three; by default, the group has one member. */
export function writeMember(directory, { count, entryAt }, write, number) {
  const members = (number ? [1, 2, 3] : [1]).map((n) => `{log,malachi@n${n}}`);
  mkdirSync(join(directory, 'UID'), { recursive: true });
  writeFileSync(
    join(directory, 'UID/config'),
    `#{id => {log,malachi@n${number ?? 1}}, initial_members => [${members}],
       uid => <<"UID">>, cluster_name => log, log_init_args => #{uid => <<"UID">>},
       machine => {module,'Elixir.Malachi.Cluster.MetadataMachine',#{}}}.`,
  );
  for (let first = 1; first <= count; first += SLOTS) {
    const length = Math.min(SLOTS, count - first + 1);
    write(
      directory,
      first,
      Array.from({ length }, (_, n) => entryAt(first + n)),
    );
  }
}

/** Adds what a member written with `appendWal` needs in order to start: entry 0 and the node's tables. */
export function makeStartable(directory, applied) {
  const table = new SlotTable();
  table.add(0, 0, ORIGIN_ENTRY);
  writeFileSync(join(directory, 'UID', fileName(1, 'segment')), bytes(table.bytes, ORIGIN_ENTRY));
  writeFileSync(join(directory, 'names.dets'), encodeDets([['log', bytes('UID')]]));
  writeFileSync(
    join(directory, 'meta.dets'),
    encodeDets([[bytes('UID'), 1, 'undefined', applied]]),
  );
}
