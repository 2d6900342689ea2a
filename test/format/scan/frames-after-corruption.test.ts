import { expect, it } from 'vitest';
import { FRAME_HEADER_BYTES, KEY_LENGTH_AT, encodeFrame } from '../../../src/format/frame/frame.js';
import { createPlainKernel } from '../../../src/format/kernel/plain-kernel.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { findFramesAfterCorruption } from '../../../src/format/scan/frames-after-corruption.js';

/** Records that differ only in their offsets. */
const frames = Array.from({ length: 6 }, (_, n) =>
  Buffer.from(
    encodeFrame({
      offset: BigInt(n),
      timestamp: 1n,
      key: null,
      value: Buffer.from('the same'),
      headers: [],
    }),
  ),
);
const bytesEach = frames[0]?.length ?? 0;

function offsetsAfterCorruption(file: Buffer, from: number, expectedOffset: bigint): bigint[] {
  const found = findFramesAfterCorruption(
    memorySource(file),
    from,
    expectedOffset,
    createPlainKernel(),
  );
  return [...found].flatMap((frame) => (typeof frame === 'number' ? [] : frame.offset));
}

it('prefers the frame length to a corrupt key length that spans later records', () => {
  const file = Buffer.concat(frames);
  file.writeUInt32BE(bytesEach * 2, bytesEach + FRAME_HEADER_BYTES + KEY_LENGTH_AT);
  expect(offsetsAfterCorruption(file, bytesEach, 1n)).toEqual([2n, 3n, 4n, 5n]);
});

it('accepts frames that reach the end of the file after a truncated frame', () => {
  const large = encodeFrame({
    offset: 1n,
    timestamp: 1n,
    key: null,
    headers: [],
    value: Buffer.alloc(200, 1),
  });
  const rest = Buffer.from(large.subarray(0, 120));
  const file = Buffer.concat([...frames.slice(0, 1), rest, ...frames.slice(2, 4)]);
  expect(offsetsAfterCorruption(file, bytesEach, 1n)).toEqual([2n, 3n]);
});

it('accepts a frame whose offset connects the corrupt frame to the next one', () => {
  const cut = (length: number): Buffer => {
    const value = Buffer.alloc(200, 1);
    const large = encodeFrame({ offset: 1n, timestamp: 1n, key: null, headers: [], value });
    return Buffer.from(large.subarray(0, large.length - length));
  };
  // The corrupt frame loses exactly one record's length, so it appears to embed the next record.
  const file = Buffer.concat([...frames.slice(0, 1), cut(bytesEach), ...frames.slice(2, 5)]);
  expect(offsetsAfterCorruption(file, bytesEach, 1n)).toEqual([2n, 3n, 4n]);
});

it('ignores an embedded frame with the same offset as the next record', () => {
  const value = Buffer.concat([Buffer.alloc(9), ...frames.slice(2, 3)]);
  const file = Buffer.concat([
    ...frames.slice(0, 1),
    encodeFrame({ offset: 1n, timestamp: 1n, key: null, headers: [], value }),
    ...frames.slice(2, 5),
  ]);
  file.writeUInt8(1, bytesEach + FRAME_HEADER_BYTES + KEY_LENGTH_AT + 20);
  expect(offsetsAfterCorruption(file, bytesEach, 1n)).toEqual([2n, 3n, 4n]);
});
