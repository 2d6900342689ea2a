import { createCipheriv } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { salvageSegment, type SalvageSink } from '../../src/format/raft/salvage-log.js';
import { salvageWal } from '../../src/format/raft/salvage-wal.js';
import { memorySource, type ByteSource } from '../../src/format/scan/byte-source.js';
import { command, numbered, segmentFile, walFile } from '../helpers/raft/encoder.js';

const HOLE_BYTES = 3 * 2 ** 20;
const ENTRIES = numbered(['a', 'b', 'c', 'd'].map((topic) => command('create_topic', topic, 8)));
const zeros = Buffer.alloc(HOLE_BYTES);
const random = createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16)).update(zeros);

/** Fails as soon as the reader has read the file twice over. */
function eventsOf(file: Buffer, salvage: (source: ByteSource, sink: SalvageSink) => void) {
  const events: (number | 'hole')[] = [];
  let readBytes = 0;
  const readInto = (target: Uint8Array, position: number): void => {
    readBytes += target.length;
    expect(readBytes).toBeLessThan(2 * file.length);
    memorySource(file).readInto(target, position);
  };
  salvage(
    { size: file.length, readInto },
    { entry: (index) => events.push(index), hole: () => events.push('hole') },
  );
  return events;
}

const insert = (file: Buffer, position: number, hole: Buffer): Buffer =>
  Buffer.concat([file.subarray(0, position), hole, file.subarray(position)]);

describe.each([
  { name: 'zeros', hole: zeros },
  { name: '0xFF', hole: Buffer.alloc(HOLE_BYTES, 0xff) },
  { name: 'term markers', hole: Buffer.alloc(HOLE_BYTES, 131) },
  { name: 'random bytes', hole: random },
])('a large hole of $name', ({ hole }) => {
  test('is read once in a WAL, and costs no entry', () => {
    const middle = walFile('UID', ENTRIES.slice(0, 2)).length;
    const file = insert(walFile('UID', ENTRIES), middle, hole);
    expect(eventsOf(file, (source, sink) => salvageWal(source, new Map([['UID', sink]])))).toEqual([
      1,
      2,
      'hole',
      3,
      4,
    ]);
  });

  test('is read once in a segment', () => {
    const intact = segmentFile(ENTRIES);
    const file = insert(intact, intact.length - 1, hole);
    const events = eventsOf(file, (source, sink) => salvageSegment(source, 0, sink));
    expect(events.slice(0, 4)).toEqual([1, 2, 3, 'hole']);
  });
});

test('does not checksum a WAL record whose index is impossible', () => {
  const head = Buffer.alloc(28, 0x7f);
  head.writeUInt32BE(HOLE_BYTES / 2, 7);
  head[27] = 131;
  const hole = Buffer.concat([Buffer.alloc(28 * 100, head), zeros]);
  const file = insert(walFile('UID', ENTRIES), 5, hole);
  const events = eventsOf(file, (source, sink) => salvageWal(source, new Map([['UID', sink]])));
  expect(events).toEqual(['hole', 1, 2, 3, 4]);
});
