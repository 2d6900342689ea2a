import { crc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import { CODECS } from '../../../src/format/batch/batch-head.js';
import { healBatch } from '../../../src/format/healing/heal-batch.js';
import { spliceBatches } from '../../../src/format/healing/splice-batch.js';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { flipBit, orderBatch } from '../../helpers/clusters/order-batches.js';

const heal = (bytes: Buffer) => healBatch(memorySource(bytes), 0, 8n);
const splice = (...versions: Buffer[]): Buffer[] =>
  spliceBatches(
    versions.map((bytes) => ({ source: memorySource(bytes), position: 0 })),
    8n,
  ).map(({ frame }) => Buffer.from(frame));

test.each(CODECS)('corrects every bit of a %s batch, except in its offset', (codec) => {
  const batch = orderBatch(8, 10, { codec });
  for (let at = 0; at < batch.length; at++) {
    for (let bit = 0; bit < 8; bit++) {
      const healed = heal(Buffer.concat([flipBit(batch, at, bit), Buffer.alloc(300)]));
      const result = healed && [
        healed.frame.equals(batch),
        healed.flip?.position,
        healed.flip?.bit,
      ];
      expect(result).toEqual(at >= 2 && at < 10 ? null : [true, at, bit]);
    }
  }
});

test.each(CODECS)('rejects a %s batch whose corruption imitates one flipped bit', (codec) => {
  const forged = flipBit(orderBatch(8, 40, { codec }), 100);
  forged.writeUInt32BE(crc32(forged.subarray(18)), 10);
  expect(heal(flipBit(forged, 120))).toBeNull();
  expect(splice(flipBit(forged, 120), flipBit(forged, 140))).toEqual([]);
});

test('corrects a large uncompressed batch only where the second checksum confirms it', () => {
  const batch = orderBatch(8, 2000, { codec: 'none' });
  expect(heal(flipBit(batch, 5000))).toBeNull();
  expect(heal(flipBit(batch, 25))?.frame.equals(batch)).toBe(true);
});

test('splices versions that are corrupt in any header field', () => {
  const batch = orderBatch(8, 40);
  for (let at = 0; at < 62; at++)
    expect(splice(flipBit(batch, at), flipBit(batch, 150)), `byte ${at}`).toEqual([batch]);
  expect(splice(Buffer.from(batch).fill(0, 0, 100), flipBit(batch, 150))).toEqual([batch]);
});

test('never splices a misdirected batch onto the expected offset', () => {
  const options = { codec: 'none' } as const;
  const own = orderBatch(8, 9, options);
  const foreign = orderBatch(9, 10, options);
  expect(foreign.length).toBe(own.length);
  expect(splice(Buffer.from(own).fill(0xff, 70), foreign)).toEqual([]);
});
