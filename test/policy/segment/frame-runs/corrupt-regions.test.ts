import { describe, expect, test } from 'vitest';
import { itemAt } from '../../../../src/basics/lists.js';
import { FORMATS } from '../../../../src/format/frame-format.js';
import { encodeFrame, MIN_FRAME_BYTES } from '../../../../src/format/frame/frame.js';
import { memorySource } from '../../../../src/format/scan/byte-source.js';
import {
  batchBoundaryAfter,
  framesFrom,
  isHealable,
  measureTail,
} from '../../../../src/policy/segment/frame-runs/corrupt-regions.js';
import { frameAt, recordAt } from '../../../helpers/clusters/log-files.js';
import { flipBit } from '../../../helpers/clusters/order-batches.js';
import {
  filesOfPattern,
  frameBytes,
  readPatterns,
  type Encoding,
} from '../../../helpers/clusters/tail-logs.js';

function readFile(copy: string) {
  const { outline, bytesOf } = readPatterns(copy).evidence;
  return { runs: outline.runs, file: itemAt(outline.files, 0), bytes: bytesOf(0) };
}

function bytesOf(pattern: string, encoding: Encoding = 'records'): Buffer {
  return Buffer.concat([...filesOfPattern(pattern, encoding).values()]);
}

// The columns are the recognized frames of the whole file, and the size of the rest in frames.
describe('the tail of a record file', () => {
  const size = frameBytes('records');

  test.each([
    ['one corrupt record', '..f', 3, 0],
    ['several corrupt records', '..fgc', 5, 0],
    ['no intact record before it', 'ff', 2, 0],
    ['earlier corruption before it', '.?.f', 4, 0],
    ['a torn write, which is no record', '..ft', 3, 0],
    ['a torn write before preallocated space', '..ft_', 3, 0],
    ['destroyed records, which cannot be counted', '..??', 2, 2],
    ['destroyed records before preallocated space', '..??_', 2, 2],
    ['a corrupt record before a destroyed one', '..f?', 3, 1],
    ['a destroyed record, which hides the next', '..?f?', 2, 3],
  ])('has %s', (_, pattern, frames, rest) => {
    const { runs, file, bytes } = readFile(pattern);
    expect(measureTail(runs, file, bytes)).toEqual({
      frames: {
        end: BigInt(frames),
        // The last record ends with the four zeros of its empty header list.
        position: frames * size - (/[fc]$/.test(pattern) ? 4 : 0),
        unidentifiedBytes: rest * size,
      },
    });
  });

  const intact = bytesOf('..');
  const third = bytesOf('...').subarray(intact.length);
  const blank = Buffer.alloc(500);
  const garbage = (bytes: number): Buffer => Buffer.alloc(bytes, '?');
  const withoutLength = Buffer.from(third).fill('?', 2, 10);
  const withoutFields = Buffer.from(third).fill('?', 10, 60);

  test.each<[string, Uint8Array[], number, number]>([
    ['only blank space', [blank], 2, 0],
    ['a last record without its length', [withoutLength, blank], 3, 0],
    ['a last record without its fields', [withoutFields, blank], 3, 0],
    ['a last record without its magic', [flipBit(third, 0), blank], 3, 0],
    ['an intact frame of a misdirected write', [frameAt(77, 'x'.repeat(40)), blank], 2, 75],
    ['one flipped bit in blank space', [blank, garbage(1), blank], 2, 0],
    ['garbage that is smaller than any frame', [garbage(MIN_FRAME_BYTES - 1)], 2, 0],
    ['garbage of the smallest frame size', [garbage(MIN_FRAME_BYTES)], 2, MIN_FRAME_BYTES],
    ['too little garbage after blank space', [blank, garbage(MIN_FRAME_BYTES - 1)], 2, 0],
    ['enough garbage after blank space', [blank, garbage(50)], 2, 550],
  ])('has %s', (_, tail, endOffset, unidentifiedBytes) => {
    const source = memorySource(Buffer.concat([intact, ...tail]));
    expect(framesFrom({ source, position: intact.length, offset: 2n })).toMatchObject({
      end: BigInt(endOffset),
      unidentifiedBytes,
    });
  });

  test('cannot be measured without an intact record or a base offset', () => {
    const { runs, file, bytes } = readFile('ff');
    expect(measureTail(runs, { ...file, baseOffset: null }, bytes)).toEqual({});
  });
});

