import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { referenceCrc32 } from '../../../src/format/frame/crc32.js';
import { encodeFrame, type SegmentRecord } from '../../../src/format/frame/frame.js';
import { spliceFrame, type SpliceResult } from '../../../src/format/healing/splice.js';
import { frameWithChecksum } from '../../helpers/records/forced-checksum.js';
import { randomBytes, randomFrom } from '../../helpers/records/random.js';

const OFFSET = 2n ** 53n + 1n;

function recordOf(valueBytes: number, seed = 1): SegmentRecord {
  const value = randomBytes(randomFrom(seed), valueBytes);
  return { offset: OFFSET, timestamp: 5n, key: null, value, headers: [] };
}

function frameOf(valueBytes: number, seed?: number): Buffer {
  return Buffer.from(encodeFrame(recordOf(valueBytes, seed)));
}

/** The frame with ranges of it, from and to, inverted: not one byte of theirs is right. */
function inverted(frame: Buffer, ...ranges: [from: number, to: number][]): Buffer {
  const copy = Buffer.from(frame);
  for (const [from, to] of ranges) {
    for (let at = from; at < to; at++) copy[at] = ~(copy[at] ?? 0) & 0xff;
  }
  return copy;
}

function splice(versions: Uint8Array[], position = 0): SpliceResult {
  return spliceFrame(
    versions.map((bytes) => ({ bytes, position })),
    OFFSET,
  );
}

/** Puts the blocks together again from the very versions that they name. */
function fromBlocks(answer: SpliceResult, versions: Uint8Array[]): Buffer {
  if (answer.kind !== 'spliced') throw new Error(`not spliced: ${answer.kind}`);
  const pieces = answer.blocks.map(({ at, bytes, from }) => {
    const texts = from.map((version) =>
      Buffer.from(versions[version]?.subarray(at, at + bytes) ?? []),
    );
    expect(new Set(texts.map((text) => text.toString('hex'))).size).toBe(1);
    return texts[0] ?? Buffer.alloc(0);
  });
  return Buffer.concat(pieces);
}

describe('a record damaged at different bytes', () => {
  const whole = frameOf(3000);

  test('of two copies: each part from the other one, and the answer says which', () => {
    const a = inverted(whole, [1000, 1200]);
    const b = inverted(whole, [20, 30], [2000, 2100]);
    expect(splice([a, b])).toMatchObject({
      kind: 'spliced',
      frame: new Uint8Array(whole),
      blocks: [
        { at: 0, bytes: 1000, from: [0] },
        { at: 1000, bytes: 1000, from: [1] },
        { at: 2000, bytes: 1039, from: [0] },
      ],
    });
  });

  test('in its header too', () => {
    const versions = [inverted(whole, [0, 5], [300, 400]), inverted(whole, [5, 10], [500, 600])];
    expect(fromBlocks(splice(versions), versions)).toEqual(whole);
  });

  test('smaller than a sector', () => {
    const small = frameOf(60);
    const versions = [inverted(small, [40, 50]), inverted(small, [70, 80])];
    expect(fromBlocks(splice(versions), versions)).toEqual(small);
  });

  test('in sectors beside each other, wherever they stand in the files', () => {
    const versions = [inverted(whole, [412, 924]), inverted(whole, [924, 1436])];
    expect(fromBlocks(splice(versions, 100), versions)).toEqual(whole);
    expect(splice(versions, 0).kind).toBe('none');
  });

  test('of three copies: by what two agree on, however many damages there are', () => {
    const damages = Array.from({ length: 300 }, (_, n): [number, number] => [
      10 * n + 10,
      10 * n + 12,
    ]);
    const versions = [0, 1, 2].map((copy) =>
      inverted(whole, ...damages.filter((_, n) => n % 3 === copy)),
    );
    expect(fromBlocks(splice(versions), versions)).toEqual(whole);
  });

  test('of three copies, two of which lost the same bytes alike', () => {
    const versions = [
      inverted(whole, [100, 600], [900, 1000]),
      inverted(whole, [100, 600]),
      inverted(whole, [2000, 2100]),
    ];
    expect(fromBlocks(splice(versions), versions)).toEqual(whole);
  });

  test('by noise, some bytes of which are right by chance, over megabytes', () => {
    const large = frameOf(3_000_000);
    const noise = randomBytes(randomFrom(3), 500_000);
    const [a, b] = [Buffer.from(large), Buffer.from(large)];
    noise.copy(a, 4096);
    noise.copy(b, 1_500_000);
    const versions = [a, b];
    expect(fromBlocks(splice(versions), versions).equals(large)).toBe(true);
  });

  test('whose checksum is 0', () => {
    const zero = frameWithChecksum(recordOf(100), 0);
    const versions = [inverted(zero, [7, 9]), inverted(zero, [50, 60])];
    expect(fromBlocks(splice(versions), versions)).toEqual(zero);
  });

  test('any damages: right or nothing, and right where most agree on every byte', () => {
    const damage = fc.array(fc.tuple(fc.nat(), fc.integer({ min: 1, max: 600 })), { maxLength: 3 });
    const damages = fc.array(damage, { minLength: 2, maxLength: 4 });
    fc.assert(
      fc.property(
        fc.nat(5000),
        fc.nat(100),
        damages,
        fc.nat(511),
        (size, seed, damages, position) => {
          const frame = frameOf(size, seed);
          const versions = damages.map((ranges) =>
            inverted(
              frame,
              ...ranges.map(([from, bytes]): [number, number] => {
                const at = from % frame.length;
                return [at, Math.min(frame.length, at + bytes)];
              }),
            ),
          );
          const answer = splice(versions, position);
          expect(answer.combinations).toBeLessThanOrEqual(256);
          expect(answer.kind).not.toBe('ambiguous');
          if (answer.kind === 'spliced') expect(fromBlocks(answer, versions)).toEqual(frame);
          const right = Array.from(
            frame,
            (byte, at) => versions.filter((v) => v[at] === byte).length,
          );
          // A byte that is right nowhere cannot come back.
          if (Math.min(...right) === 0) expect(answer.kind).toBe('none');
          if (Math.min(...right) > versions.length / 2) expect(answer.kind).toBe('spliced');
        },
      ),
    );
  });
});

