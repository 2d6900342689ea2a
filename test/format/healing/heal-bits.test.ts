import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import {
  healFrame,
  type CorruptRegion,
  type HealResult,
} from '../../../src/format/healing/heal-bits.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { anyRecord } from '../../helpers/records/arbitraries.js';
import { forceChecksum, frameWithChecksum } from '../../helpers/records/forced-checksum.js';
import { randomBytes, randomFrom } from '../../helpers/records/random.js';
import { referenceCrc32 } from '../../helpers/records/reference-crc32.js';

const HUGE = 2n ** 53n + 1n;

const FIELDS = { timestamp: 1_700_000_000_000n, key: Buffer.from('key'), headers: [] };

function frameOf(offset: bigint, value: Uint8Array | string): Buffer {
  return Buffer.from(encodeFrame({ ...FIELDS, offset, value: Buffer.from(value) }));
}

function flip(bytes: Buffer, ...bits: number[]): Buffer {
  const copy = Buffer.from(bytes);
  for (const bit of bits) copy[bit >>> 3] = (copy[bit >>> 3] ?? 0) ^ (1 << (bit & 7));
  return copy;
}

/** Heals a frame placed between two intact frames. */
function healBetween(
  damaged: Buffer,
  offset: bigint,
  more: Partial<CorruptRegion> = {},
  limit = 4096,
): HealResult {
  const before = frameOf(offset - 1n, 'before');
  const source = memorySource(Buffer.concat([before, damaged, frameOf(offset + 1n, 'after')]));
  const end = before.length + damaged.length;
  return healFrame(source, { position: before.length, end, offset, records: 1, ...more }, limit);
}

function heals(result: HealResult, frame: Uint8Array): boolean {
  return result.kind === 'healed' && Buffer.compare(result.frame, frame) === 0;
}

function fieldOfBit(bit: number): string {
  if (bit < 16) return 'magic';
  if (bit < 48) return 'length';
  return bit < 80 ? 'crc' : 'payload';
}

describe('one flipped bit', () => {
  const intact = frameOf(HUGE, 'a value with a few bytes');
  const value = Buffer.from('a value');
  const zeroChecksum = frameWithChecksum({ ...FIELDS, offset: HUGE, value }, 0);
  const before = frameOf(HUGE - 1n, 'before').length;

  test.each([
    ['a record past 2^53', intact],
    ['a record whose checksum is 0', zeroChecksum],
  ])('is corrected at every position in %s', (_, frame) => {
    for (let bit = 0; bit < frame.length * 8; bit++) {
      expect(healBetween(flip(frame, bit), HUGE)).toEqual({
        kind: 'healed',
        frame: new Uint8Array(frame),
        flip: { field: fieldOfBit(bit), position: before + (bit >>> 3), bit: bit & 7 },
      });
    }
  });

  test.each([
    ['at the end of the file', Buffer.alloc(0)],
    ['before a blank tail', Buffer.alloc(5000)],
    ['before a record with a corrupt magic', flip(frameOf(HUGE + 1n, 'next'), 12)],
  ])('is corrected when the record count is unknown: %s', (_, suffix) => {
    for (let bit = 0; bit < intact.length * 8; bit++) {
      const bytes = Buffer.concat([flip(intact, bit), suffix]);
      const region = { position: 0, end: bytes.length, offset: HUGE, records: null };
      expect(heals(healFrame(memorySource(bytes), region), intact)).toBe(true);
    }
  });

  test('is corrected in any payload of up to 4096 bytes', async () => {
    const offset = fc.bigInt({ min: 1n, max: 2n ** 64n - 2n });
    const value = fc.uint8Array({ maxLength: 4064, size: 'max' });
    await fc.assert(
      fc.property(anyRecord, offset, value, fc.nat(), (record, offset, value, n) => {
        const frame = Buffer.from(
          encodeFrame({ ...record, offset, value, key: null, headers: [] }),
        );
        const result = healBetween(flip(frame, n % (frame.length * 8)), offset);
        expect(heals(result, frame)).toBe(true);
      }),
    );
    expect(frameOf(1n, Buffer.alloc(4064)).length).toBe(10 + 4096);
    expect(healBetween(flip(frameOf(1n, Buffer.alloc(4064)), 90), 1n).kind).toBe('healed');
  });
});

