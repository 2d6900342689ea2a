import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { BLOCK_BYTES } from '../../src/policy/advice/plan/plan.js';
import { borrowBuffer, releaseBuffer } from '../../src/remote/transport/block-buffers.js';
import { BlockFlow } from '../../src/remote/transport/flow.js';
import { FrameReader, encodeWireFrame, writeWireFrame } from '../../src/remote/transport/frames.js';

const block = (fill: number, length = BLOCK_BYTES) =>
  ({ type: 'block', id: 1, bytes: Buffer.alloc(length, fill) }) as const;

/** Borrows a buffer, and reports whether it has the memory of the given one. */
const isLentAgain = (buffer: Buffer): boolean => borrowBuffer(BLOCK_BYTES).buffer === buffer.buffer;

test('lends a buffer once after it was released twice', () => {
  const buffer = borrowBuffer(BLOCK_BYTES);
  releaseBuffer(buffer);
  releaseBuffer(buffer);
  expect([isLentAgain(buffer), isLentAgain(buffer)]).toEqual([true, false]);
});

test('never lends a buffer of the caller', () => {
  const { bytes } = block(1);
  releaseBuffer(bytes);
  expect(isLentAgain(bytes)).toBe(false);
});

test('reuses a frame only after its write has finished', async () => {
  let written: Buffer = Buffer.alloc(0);
  const writing = writeWireFrame(block(1), (bytes) => Promise.resolve(void (written = bytes)));
  expect(isLentAgain(written)).toBe(false);
  await writing;
  expect(isLentAgain(written)).toBe(true);
});

test('reuses a received block only when the next one is requested', async () => {
  const flow = new BlockFlow({ hasCredits: true });
  const buffer = borrowBuffer(BLOCK_BYTES);
  await flow.put(buffer);
  await flow.take();
  flow.end();
  expect(isLentAgain(buffer)).toBe(false);
  await flow.take();
  expect(isLentAgain(buffer)).toBe(true);
});

test.each([1000, BLOCK_BYTES + 9, 2 ** 22])(
  'reads frames from chunks of %i bytes',
  async (size) => {
    const frames = [
      block(1),
      block(2, 0),
      block(3, BLOCK_BYTES - 1),
      block(4, BLOCK_BYTES + 17),
      block(5),
    ];
    const wire = Buffer.concat(frames.map(encodeWireFrame));
    const chunks: Buffer[] = [];
    for (let at = 0; at < wire.length; at += size) chunks.push(wire.subarray(at, at + size));
    const reader = new FrameReader(Readable.from(chunks));
    const read = [];
    for (let frame; (frame = await reader.next());) read.push(frame);
    expect(read).toEqual(frames);
  },
);
