import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../../../src/disk/node-disk.js';
import { StorageError } from '../../../../src/errors.js';
import {
  DEFAULT_RANGE_RULE,
  type RangeRule,
} from '../../../../src/policy/segment/model/digested-range.js';
import { frameAt, writeLog } from '../../../helpers/clusters/log-files.js';
import { inventoryOneCopy } from '../../../helpers/clusters/inventory-copy.js';
import { tempDirectory } from '../../../helpers/disk/temp.js';

/** An in-memory reference implementation of the range rule. */
function expectedRanges(frames: readonly Buffer[], start: number, rule: RangeRule) {
  const within = (from: number, end: number) => {
    const first = Math.max(from, start);
    const held = frames.slice(first - start, Math.max(0, end - start));
    return { first, held, bytes: Buffer.concat(held) };
  };
  const cut = (from: number, end: number): object[] => {
    const { first, held, bytes } = within(from, end);
    if (held.length === 0) return [];
    if (bytes.length > rule.rangeBytes && end - from > 1) {
      const middle = from + Math.floor((end - from) / 2);
      return [...cut(from, middle), ...cut(middle, end)];
    }
    const sha256 = createHash('sha256').update(bytes).digest('hex');
    const last = BigInt(first + held.length - 1);
    return [{ first: BigInt(first), last, records: held.length, bytes: bytes.length, sha256 }];
  };
  const ranges = [];
  const size = rule.rangeRecords;
  for (let from = start - (start % size); from < start + frames.length; from += size) {
    ranges.push(...cut(from, from + size));
  }
  return ranges;
}

function rangesOf(directory: string, rule: RangeRule) {
  return inventoryOneCopy(directory, nodeDisk, rule).log.ranges;
}

test('splits ranges by offset and size, regardless of file boundaries', async () => {
  const directory = tempDirectory();
  let copies = 0;
  await fc.assert(
    fc.property(
      fc.array(fc.integer({ min: 0, max: 300 }), { minLength: 1, maxLength: 60 }),
      fc.integer({ min: 0, max: 40 }),
      fc.uniqueArray(fc.integer({ min: 1, max: 59 }), { maxLength: 4 }),
      fc.integer({ min: 1, max: 32 }),
      fc.integer({ min: 1, max: 2000 }),
      (sizes, start, rolls, rangeRecords, rangeBytes) => {
        const rule = { rangeRecords, rangeBytes };
        const frames = sizes.map((size, n) => Buffer.from(frameAt(start + n, 'v'.repeat(size))));
        const path = join(directory, `${copies++}`, 'events-r0-s1');
        const bases = [0, ...rolls.filter((roll) => roll < sizes.length).sort((a, b) => a - b)];
        for (const [at, base] of bases.entries()) {
          writeLog(path, start + base, Buffer.concat(frames.slice(base, bases[at + 1])));
        }
        expect(rangesOf(path, rule)).toEqual(expectedRanges(frames, start, rule));
      },
    ),
    { numRuns: 150 },
  );
});

test('puts each large record in its own range', () => {
  const path = join(tempDirectory(), 'events-r0-s1');
  const frames = [3, 1, 5, 0, 1].map((mib, n) =>
    Buffer.from(frameAt(4094 + n, 'v'.repeat(mib * 2 ** 20))),
  );
  writeLog(path, 4094, Buffer.concat(frames));
  const ranges = rangesOf(path, DEFAULT_RANGE_RULE);
  expect(ranges).toEqual(expectedRanges(frames, 4094, DEFAULT_RANGE_RULE));
  expect(ranges.map(({ first, last }) => [first, last])).toEqual([
    [4094n, 4094n],
    [4095n, 4095n],
    [4096n, 4096n],
    [4097n, 4097n],
    [4098n, 4098n],
  ]);
});

/** Takes an inventory of a two-file copy, calling `read` before each disk read. */
function recorded(read: (position: number, bytes: number) => void) {
  const path = join(tempDirectory(), 'events-r0-s1');
  const sizes = [0, 5000].map((base) => {
    const frames = Array.from({ length: 5000 }, (_, n) => frameAt(base + n, 'v'.repeat(200)));
    return writeLog(path, base, Buffer.concat(frames));
  });
  const disk = {
    ...nodeDisk,
    read: (fd: number, target: Uint8Array, position: number) => {
      read(position, target.length);
      return nodeDisk.read(fd, target, position);
    },
  };
  const bytes = sizes.reduce((sum, log) => sum + statSync(log).size, 0);
  return { bytes, ...inventoryOneCopy(path, disk) };
}

test('reads an intact copy only once', () => {
  let read = 0;
  const { bytes, log } = recorded((_, length) => (read += length));
  expect(log.ranges).toHaveLength(3);
  expect(read).toBeLessThan(1.1 * bytes);
});

test('reports no ranges if reading a copy fails partway', () => {
  let files = 0;
  const { log } = recorded((position) => {
    if (position === 0 && ++files === 2) throw new StorageError('ESTALE', 'x.log', 'stale handle');
  });
  expect(log).toMatchObject({ status: 'unreadable', ranges: [], missing: [] });
});

test('computes ranges after corruption when a read boundary splits a header', () => {
  for (let shift = 0; shift < 12; shift++) {
    const path = join(tempDirectory(), 'events-r0-s1');
    const frames = [2 ** 20 - frameAt(0, '').length - shift, 5, 300, 7].map((size, n) =>
      Buffer.from(frameAt(8 + n, 'v'.repeat(size))),
    );
    writeLog(path, 7, Buffer.concat([Buffer.alloc(60, 1), ...frames]));
    const rule = { rangeRecords: 8, rangeBytes: shift % 2 === 0 ? 400 : 2 ** 21 };
    expect(rangesOf(path, rule)).toEqual(expectedRanges(frames, 8, rule));
  }
});

test('does not split a range at an empty file that overlaps another file', () => {
  const path = join(tempDirectory(), 'events-r0-s1');
  const frames = [0, 1, 2, 3].map((offset) => Buffer.from(frameAt(offset, 'v')));
  writeLog(path, 0, Buffer.concat(frames.slice(0, 3)));
  writeLog(path, 2, Buffer.alloc(0));
  writeLog(path, 3, Buffer.concat(frames.slice(3)));
  expect(rangesOf(path, DEFAULT_RANGE_RULE)).toEqual(expectedRanges(frames, 0, DEFAULT_RANGE_RULE));
});
