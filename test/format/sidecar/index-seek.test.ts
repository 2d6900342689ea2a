import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { memorySource, type ByteSource } from '../../../src/format/scan/byte-source.js';
import { seekByIndex } from '../../../src/format/sidecar/index-seek.js';
import {
  encodeIndex,
  frameAt,
  framesOf,
  type FrameIndexEntry,
} from '../../helpers/clusters/log-files.js';

const BASE = 100;

/** Raw log data stored as one record's value. Its offsets overlap those of the enclosing file. */
const EMBEDDED = framesOf(1400, 3000, 'embedded');
const frames = Array.from({ length: 2000 }, (_, n) => {
  if (n === 1200) return frameAt(BASE + n, EMBEDDED);
  return frameAt(BASE + n, 'x'.repeat(n % 50 === 0 ? 20_000 : 400));
});
const file = Buffer.concat(frames);
const positions = new Map<number, number>();
frames.reduce((position, { length }, n) => {
  positions.set(position, BASE + n);
  return position + length;
}, 0);
const validEntries: FrameIndexEntry[] = [...positions]
  .filter((_, n) => n % 8 === 0)
  .map(([position, offset]) => ({ offset: BigInt(offset), position: BigInt(position) }));

function counting(source: ByteSource): ByteSource & { bytes: number } {
  const counted = {
    size: source.size,
    bytes: 0,
    readInto(target: Uint8Array, position: number) {
      counted.bytes += target.length;
      source.readInto(target, position);
    },
  };
  return counted;
}

const seek = (entries: readonly FrameIndexEntry[], target: number): number =>
  seekByIndex(memorySource(file), memorySource(encodeIndex(entries)), BigInt(BASE), BigInt(target));

test('seeks close to the record with little I/O given a valid index', () => {
  for (const target of [1290, 1400, 1777, 2099]) {
    const source = counting(memorySource(file));
    const sidecar = counting(memorySource(encodeIndex(validEntries)));
    const position = seekByIndex(source, sidecar, BigInt(BASE), BigInt(target));
    const offset = positions.get(position) ?? -1;
    expect(offset).toBeLessThanOrEqual(target);
    expect(offset).toBeGreaterThan(target - 8);
    expect(source.bytes + sidecar.bytes).toBeLessThan(50_000);
  }
});

test('starts at byte 0 for early offsets or an empty index', () => {
  expect(seek(validEntries, 110)).toBe(0);
  expect(seek(validEntries, 0)).toBe(0);
  expect(seek([], 2000)).toBe(0);
});

const hostPosition = frames.slice(0, 1200).reduce((sum, { length }) => sum + length, 0);
const embeddedAt = file.indexOf(EMBEDDED, hostPosition);

test.each<[string, FrameIndexEntry[]]>([
  ['a wrong offset', validEntries.map((entry) => ({ ...entry, offset: entry.offset - 1n }))],
  [
    'a position inside a frame',
    validEntries.map(({ offset, position }) => ({ offset, position: position + 3n })),
  ],
  [
    'a position past the end',
    validEntries.map(({ offset }) => ({ offset, position: BigInt(file.length) })),
  ],
  ['a position of 2^63', validEntries.map(({ offset }) => ({ offset, position: 2n ** 63n }))],
  ['a single entry for an embedded frame', [{ offset: 1400n, position: BigInt(embeddedAt) }]],
  [
    'consistent entries that all point to embedded frames',
    Array.from({ length: 1600 }, (_, n) => ({
      offset: BigInt(1400 + n),
      position: BigInt(embeddedAt + n * frameAt(0, 'embedded').length),
    })),
  ],
])('ignores an index with %s', (_, entries) => {
  expect(seek(entries, 1400)).toBe(0);
  expect(seek(entries, 2000)).toBe(0);
});

test('seeks to a real frame at or before the record for any index', async () => {
  const anyPosition = fc.oneof(
    fc.nat(file.length + 100),
    fc.constantFrom(...positions.keys()),
    fc.nat(1599).map((n) => embeddedAt + n * frameAt(0, 'embedded').length),
  );
  const anyEntry = fc.oneof(
    fc.constantFrom(...validEntries),
    fc.record({
      offset: fc.integer({ min: 0, max: 3100 }).map(BigInt),
      position: anyPosition.map(BigInt),
    }),
  );
  const anyIndex = fc.oneof(
    fc.array(anyEntry, { maxLength: 20 }),
    fc
      .array(anyEntry, { maxLength: 20 })
      .map((entries) =>
        entries.sort((a, b) => Number(a.offset - b.offset || a.position - b.position)),
      ),
    fc
      .tuple(fc.nat(validEntries.length - 1), anyEntry)
      .map(([at, badEntry]) => validEntries.with(at, badEntry)),
  );
  await fc.assert(
    fc.property(anyIndex, fc.integer({ min: 0, max: 3100 }), (entries, target) => {
      const offset = positions.get(seek(entries, target));
      expect(offset).toBeDefined();
      if (offset !== BASE) expect(offset).toBeLessThanOrEqual(target);
    }),
    { numRuns: 300 },
  );
});

test('validates a distant entry against the preceding entries', () => {
  const small = framesOf(0, 40_000, 'small');
  const frameBytes = frameAt(0, 'small').length;
  const entries = Array.from({ length: 400 }, (_, n) => {
    return { offset: BigInt(n * 100), position: BigInt(n * 100 * frameBytes) };
  });
  const start = (index: readonly FrameIndexEntry[]): number =>
    seekByIndex(memorySource(small), memorySource(encodeIndex(index)), 0n, 39_950n);
  expect(start(entries)).toBe(39_900 * frameBytes);
  expect(
    start(entries.with(398, { offset: 39_800n, position: 39_801n * BigInt(frameBytes) })),
  ).toBe(0);
  expect(start(entries.slice(399))).toBe(0);
});
