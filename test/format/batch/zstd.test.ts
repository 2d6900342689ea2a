import { createHash } from 'node:crypto';
import { expect, onTestFinished, test, vi } from 'vitest';
import { asZstdFrame, compress, inflate } from '../../../src/format/batch/zstd.js';
import { ENDLESS_ZSTD_FRAME, orderFrames } from '../../helpers/clusters/order-batches.js';

const DATA = Buffer.from('data');
const hex = (text: string): Buffer => Buffer.from(text, 'hex');
const SKIPPABLE = hex('5f2a4d18020000000102');
const EMPTY = hex('28b52ffd2000010000');
/** A frame with the text "da" or "ta" that declares no size. */
const [FRONT, BACK] = [hex('28b52ffd00001100006461'), hex('28b52ffd00001100007461')];

test.each([
  ['a skippable frame at the end', [asZstdFrame(DATA), SKIPPABLE]],
  ['a skippable frame at the start', [SKIPPABLE, asZstdFrame(DATA)]],
  ['an empty skippable frame', [asZstdFrame(DATA), hex('502a4d1800000000')]],
  ['an empty frame', [asZstdFrame(DATA), EMPTY]],
  ['several frames', [FRONT, SKIPPABLE, BACK]],
])('accepts a payload with %s', (_, parts) => {
  expect(inflate(Buffer.concat(parts), 4)).toEqual(DATA);
});

test.each([
  ['a truncated skippable frame', [asZstdFrame(DATA), SKIPPABLE.subarray(0, -1)]],
  ['trailing bytes', [asZstdFrame(DATA), hex('00')]],
  ['a first frame that declares part of the size', [asZstdFrame(DATA.subarray(0, 2)), BACK]],
])('rejects a payload with %s', (_, parts) => {
  expect(inflate(Buffer.concat(parts), 4)).toBeNull();
});

test('rejects a Huffman table whose weights consume no bits', () => {
  expect(inflate(ENDLESS_ZSTD_FRAME, 97)).toBeNull();
});

test('keeps working after a batch of 70 MB', () => {
  const bytes = Buffer.alloc(70_000_000, 'order');
  expect(inflate(compress(bytes), bytes.length)?.equals(bytes)).toBe(true);
  expect(inflate(compress(DATA), DATA.length)).toEqual(DATA);
});

test.each([1, 255, 256, 65_791, 65_792, 9_000_000])('compresses %i bytes reversibly', (size) => {
  const bytes = Buffer.alloc(size, orderFrames(0, 50));
  expect(inflate(compress(bytes), size)?.equals(bytes)).toBe(true);
});

// A frame of more than 128 KiB goes to another decoder.
test.each([131_072, 131_073])('reads an intact frame of %i bytes, and no damaged one', (size) => {
  const bytes = Buffer.alloc(size, orderFrames(0, 50));
  const frame = compress(bytes);
  expect(inflate(frame, size)?.equals(bytes)).toBe(true);
  expect(inflate(frame, size + 1)).toBeNull();
  expect(inflate(Buffer.from(frame).fill(0xff, 12, 40), size)).toBeNull();
});

test('compresses to the same bytes on every host', () => {
  const digest = createHash('sha256')
    .update(compress(orderFrames(0, 1000)))
    .digest('hex');
  expect(digest).toMatchInlineSnapshot(
    `"6e86a4aea16128536486bb8c0029c8f804539bace22accab0e8d2d3e9fda707e"`,
  );
});

test('writes and reads frames without WebAssembly', async () => {
  const bytes = orderFrames(0, 2000);
  const compressed = compress(bytes);
  onTestFinished(() => void vi.unstubAllGlobals());
  vi.resetModules();
  const fresh = await import('../../../src/format/batch/zstd.js');
  vi.stubGlobal('WebAssembly', undefined);
  expect(fresh.compress(DATA)).toEqual(asZstdFrame(DATA));
  const payload = Buffer.concat([compressed, SKIPPABLE]);
  expect(fresh.inflate(payload, bytes.length)?.equals(bytes)).toBe(true);
  expect(fresh.inflate(payload, bytes.length - 1)).toBeNull();
});