describe('the tail of a batch file', () => {
  const size = frameBytes('pairs');

  // Each batch has two records. The columns are the end offset that the headers declare, and then as above.
  test.each([
    ['one corrupt batch', '..f', 6n, 3, 0],
    ['several corrupt batches', '..gfg', 10n, 5, 0],
    ['a garbled last batch before preallocated space', '..g_', 6n, 3, 0],
    ['no intact batch before it', 'ff', 4n, 2, 0],
    ['a torn batch, which is declared but was not written', '..ft', 8n, 3, 0],
    ['a torn batch before preallocated space', '..ft_', 8n, 3, 0],
    ['a batch whose length has a flipped bit', '..l_', 6n, 3, 0],
    ['destroyed batches', '..??', undefined, 2, 2],
    ['a corrupt batch before a destroyed one', '..g?', 6n, 3, 1],
  ])('has %s', (_, pattern, declaredEnd, frames, rest) => {
    const { runs, file, bytes } = readFile(`pairs:${pattern}`);
    expect(measureTail(runs, file, bytes)).toEqual({
      end: declaredEnd,
      frames: { end: BigInt(2 * frames), position: frames * size, unidentifiedBytes: rest * size },
    });
  });

  test.each([
    ['complete if it can be reconstructed', 1, 1n],
    ['torn otherwise', 2, 0n],
  ])('takes a batch that ends with many zeros to be %s', (_, flippedBits, end) => {
    const frame = encodeFrame({ ...recordAt(0, 'x'.repeat(100)), timestamp: 0n });
    const batch = Buffer.concat([...FORMATS.batch.pack([frame])]);
    const corrupt = [40, 50]
      .slice(0, flippedBits)
      .reduce((bytes, at) => flipBit(bytes, batch.length - at), batch as Buffer);
    const source = memorySource(Buffer.concat([corrupt, Buffer.alloc(500)]));
    expect(framesFrom({ source, position: 0, offset: 0n })).toMatchObject({
      end,
      unidentifiedBytes: 0,
    });
  });

  test('ends at a rejected run', () => {
    const { runs, file, bytes } = readFile('pairs:.f.f');
    const [before, after] = [runs.slice(0, 1), runs.slice(1)];
    expect(measureTail(before, file, bytes, after)).toMatchObject({ end: 4n, frames: { end: 4n } });
  });

  test.each([
    ['complete batches', bytesOf('.ff', 'pairs'), 6n],
    ['a write that stopped in a header', bytesOf('.f.', 'pairs').subarray(0, 2 * size + 50), 4n],
  ])('is recognized in a stored file with %s', (_, bytes, end) => {
    const frames = framesFrom({ source: memorySource(bytes), position: size, offset: 2n });
    expect(frames).toMatchObject({ end, unidentifiedBytes: 0 });
  });
});

test.each([
  ['follows the run of a batch file', 'pairs:..f', true, [2 * frameBytes('pairs'), 4n]],
  ['is the start of a batch file without a run', 'pairs:ff', false, [0, 0n]],
  ['is the start of a file of unknown format', '??', false, [0, 0n]],
  ['does not exist in a record file', '..f', true, null],
  ['does not exist at the start of a record file', '..f', false, null],
])('the batch boundary %s', (_, copy, isAfterRun, expected) => {
  const { runs, file, bytes } = readFile(copy);
  const boundary = batchBoundaryAfter(isAfterRun ? runs.at(-1) : undefined, file, bytes);
  expect(boundary && [boundary.position, boundary.offset]).toEqual(expected);
});

test('a batch file without a run or a base offset has no boundary', () => {
  const { file, bytes } = readFile('pairs:ff');
  expect(batchBoundaryAfter(undefined, { ...file, baseOffset: null }, bytes)).toBeNull();
});

describe.each(['records', 'batches', 'compressed'] as const)('in a file of %s', (encoding) => {
  test.each([
    ['one flipped bit', '..f_', true],
    ['one flipped bit, at the end of the file', '..f', true],
    ['a garbled payload', '..g_', false],
    ['a torn write', '..t_', false],
    ['an intact frame', '..._', false],
    ['blank space', '.._', false],
    ['the end of the file', '..', false],
  ])('a repair can correct %s: %s', (_, pattern, expected) => {
    const source = memorySource(bytesOf(pattern, encoding));
    const position = bytesOf('..', encoding).length;
    expect(isHealable({ source, position, offset: 2n })).toBe(expected);
  });
});
