import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { encodeFrame, type SegmentRecord } from '../../../src/format/frame/frame.js';
import { spliceFrame, type SpliceResult } from '../../../src/format/healing/splice.js';
import { frameWithChecksum } from '../../helpers/records/forced-checksum.js';
import { randomBytes, randomFrom } from '../../helpers/records/random.js';
import { referenceCrc32 } from '../../helpers/records/reference-crc32.js';

const OFFSET = 2n ** 53n + 1n;

function recordOf(valueBytes: number, seed = 1): SegmentRecord {
  const value = randomBytes(randomFrom(seed), valueBytes);
  return { offset: OFFSET, timestamp: 5n, key: null, value, headers: [] };
}

function frameOf(valueBytes: number, seed?: number): Buffer {
  return Buffer.from(encodeFrame(recordOf(valueBytes, seed)));
}

/** Returns a copy of the frame with every byte in the given ranges inverted. */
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

/** Reassembles the frame from the source versions that each block reports. */
function fromBlocks(result: SpliceResult, versions: Uint8Array[]): Buffer {
  if (result.kind !== 'spliced') throw new Error(`not spliced: ${result.kind}`);
  const pieces = result.blocks.map(({ at, bytes, from }) => {
    const texts = from.map((version) =>
      Buffer.from(versions[version]?.subarray(at, at + bytes) ?? []),
    );
    expect(new Set(texts.map((text) => text.toString('hex'))).size).toBe(1);
    return texts[0] ?? Buffer.alloc(0);
  });
  return Buffer.concat(pieces);
}

describe('splicing copies that are corrupt at different bytes', () => {
  const intact = frameOf(3000);

  test('combines two copies and reports the source of each block', () => {
    const a = inverted(intact, [1000, 1200]);
    const b = inverted(intact, [20, 30], [2000, 2100]);
    expect(splice([a, b])).toMatchObject({
      kind: 'spliced',
      frame: new Uint8Array(intact),
      blocks: [
        { at: 0, bytes: 1000, from: [0] },
        { at: 1000, bytes: 1000, from: [1] },
        { at: 2000, bytes: 1039, from: [0] },
      ],
    });
  });

  test('recovers a corrupt header', () => {
    const versions = [inverted(intact, [0, 5], [300, 400]), inverted(intact, [5, 10], [500, 600])];
    expect(fromBlocks(splice(versions), versions)).toEqual(intact);
  });

  test('recovers a record smaller than a sector', () => {
    const small = frameOf(60);
    const versions = [inverted(small, [40, 50]), inverted(small, [70, 80])];
    expect(fromBlocks(splice(versions), versions)).toEqual(small);
  });

  test('separates adjacent corrupt sectors using the file position', () => {
    const versions = [inverted(intact, [412, 924]), inverted(intact, [924, 1436])];
    expect(fromBlocks(splice(versions, 100), versions)).toEqual(intact);
    expect(splice(versions, 0).kind).toBe('none');
  });

  test('resolves hundreds of corrupt regions by majority of three copies', () => {
    const damages = Array.from({ length: 300 }, (_, n): [number, number] => [
      10 * n + 10,
      10 * n + 12,
    ]);
    const versions = [0, 1, 2].map((copy) =>
      inverted(intact, ...damages.filter((_, n) => n % 3 === copy)),
    );
    expect(fromBlocks(splice(versions), versions)).toEqual(intact);
  });

  test('recovers when two of three copies have identical corruption', () => {
    const versions = [
      inverted(intact, [100, 600], [900, 1000]),
      inverted(intact, [100, 600]),
      inverted(intact, [2000, 2100]),
    ];
    expect(fromBlocks(splice(versions), versions)).toEqual(intact);
  });

  test('recovers a 3 MB record from noise that matches some bytes by chance', () => {
    const large = frameOf(3_000_000);
    const noise = randomBytes(randomFrom(3), 500_000);
    const [a, b] = [Buffer.from(large), Buffer.from(large)];
    noise.copy(a, 4096);
    noise.copy(b, 1_500_000);
    const versions = [a, b];
    expect(fromBlocks(splice(versions), versions).equals(large)).toBe(true);
  });

  test('recovers a record whose checksum is 0', () => {
    const zero = frameWithChecksum(recordOf(100), 0);
    const versions = [inverted(zero, [7, 9]), inverted(zero, [50, 60])];
    expect(fromBlocks(splice(versions), versions)).toEqual(zero);
  });

  test('never returns a wrong frame, and succeeds if every byte has an intact majority', async () => {
    const damage = fc.array(fc.tuple(fc.nat(), fc.integer({ min: 1, max: 600 })), { maxLength: 3 });
    const damages = fc.array(damage, { minLength: 2, maxLength: 4 });
    await fc.assert(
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
          const result = splice(versions, position);
          expect(result.combinations).toBeLessThanOrEqual(256);
          expect(result.kind).not.toBe('ambiguous');
          if (result.kind === 'spliced') expect(fromBlocks(result, versions)).toEqual(frame);
          const right = Array.from(
            frame,
            (byte, at) => versions.filter((v) => v[at] === byte).length,
          );
          // A byte that is corrupt in every copy is unrecoverable.
          if (Math.min(...right) === 0) expect(result.kind).toBe('none');
          if (Math.min(...right) > versions.length / 2) expect(result.kind).toBe('spliced');
        },
      ),
    );
  });
});

describe('splicing without a unique solution', () => {
  const intact = frameOf(200);

  test('fails if the same bytes are corrupt in every copy', () => {
    expect(splice([inverted(intact, [50, 60]), inverted(intact, [55, 65])]).kind).toBe('none');
    expect(splice([inverted(intact, [50, 60]), inverted(intact, [50, 60])]).kind).toBe('none');
  });

  test('rejects a frame with an unexpected offset', () => {
    const versions = [inverted(intact, [50, 60]), inverted(intact, [100, 110])];
    expect(splice(versions).kind).toBe('spliced');
    const placed = versions.map((bytes) => ({ bytes, position: 0 }));
    expect(spliceFrame(placed, OFFSET + 1n).kind).toBe('none');
  });

  test('rejects a combination that does not parse', () => {
    const broken = Buffer.from(intact);
    broken.writeUInt32BE(5000, 27);
    broken.writeUInt32BE(referenceCrc32(broken.subarray(10)), 6);
    expect(splice([inverted(broken, [50, 60]), inverted(broken, [100, 110])]).kind).toBe('none');
  });

  test('reports two valid combinations as ambiguous', () => {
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

  test('fails with too many corrupt regions, too few copies or too few bytes', () => {
    const many = Array.from({ length: 9 }, (_, n): [number, number] => [
      600 * n + 40,
      600 * n + 42,
    ]);
    const large = frameOf(6000);
    const two = [0, 1].map((copy) => inverted(large, ...many.filter((_, n) => n % 2 === copy)));
    expect(splice(two).kind).toBe('none');
    expect(splice([intact])).toEqual({ kind: 'none', combinations: 0 });
    expect(splice([])).toEqual({ kind: 'none', combinations: 0 });
    expect(splice([intact.subarray(0, 38), intact.subarray(0, 38)]).kind).toBe('none');
  });

  test('rejects versions of different lengths', () => {
    expect(() => splice([intact, intact.subarray(1)])).toThrow(RangeError);
  });
});