describe('bit correction', () => {
  const intact = frameOf(7n, 'a value');
  const damaged = flip(intact, 200);

  test('rejects a frame with an unexpected offset', () => {
    expect(healBetween(damaged, 8n)).toEqual({ kind: 'none', reason: 'not_one_bit' });
  });

  test('rejects a frame that does not end where the next one starts', () => {
    for (const shift of [-1, 1]) {
      const end = frameOf(6n, 'before').length + damaged.length + shift;
      expect(healBetween(damaged, 7n, { end }).kind).toBe('none');
      expect(healBetween(damaged, 7n, { end, records: null }).kind).toBe('none');
    }
  });

  test('rejects a frame followed by garbage', () => {
    const bytes = Buffer.concat([damaged, Buffer.from('text')]);
    const region = { position: 0, end: bytes.length, offset: 7n, records: null };
    expect(healFrame(memorySource(bytes), region).kind).toBe('none');
  });

  test('rejects a frame that leaves too few bytes for the remaining records', () => {
    const two = Buffer.concat([damaged, flip(frameOf(8n, ''), 100)]);
    expect(healBetween(two, 7n, { records: 2 }).kind).toBe('healed');
    expect(healBetween(two, 7n, { records: 3 }).kind).toBe('none');
  });

  test('rejects a frame that does not parse', () => {
    const frame = Buffer.from(intact);
    frame.writeUInt32BE(1000, 27);
    frame.writeUInt32BE(referenceCrc32(frame.subarray(10)), 6);
    expect(healBetween(flip(frame, 200), 7n)).toEqual({ kind: 'none', reason: 'not_one_bit' });
  });

  test('skips zeroed regions, undersized regions and intact frames', () => {
    expect(healBetween(Buffer.alloc(intact.length), 7n).kind).toBe('none');
    expect(healBetween(intact.subarray(0, 38), 7n)).toEqual({
      kind: 'none',
      reason: 'not_one_bit',
    });
    expect(healBetween(intact, 7n)).toEqual({ kind: 'none', reason: 'sound' });
  });

  test('reports a payload over the size limit', () => {
    const large = flip(frameOf(7n, Buffer.alloc(4065)), 4000);
    expect(healBetween(large, 7n)).toEqual({ kind: 'none', reason: 'too_large' });
    expect(healBetween(large, 7n, { records: null })).toEqual({
      kind: 'none',
      reason: 'too_large',
    });
    expect(healBetween(large, 7n, {}, 4097).kind).toBe('healed');
  });

  test('reports two valid corrections as ambiguous', () => {
    // The checksum matches after flipping either one payload bit or one length bit.
    const short = frameOf(7n, 'v');
    const filler = Buffer.alloc(256);
    const long = Buffer.concat([short, filler]);
    long.writeUInt32BE((short.length - 10) ^ 256, 2);
    const flippedBit = (short.length + 20) * 8;
    const payload = flip(long, flippedBit).subarray(10);
    forceChecksum(payload, short.readUInt32BE(6));
    const bytes = flip(Buffer.concat([long.subarray(0, 10), payload]), flippedBit);

    expect(healBetween(bytes, 7n, { records: null })).toEqual({
      kind: 'ambiguous',
      flips: [
        { field: 'length', position: expect.any(Number) as number, bit: 0 },
        { field: 'payload', position: expect.any(Number) as number, bit: 0 },
      ],
    });
    // A known frame end rules out the length correction.
    expect(healBetween(bytes, 7n)).toMatchObject({ kind: 'healed', flip: { field: 'payload' } });
  });
});

describe('two flipped bits', () => {
  test('in payload and checksum never look like one, up to the default limit', () => {
    // That would require x^i + x^j + x^k to be a multiple of the CRC polynomial. After shifting,
    // the condition is 1 + x^j = x^k.
    const powers = new Set<number>();
    let power = 0x8000_0000;
    for (let n = 0; n < 32 + 4096 * 8; n++) {
      powers.add(power);
      power = ((power >>> 1) ^ (power & 1 ? 0xedb88320 : 0)) >>> 0;
    }
    expect(powers.size).toBe(32 + 4096 * 8);
    expect([...powers].filter((one) => powers.has((one ^ 0x8000_0000) >>> 0))).toEqual([]);
  });

  test('are never corrected in a small frame with a known end', () => {
    const frame = frameOf(5n, '');
    const kinds = new Set<string>();
    for (let one = 0; one < frame.length * 8; one++) {
      for (let other = 0; other < one; other++) {
        const source = memorySource(flip(frame, one, other));
        const region = { position: 0, end: frame.length, offset: 5n, records: 1 };
        kinds.add(healFrame(source, region).kind);
      }
    }
    expect([...kinds]).toEqual(['none']);
  });

  test('or more never yield a wrong record in 5,000 samples', () => {
    const random = randomFrom(2);
    for (let n = 0; n < 5_000; n++) {
      const frame = frameOf(5n, randomBytes(random, random(100)));
      const bits = Array.from({ length: 2 + random(3) }, () => random(frame.length * 8));
      const result = healBetween(flip(frame, ...bits), 5n, { records: random(2) ? 1 : null });
      if (result.kind === 'healed') expect(Buffer.compare(result.frame, frame)).toBe(0);
      if (new Set(bits).size === bits.length) expect(result.kind).toBe('none');
    }
  });
});