describe('nothing unique', () => {
  const whole = frameOf(200);

  test('bytes damaged in every copy', () => {
    expect(splice([inverted(whole, [50, 60]), inverted(whole, [55, 65])]).kind).toBe('none');
    expect(splice([inverted(whole, [50, 60]), inverted(whole, [50, 60])]).kind).toBe('none');
  });

  test('another offset', () => {
    const versions = [inverted(whole, [50, 60]), inverted(whole, [100, 110])];
    expect(splice(versions).kind).toBe('spliced');
    const placed = versions.map((bytes) => ({ bytes, position: 0 }));
    expect(spliceFrame(placed, OFFSET + 1n).kind).toBe('none');
  });

  test('a combination that does not parse', () => {
    const broken = Buffer.from(whole);
    broken.writeUInt32BE(5000, 27);
    broken.writeUInt32BE(referenceCrc32(broken.subarray(10)), 6);
    expect(splice([inverted(broken, [50, 60]), inverted(broken, [100, 110])]).kind).toBe('none');
  });

  test('two records whose parts fit either way', () => {
    const record = recordOf(200);
    const value = Buffer.concat([Buffer.from('another'), record.value.subarray(7)]);
    const one = frameWithChecksum(record, 77);
    const other = frameWithChecksum({ ...record, value }, 77);
    const tail = one.length - 4;
    const mixed = [
      Buffer.concat([one.subarray(0, tail), other.subarray(tail)]),
      Buffer.concat([other.subarray(0, tail), one.subarray(tail)]),
    ];
    expect(splice(mixed)).toMatchObject({ kind: 'ambiguous', frames: 2 });
  });

  test('too many damages, one copy, no copy, less than a frame', () => {
    const many = Array.from({ length: 9 }, (_, n): [number, number] => [
      600 * n + 40,
      600 * n + 42,
    ]);
    const large = frameOf(6000);
    const two = [0, 1].map((copy) => inverted(large, ...many.filter((_, n) => n % 2 === copy)));
    expect(splice(two).kind).toBe('none');
    expect(splice([whole])).toEqual({ kind: 'none', combinations: 0 });
    expect(splice([])).toEqual({ kind: 'none', combinations: 0 });
    expect(splice([whole.subarray(0, 38), whole.subarray(0, 38)]).kind).toBe('none');
  });

  test('versions of different lengths are refused', () => {
    expect(() => splice([whole, whole.subarray(1)])).toThrow(RangeError);
  });
});
