import { describe, expect, test } from 'vitest';
import { packBatches } from '../../../src/format/batch/pack.js';
import { encodeFrame, type RecordHeader } from '../../../src/format/frame/frame.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { provenFormat, type FormatName } from '../../../src/format/scan/frame-extents.js';
import type { Halt } from '../../../src/format/scan/halt.js';
import { proveComplete } from '../../../src/format/scan/tail-proof.js';
import { flipBit } from '../../helpers/clusters/order-batches.js';

const OFFSET = 7;
const HEADER: RecordHeader = { key: Buffer.from('h'), value: Buffer.from('ab\0') };
const BLANK = Buffer.alloc(100);

interface Contents {
  readonly value?: string;
  readonly headers?: RecordHeader[];
  readonly codec?: 'none' | 'zstd';
}

function frameOf(format: FormatName, offset: number, contents: Contents = {}): Buffer {
  const { value = 'paid in full', headers = [], codec = 'none' } = contents;
  const record = { offset: BigInt(offset), timestamp: 1n, key: null, headers };
  const frame = Buffer.from(encodeFrame({ ...record, value: Buffer.from(value) }));
  if (format === 'record') return frame;
  return Buffer.concat([...packBatches([frame], { codec, batchRecords: 1 })]);
}

function proofOf(format: FormatName, halt: Halt, ...parts: Buffer[]) {
  const damaged = { format, halt, position: 0, expectedOffset: BigInt(OFFSET) };
  return proveComplete(memorySource(Buffer.concat(parts)), damaged);
}

const rotInValue = (frame: Buffer) => flipBit(frame, frame.indexOf('paid'));
const unwritten = (frame: Buffer, bytes: number) =>
  Buffer.from(frame).fill(0, frame.length - bytes);

function withMagic(frame: Buffer, magic: string): Buffer {
  return Buffer.concat([Buffer.from(magic), frame.subarray(magic.length)]);
}

describe.each([
  { format: 'record', lengthAt: 2, otherMagic: 'MB', other: 'batch' },
  { format: 'batch', lengthAt: 14, otherMagic: 'MQ', other: 'record' },
] as const)('in a $format file', ({ format, lengthAt, otherMagic, other }) => {
  const frame = frameOf(format, OFFSET);
  const longer = flipBit(frame, lengthAt + 1);
  const torn = unwritten(frame, 16);
  const withHeader = frameOf(format, OFFSET, { headers: [HEADER] });
  const at = (offset: number) => frameOf(format, offset);

  test.each<[string, boolean, Buffer]>([
    ['an increased length', true, longer],
    ["the other format's magic", true, withMagic(frame, otherMagic)],
    ['an intact frame of the other format', true, frameOf(other, OFFSET)],
    ['an increased length and a second fault', false, rotInValue(longer)],
    ['a frame without its last byte', false, frame.subarray(0, -1)],
    ['a partial header', false, frame.subarray(0, 5)],
  ])('[checksum-holds] for %s: %s', (_, holds, tail) => {
    expect(proofOf(format, 'eof', tail)).toBe(holds ? 'checksum-holds' : null);
  });

  test.each<[string, boolean, Buffer[]]>([
    ['the next offset, at the end of the file', true, [at(8)]],
    ['the next offset, before blank space', true, [at(8), BLANK]],
    ['the same offset', false, [at(7)]],
    ['a corrupt frame', false, [rotInValue(at(8))]],
    ['a frame one byte later', false, [Buffer.alloc(1), at(8)]],
    ['a frame of the other format', false, [frameOf(other, 8)]],
    ['a later offset and its successor', format === 'batch', [at(20), at(21)]],
    ['the next offset and a jump', format === 'record', [at(8), at(21)]],
  ])('[next-frame-follows] for %s: %s', (_, holds, rest) => {
    expect(proofOf(format, 'bad_crc', torn, ...rest)).toBe(holds ? 'next-frame-follows' : null);
  });

  test.each<[string, boolean, Buffer]>([
    ['rot in a frame that ends in four zeros', true, rotInValue(frame)],
    ['a frame that ends in five zeros', false, unwritten(frame, 5)],
    ['rot in a frame that ends in a header', false, rotInValue(withHeader)],
    ['a write that stopped in the last header', false, unwritten(withHeader, 2)],
    ['a header that is longer than its frame', true, flipBit(withHeader, withHeader.length - 5)],
    ['a header that is shorter than its frame', true, flipBit(withHeader, withHeader.length - 4)],
  ])('[complete] for %s: %s', (_, holds, tail) => {
    expect(proofOf(format, 'bad_crc', tail, BLANK)).toBe(holds ? 'complete' : null);
  });

  test('[complete] needs a checksum error', () => {
    expect(proofOf(format, 'bad_offset', rotInValue(frame), BLANK)).toBeNull();
  });

  test.each<[string, Buffer, FormatName | null]>([
    ['an intact first frame', frame, format],
    ['rot in the first frame', rotInValue(frame), format],
    ["the other format's magic", withMagic(frame, otherMagic), format],
    ['a zeroed magic', withMagic(frame, '\0\0'), format],
    ["the other format's magic and rot", rotInValue(withMagic(frame, otherMagic)), other],
    ['a zeroed magic and rot', rotInValue(withMagic(frame, '\0\0')), null],
  ])('finds the format of a file with %s', (_, file, expected) => {
    expect(provenFormat(memorySource(file))).toBe(expected);
  });
});

test('[complete] does not hold for a compressed batch', () => {
  const batch = frameOf('batch', OFFSET, { codec: 'zstd', value: 'paid'.repeat(100) });
  expect(proofOf('batch', 'bad_crc', unwritten(batch, 1), BLANK)).toBeNull();
});
