import { expect, test } from 'vitest';
import { packBatches } from '../../../src/format/batch/pack.js';
import { walkBatches } from '../../../src/format/batch/walk-batches.js';
import { crc32 } from '../../../src/format/frame/crc32.js';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { createKernel } from '../../../src/format/kernel/create-kernel.js';
import type { FrameKernel } from '../../../src/format/kernel/frame-kernel.js';
import { createPlainKernel } from '../../../src/format/kernel/plain-kernel.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { FileContent } from '../../../src/format/sidecar/file-content.js';
import { SidecarBuilder } from '../../../src/format/sidecar/sidecar.js';
import { randomBytes, randomFrom } from '../../helpers/records/random.js';

function batchesOf(random: (below: number) => number, leastValueBytes: number): Buffer[] {
  const text = () => randomBytes(random, random(4));
  const frames = Array.from({ length: 12 }, (_, n) =>
    encodeFrame({
      offset: BigInt(n),
      timestamp: BigInt(random(4)) << BigInt(random(63)),
      key: random(2) ? text() : null,
      value: randomBytes(random, leastValueBytes + random(12)),
      headers: Array.from({ length: random(3) }, () => ({ key: text(), value: text() })),
    }),
  );
  return [...packBatches(frames, { codec: 'none', batchRecords: 1 + random(4) })];
}

function walk(file: Buffer, kernel: FrameKernel, recordLimit: number) {
  const sidecar = new SidecarBuilder(200);
  const content = new FileContent();
  const unreadable: number[] = [];
  let shown = 0;
  const steps = walkBatches(memorySource(file), kernel, {
    baseOffset: 0n,
    parse: true,
    recordLimit,
    sidecar,
    content,
    onUnreadable: ({ position }) => unreadable.push(position),
    onValidBytes: (bytes) => (shown = crc32(bytes, shown)),
  });
  return { ...runToEnd(steps), index: crc32(sidecar.bytes()), content, unreadable, shown };
}

test('the WebAssembly kernel accepts uncompressed batches', () => {
  const kernel = createKernel(4096);
  for (let seed = 1; seed <= 50; seed++) {
    const file = Buffer.concat(batchesOf(randomFrom(seed), 8));
    kernel.window.set(file);
    expect(kernel.findPlainBatches?.(0, file.length).end).toBe(file.length);
  }
});

test('both kernels agree on corrupt batches, including those with valid checksums', () => {
  const reference = createPlainKernel(4096);
  const kernels = [createKernel(300), createKernel(4096)];
  let unreadableBatches = 0;
  for (let seed = 1; seed <= 3000; seed++) {
    const random = randomFrom(seed);
    const batches = batchesOf(random, 7);
    const batch = batches[random(batches.length)] as Buffer;
    const at = random(batch.length);
    batch[at] = batch.readUInt8(at) ^ (1 << (random(2) * random(8)));
    if (random(4) > 0) batch.writeUInt32BE(crc32(batch.subarray(62)), 54);
    if (random(4) > 0) batch.writeUInt32BE(crc32(batch.subarray(18)), 10);
    const file = Buffer.concat(batches);
    const limit = random(4) > 0 ? Infinity : random(12);
    const expected = walk(file, reference, limit);
    unreadableBatches += expected.unreadable.length;
    for (const kernel of kernels)
      expect(walk(file, kernel, limit), `seed ${seed}`).toEqual(expected);
  }
  expect(unreadableBatches).toBeGreaterThan(500);
});
