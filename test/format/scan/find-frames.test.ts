import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { memorySource, type ByteSource } from '../../../src/format/scan/byte-source.js';
import { crc32 } from '../../../src/format/frame/crc32.js';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { createPlainKernel } from '../../../src/format/kernel/plain-kernel.js';
import { findFrames, sumFrames } from '../../../src/format/scan/find-frames.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { damagedFile } from '../../helpers/records/arbitraries.js';
import { naiveFrames } from '../../helpers/records/naive-resync.js';
import { damage, randomBytes, randomFrom, randomSegment } from '../../helpers/records/random.js';

const KIB = 1024;
const MIB = 1024 * KIB;

function found(source: ByteSource, from = 0, kernel = createPlainKernel(64)) {
  return [...findFrames(source, from, kernel)].filter((step) => typeof step !== 'number');
}

/** A source that counts the bytes read. */
function counted(bytes: Uint8Array): ByteSource & { bytesRead: number } {
  const source = memorySource(bytes);
  const counting = {
    size: source.size,
    bytesRead: 0,
    readInto(target: Uint8Array, position: number): void {
      counting.bytesRead += target.length;
      source.readInto(target, position);
    },
  };
  return counting;
}

/** Header and fixed fields of a frame of `length` payload bytes whose checksum is wrong. */
function candidate(length: number, headerCount = 0): Buffer {
  const bytes = Buffer.alloc(39);
  bytes.write('4d51', 'hex');
  bytes.writeUInt32BE(length, 2);
  bytes.writeUInt32BE(headerCount, 35);
  return bytes;
}

/** Writes a valid checksum into the candidate frame at the start of `bytes`. */
function forge(bytes: Buffer): Buffer {
  bytes.writeUInt32BE(crc32(bytes.subarray(10, 10 + bytes.readUInt32BE(2))), 6);
  return bytes;
}

function frame(offset: bigint, valueBytes: number): Uint8Array {
  const value = randomBytes(randomFrom(valueBytes), valueBytes);
  return encodeFrame({ offset, timestamp: 0n, key: null, value, headers: [] });
}

describe('findFrames', () => {
  test('matches a naive search on corrupt files', async () => {
    await fc.assert(
      fc.property(damagedFile, fc.nat(50), (file, from) => {
        const frames = found(memorySource(file), from).map(({ position, bytes }) => ({
          position,
          bytes,
        }));
        expect(frames).toEqual(naiveFrames(file, from));
      }),
      { numRuns: 500 },
    );
  });

  test('matches a naive search on overlapping candidates', () => {
    let frames = 0;
    for (let seed = 1; seed <= 2000; seed++) {
      const random = randomFrom(seed);
      const pieces: Buffer[] = [];
      for (let n = random(8); n > 0; n--) {
        const hostile = candidate(29 + random(200), random(2) ? random(8) : 0);
        pieces.push(hostile.subarray(0, random(3) ? 39 : random(39)));
        if (random(2)) pieces.push(damage(random, randomSegment(random, 0n)));
      }
      const file = Buffer.concat(pieces);
      // Give some candidates a valid checksum. Go backward because they overlap.
      for (let at = file.length - 39; at >= 0; at--) {
        const rest = file.subarray(at);
        if (rest.readUInt16BE(0) !== 0x4d51 || rest.readUInt32BE(2) + 10 > rest.length) continue;
        if (random(3) === 0) forge(rest);
      }
      const expected = naiveFrames(file, 0);
      frames += expected.length;
      for (const kernel of [undefined, createPlainKernel(4096)]) {
        expect([seed, found(memorySource(file), 0, kernel)]).toMatchObject([seed, expected]);
      }
    }
    expect(frames).toBeGreaterThan(1000);
  });

  test('reports frame and byte totals and the first and last offsets', () => {
    const file = Buffer.concat([Buffer.from('MQ?'), frame(7n, 5), Buffer.alloc(9), frame(3n, 1)]);
    expect(runToEnd(sumFrames(findFrames(memorySource(file), 1), 4n))).toEqual({
      frames: 2,
      records: 2,
      newFrames: 1,
      bytes: 44 + 40,
      firstPosition: 3,
      firstOffset: 7n,
      lastOffset: 3n,
      endPosition: 3 + 44 + 9 + 40,
    });
    expect(runToEnd(sumFrames(findFrames(memorySource(Buffer.alloc(39)), 1), 0n))).toEqual({
      frames: 0,
      records: 0,
      newFrames: 0,
      bytes: 0,
      firstPosition: null,
      firstOffset: null,
      lastOffset: null,
      endPosition: null,
    });
  });
});

describe('findFrames on pathological input', () => {
  // Payloads of 1 MiB every 39 bytes: reading each would take 50,000 passes.
  const overlapping = Buffer.alloc(39 * 54_000, candidate(MIB));

  test('searches overlapping parsable candidates in a few passes', () => {
    const large = forge(Buffer.concat([candidate(MIB), overlapping.subarray(0, MIB - 29)]));
    const file = Buffer.concat([overlapping, large, frame(1n, 100), overlapping, frame(2n, 0)]);
    const source = counted(file);
    expect(found(source, 1)).toMatchObject([
      { position: overlapping.length, bytes: MIB + 10 },
      { position: overlapping.length + large.length, bytes: 139, offset: 1n },
      { position: file.length - 39, bytes: 39, offset: 2n },
    ]);
    expect(source.bytesRead).toBeLessThan(12 * file.length);
  });

  test('searches candidates with long header lists in a few passes', () => {
    const hostile = Buffer.alloc(39 * 27_000, candidate(MIB, 100_000));
    const file = Buffer.concat([hostile, Buffer.alloc(MIB), frame(4n, 10)]);
    const source = counted(file);
    expect(found(source)).toMatchObject([{ position: file.length - 49, offset: 4n }]);
    expect(source.bytesRead).toBeLessThan(12 * file.length);
  });

  test('accepts a long header list unless it exceeds the payload', () => {
    const list = forge(Buffer.concat([candidate(29 + 80_000, 10_000), Buffer.alloc(80_000)]));
    expect(found(memorySource(list))).toMatchObject([{ position: 0, bytes: list.length }]);
    list.writeUInt32BE(1, list.length - 4);
    expect(found(memorySource(forge(list)))).toEqual([]);
    list.writeUInt32BE(0, list.length - 4);
    list.writeUInt32BE(10_001, 35);
    expect(found(memorySource(forge(list)))).toEqual([]);
  });

  test.each([[[0x4d, 0x51, 0, 0xff, 0xff, 0xff]], [[0x4d, 0x51]]])(
    'searches repetitions of %j in under two passes',
    (bytes) => {
      const file = Buffer.concat([Buffer.alloc(4 * MIB, Buffer.from(bytes)), frame(9n, 3)]);
      const source = counted(file);
      expect(found(source, 1, createPlainKernel())).toMatchObject([{ offset: 9n, bytes: 42 }]);
      expect(source.bytesRead).toBeLessThan(2 * file.length);
    },
  );
});
