/* Misdirected writes in batch files: a block of another segment, with a partial batch at each end. */
import { describe, expect, test } from 'vitest';
import { flipBit, orderBatch } from '../../helpers/clusters/order-batches.js';
import { SEGMENT } from '../../helpers/clusters/repair-files.js';
import { overwrite } from '../../helpers/ledger/frames.js';
import { batchCluster, joined, wiped } from '../../helpers/operations/batch-cluster.js';

const PLAIN = { codec: 'none' } as const;
const own = (first: number, end: number): Buffer => orderBatch(first, end, PLAIN);

/** Returns a block whose only intact batch starts at `first`. */
function foreignBlock(first: number, records = 2, codec: 'none' | 'zstd' = 'none'): Buffer {
  const batch = (from: number): Buffer =>
    orderBatch(from, from + records, { codec, status: 'foreign' });
  return joined(batch(first).subarray(40), batch(first), batch(first + records).subarray(0, 90));
}

describe('a foreign block at the end of an active segment', () => {
  const [head, tail] = [own(0, 10), own(10, 14)];

  test.each([
    [
      'overwrites the last batch',
      overwrite(joined(head, tail), head.length + 100, foreignBlock(16)),
    ],
    ['destroys the last header', overwrite(joined(head, tail), head.length + 5, foreignBlock(13))],
    ['follows a corrupt batch', joined(head, wiped(tail), Buffer.alloc(300), foreignBlock(20))],
    ['skips too many offsets', joined(head, wiped(tail), foreignBlock(40, 8))],
    ['follows unwritten space', joined(head, Buffer.alloc(800), foreignBlock(20))],
    ['decompresses to over 64 KiB', joined(head, wiped(tail), foreignBlock(100, 1000, 'zstd'))],
  ])('extends the segment only on request, and is listed, if it %s', async (_, copy) => {
    const { repair, log } = batchCluster(null, copy);
    await repair();
    expect(log().equals(copy)).toBe(true);
    expect(await batchCluster(null, copy).repair('--fill-lost')).toMatchObject({
      unproven: [{ kept: true }],
    });
    expect(await repair('--fill-lost', '--discard-unproven', SEGMENT)).toMatchObject({
      segments: [{ unverified: [{}] }],
      unproven: [{ kept: false }],
    });
    expect(log().equals(head)).toBe(true);
  });
});

describe('the batches after a foreign block', () => {
  test.each([
    ['a lone batch, after higher offsets', 20_000, 100, [own(24, 26)]],
    ['a lone batch, after slightly higher offsets', 30, 100, [own(24, 26)]],
    ['a batch inside the declared size of the partial batch', 30, 30, [own(24, 26), own(26, 28)]],
  ])('are recovered: %s', async (_, first, into, rest) => {
    const block = foreignBlock(first);
    // The block starts inside the batch at offset 14 and ends shortly before the next batch.
    const corrupt = joined(own(14, 24).subarray(0, into), block, Buffer.alloc(20, 0xee));
    const { repair } = batchCluster(null, joined(own(0, 14), corrupt, ...rest));
    expect(await repair('--fill-lost')).toMatchObject({
      segments: [
        { filled: [{ first: 14, last: 23 }], copies: [{ records: 24 + 2 * rest.length }] },
      ],
    });
  });
});

test('keeps the batches between a zeroed sector and a torn write', async () => {
  const batches = Array.from({ length: 40 }, (_, n) => orderBatch(10 * n, 10 * n + 10));
  const copy = overwrite(joined(...batches), 4096, Buffer.alloc(512)).subarray(0, -50);
  expect(await batchCluster(null, copy).repair('--fill-lost')).toMatchObject({
    segments: [{ filled: [{}], copies: [{ records: 390 }] }],
  });
});

test.each([0, 15, 59])(
  'keeps the batch between two corrupt batches if byte %i of the first header has a flipped bit',
  async (at) => {
    const copy = joined(own(0, 4), flipBit(own(4, 8), at), own(8, 12), wiped(own(12, 16)));
    expect(await batchCluster(null, copy).repair('--fill-lost')).toMatchObject({
      segments: [{ filled: [{ first: 4, last: 7 }], copies: [{ records: 12 }] }],
    });
  },
);
