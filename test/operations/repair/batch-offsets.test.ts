import { describe, expect, test } from 'vitest';
import { SEGMENT } from '../../helpers/clusters/repair-files.js';
import { orderBatch } from '../../helpers/clusters/order-batches.js';
import {
  RECONSTRUCT,
  X,
  Y,
  Z,
  batchCluster,
  joined,
} from '../../helpers/operations/batch-cluster.js';

describe('a flipped bit in the base offset of the last batch', () => {
  const withOffset = (batch: Buffer, offset: number): Buffer => {
    const copy = Buffer.from(batch);
    copy.writeBigUInt64BE(BigInt(offset), 2);
    return copy;
  };
  const headless = Buffer.from(Y).fill(0xee, 0, 100);

  test.each([
    ['the seal', 1000, [501]],
    ['the seal, if a bit was cleared', 1000, [496]],
    ['replicas with other flipped bits', null, [501, 502, 496]],
  ])('is corrected with the evidence of %s', async (_, length, offsets) => {
    const copies = offsets.map((offset) => joined(X, withOffset(Y, offset)));
    const { repair, log } = batchCluster(length, ...copies);
    expect(await repair('--heal-bits')).toMatchObject({ summary: { healed: copies.length } });
    expect(log().equals(joined(X, Y))).toBe(true);
  });

  test('is not corrected without evidence', async () => {
    const copy = joined(X, withOffset(Y, 501));
    const { repair, log } = batchCluster(null, copy, copy);
    await repair(...RECONSTRUCT);
    expect(log().equals(X)).toBe(true);
  });

  test('is not assumed in a misdirected write of an earlier batch', async () => {
    const first = orderBatch(0, 512);
    const { repair } = batchCluster(1024, joined(first, first));
    expect(await repair(...RECONSTRUCT)).toMatchObject({
      segments: [{ missing: [{ first: 512, last: 1023 }], healed: [] }],
    });
  });

  test.each([1004, 992])('lists records at %i after a destroyed header as unproven', async (at) => {
    const copy = joined(X, headless, withOffset(Z, at));
    // From 1004, the batch ends beyond the seal of its only replica.
    const options = ['--fill-lost', '--trust-metadata', SEGMENT];
    expect(await batchCluster(1500, copy).repair(...options)).toMatchObject({
      unproven: [{ offsets: [{ first: at }], kept: true }],
    });
    expect(
      await batchCluster(1500, copy).repair(...options, '--discard-unproven', SEGMENT),
    ).toMatchObject({
      segments: [{ filled: [{ first: 500, last: 1499 }], unverified: [{ first: at }] }],
    });
  });

  test('causes no conflict with an intact replica', async () => {
    const intact = joined(X, Y, Z);
    const { repair, log } = batchCluster(null, joined(X, headless, withOffset(Z, 1004)), intact);
    await repair();
    expect(log().equals(intact)).toBe(true);
  });
});
