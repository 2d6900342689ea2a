import { crc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import { CODECS } from '../../../src/format/batch/batch-head.js';
import { findBatches } from '../../../src/format/batch/find-batches.js';
import { packBatches } from '../../../src/format/batch/pack.js';
import { RecordView } from '../../../src/format/batch/record-view.js';
import { asZstdFrame, inflate } from '../../../src/format/batch/zstd.js';
import { memorySource, readBytes, type ByteSource } from '../../../src/format/scan/byte-source.js';
import { sumFrames } from '../../../src/format/scan/find-frames.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { frames } from '../../helpers/clusters/copies.js';

/** A zstd frame with the given window descriptor. Each RLE block expands to 128 KiB. */
function bomb(window: number, blocks: number): Buffer {
  const block = (isLast: boolean) => [2 | Number(isLast), 0, 0x10, 7];
  return Buffer.from([
    0x28,
    0xb5,
    0x2f,
    0xfd,
    0,
    window,
    ...Array.from({ length: blocks }, (_, n) => block(n === blocks - 1)).flat(),
  ]);
}

test('bounds allocation by both the actual and the declared payload size', () => {
  const before = process.memoryUsage().arrayBuffers;
  const gibibyte = 20 << 3;
  expect(inflate(bomb(gibibyte, 1), 131_072)).toEqual(Buffer.alloc(131_072, 7));
  expect(inflate(bomb(gibibyte, 1), 256 * 2 ** 20)).toBeNull();
  expect(inflate(bomb(gibibyte, 50_000), 1000)).toBeNull();
  const claiming = asZstdFrame(Buffer.from('little'));
  claiming.writeUInt32LE(200 * 2 ** 20, 5);
  expect(inflate(claiming, 200 * 2 ** 20)).toBeNull();
  expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(8 * 2 ** 20);
});

test.each(CODECS)(
  'exposes no records from a corrupt %s batch with a valid outer checksum',
  (codec) => {
    const records = frames(0, 3);
    const intact = Buffer.concat([...packBatches([records], { codec, batchRecords: 3 })]);
    const shown = (file: Buffer): Buffer => {
      const view = new RecordView(memorySource(file), 0n);
      return Buffer.from(readBytes(view, 0, view.size));
    };
    expect(shown(intact)).toEqual(records);
    const entries = (file: Buffer) => inflate(file.subarray(62), intact.readUInt32BE(42));
    for (let at = 18; at < intact.length; at++) {
      const file = Buffer.from(intact);
      file.writeUInt8(file.readUInt8(at) ^ 0x0f, at);
      file.writeUInt32BE(crc32(file.subarray(18)), 10);
      // Some bits of a compressed block do not affect its contents.
      if (at >= 62 && entries(file)?.equals(entries(intact) ?? Buffer.alloc(0)))
        expect(shown(file)).toEqual(records);
      else expect(shown(file).includes('MQ'), `byte ${at}`).toBe(false);
      expect(shown(file).length).toBeLessThan(4 * intact.length);
    }
  },
);

test('reads a file of overlapping batch headers in a bounded number of passes', () => {
  const intact = Buffer.concat([...packBatches([frames(0, 1)])]);
  const file = Buffer.concat([Buffer.alloc(62 * 16_000, intact.subarray(0, 62)), intact]);
  for (let at = 0; at < 62 * 16_000; at += 62) {
    file.writeUInt32BE(file.length - at - 18, at + 14);
    file.writeUInt32BE(file.length - at - 62, at + 58);
  }
  let bytes = 0;
  const source: ByteSource = {
    size: file.length,
    readInto: (target, position) => void (bytes += file.copy(target, 0, position)),
  };
  expect(runToEnd(sumFrames(findBatches(source, 0), 0n)).frames).toBe(1);
  expect(bytes).toBeLessThan(8 * file.length);
});
