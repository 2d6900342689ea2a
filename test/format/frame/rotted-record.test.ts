import { describe, expect, test } from 'vitest';
import { FORMATS, type FormatName } from '../../../src/format/frame-format.js';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';

const TEXT = 'order 17 was paid';
const PADDED = `order${'\0'.repeat(12)}`;

function record(key: string | null, value: string, header?: string): Buffer {
  const headers =
    header === undefined ? [] : [{ key: Buffer.from('h'), value: Buffer.from(header) }];
  const fields = {
    key: key === null ? null : Buffer.from(key),
    value: Buffer.from(value),
    headers,
  };
  return Buffer.from(encodeFrame({ offset: 7n, timestamp: 1_700_000_000_123n, ...fields }));
}

const batch = (frame: Buffer): Buffer => Buffer.concat([...FORMATS.batch.pack([frame])]);

const positions = (first: number, end: number): number[] =>
  Array.from({ length: end - first }, (_, n) => first + n);

/** A flipped bit in a magic, or in one of a batch's two lengths, makes the tail rot, which no recovery discards. */
const ROT_BYTES = { record: [0, 1], batch: [0, 1, ...positions(14, 18), ...positions(58, 62)] };

// The last column has the tears that leave the same bytes as a corrupt record whose value ends in zeros.
describe.each<[string, FormatName, Buffer, number[]]>([
  ['a record', 'record', record(null, TEXT), positions(48, 52)],
  ['a record with a key', 'record', record('k1', TEXT), positions(50, 54)],
  ['a record without a value', 'record', record('k1', ''), []],
  ['a record whose value ends in zeros', 'record', record(null, PADDED), []],
  ['a record with a header', 'record', record(null, TEXT, PADDED), positions(48, 56)],
  ['a batch', 'batch', batch(record(null, TEXT)), positions(89, 93)],
  ['a batch that ends in zeros', 'batch', batch(record(null, TEXT, PADDED)), []],
])('%s', (_, format, frame, ambiguousTears) => {
  const mayBeRecord = (bytes: Buffer, blankBytes: number): boolean =>
    FORMATS[format].mayBeRecord(memorySource(Buffer.concat([bytes, Buffer.alloc(blankBytes)])), 0);

  /** The lengths at which an interrupted write passes for a complete frame. */
  function mistakenTears(blankBytes: number): number[] {
    const lastDataByte = frame.findLastIndex((byte) => byte !== 0);
    // A write that lacks only zeros is intact in a preallocated file.
    const end = blankBytes > 0 ? lastDataByte + 1 : frame.length;
    return positions(1, end).filter((length) => mayBeRecord(frame.subarray(0, length), blankBytes));
  }

  test.each([0, 4000])('is complete with any flipped bit, before %i blank bytes', (blankBytes) => {
    const missed = positions(0, frame.length * 8).filter((bit) => {
      if (ROT_BYTES[format].includes(bit >> 3)) return false;
      const flipped = Buffer.from(frame);
      flipped.writeUInt8(flipped.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
      return !mayBeRecord(flipped, blankBytes);
    });
    expect(missed).toEqual([]);
  });

  test('is a torn write wherever the file ends inside it', () => {
    expect(mistakenTears(0)).toEqual([]);
  });

  test('is a torn write if blank space begins before its last bytes', () => {
    expect(mistakenTears(4000)).toEqual(ambiguousTears);
  });
});
