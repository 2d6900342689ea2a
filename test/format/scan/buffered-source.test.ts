import { expect, test } from 'vitest';
import { BufferedSource } from '../../../src/format/scan/buffered-source.js';

const FILE = Buffer.from(Array.from({ length: 1 << 20 }, (_, at) => (at * 31) >>> 3));
const STEP = 64;

/** Reads `STEP` bytes at each position. Returns the I/O done on the underlying source. */
function readAll(positions: readonly number[]): { bytes: number; reads: number } {
  const cost = { bytes: 0, reads: 0 };
  const source = new BufferedSource({
    size: FILE.length,
    readInto: (target, position) => {
      cost.bytes += target.length;
      cost.reads++;
      target.set(FILE.subarray(position, position + target.length));
    },
  });
  const target = Buffer.alloc(STEP);
  for (const position of positions) {
    source.readInto(target, position);
    if (!target.equals(FILE.subarray(position, position + STEP))) throw new Error('other bytes');
  }
  return cost;
}

const forward = Array.from({ length: FILE.length / STEP }, (_, n) => n * STEP);

test('reads each block once during sequential access', () => {
  expect(readAll(forward)).toEqual({ bytes: FILE.length, reads: 16 });
});

test('reads at most one page per backward or random access', () => {
  const scattered = forward.map((_, n) => ((n * 7919) % forward.length) * STEP);
  for (const positions of [forward.toReversed(), scattered]) {
    expect(readAll(positions).bytes).toBeLessThanOrEqual(positions.length * 4096 + 65536);
  }
});
