import { describe, expect, test } from 'vitest';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { healRegion } from '../../../src/format/healing/heal-region.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';

const frames = [0n, 1n, 2n, 3n].map((offset) =>
  encodeFrame({ offset, timestamp: 9n, key: null, value: Buffer.from('value'), headers: [] }),
);

/** XORs the given bytes of each frame, heals the region and returns the outcome per offset. */
function kinds(
  damage: Record<number, [at: number, mask: number][]>,
  records: number | null,
): string[] {
  const damaged = frames.map((frame, n) => {
    const copy = Uint8Array.from(frame);
    for (const [at, mask] of damage[n] ?? []) copy[at] = (copy[at] ?? 0) ^ mask;
    return copy;
  });
  const bytes = Buffer.concat(damaged);
  const region = { position: 0, end: bytes.length, offset: 0n, records };
  return Array.from(healRegion(memorySource(bytes), region), ({ place, result: answer }) => {
    const at = Number(place.offset);
    if (answer.kind === 'healed')
      expect(Buffer.compare(answer.frame, frames[at] ?? Buffer.alloc(0))).toBe(0);
    return `${at} ${answer.kind}`;
  });
}

describe('healRegion', () => {
  test.each([4, null])('heals consecutive corrupt records (record count %s)', (records) => {
    const damage: Record<number, [number, number][]> = {
      0: [[0, 1]],
      1: [[3, 64]],
      2: [[7, 2]],
      3: [[30, 8]],
    };
    expect(kinds(damage, records)).toEqual(['0 healed', '1 healed', '2 healed', '3 healed']);
  });

  test.each([4, null])('skips an unrecoverable record (record count %s)', (records) => {
    const damage: Record<number, [number, number][]> = {
      0: [[40, 1]],
      1: [[40, 255]],
      2: [[40, 1]],
      3: [[8, 4]],
    };
    expect(kinds(damage, records)).toEqual(['0 healed', '1 none', '2 healed', '3 healed']);
  });

  test('stops at a zeroed frame', () => {
    const hole = Array.from(frames[1] ?? [], (byte, at): [number, number] => [at, byte]);
    expect(kinds({ 0: [[40, 1]], 1: hole, 2: [[40, 1]] }, 4)).toEqual(['0 healed', '1 none']);
  });

  test('stops after the expected number of records', () => {
    expect(kinds({ 0: [[40, 1]] }, 1)).toEqual(['0 none']);
    const region = { position: 0, end: 0, offset: 0n, records: 0 };
    expect([...healRegion(memorySource(new Uint8Array(0)), region)]).toEqual([]);
  });
});
