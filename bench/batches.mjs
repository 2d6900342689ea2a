// Compares batched with unbatched files, and `dump` of compressed batches with raw decompression.
// Also compares the two zstd decoders.
//
// `npm run bench -- ratios batches` scans batches of 100 records that compress to a third. GB/s counts
// uncompressed bytes. On the EPYC machine, uncompressed batches of 1 KiB values are scanned at 5.5 GB/s
// (median of 7 runs). The rate for zstd batches, in docs/performance.md, is bounded by decompression.
//
// `npm run bench -- ratios zstd decoders`, medians of 7 runs on that machine with Node 26:
//
//   Uncompressed frame  Node's, GB/s  Bundled, GB/s
//   1 KiB               0.11          0.12
//   16 KiB              0.40          0.36
//   128 KiB             0.63          0.48
//   1 MiB               0.58          0.47
import { writeFileSync } from 'node:fs';
import * as zlib from 'node:zlib';
import { libzstdDecompress } from '../dist/format/batch/libzstd.js';
import { packBatches } from '../dist/format/batch/pack.js';
import { compress, inflate } from '../dist/format/batch/zstd.js';
import { encodeFrame } from '../dist/format/frame/frame.js';
import { MIB, compare, noise, processorMs, rateOver, withDirectory } from './files.mjs';
import { newLog, timeOver, usageOf } from './processes.mjs';
import { scan } from './scan.mjs';
import { sized } from './size.mjs';

const FRONT_BYTES = 62;

const batchesOf = (frames, codec) => [...packBatches(frames, { codec, batchRecords: 100 })];

function scanOverRecords(directory, valueBytes, codec) {
  const [records, batches] = [0, 1].map((segment) => newLog(directory, segment));
  const frames = Buffer.concat(textFrames(valueBytes));
  writeFileSync(records, frames);
  writeFileSync(batches, Buffer.concat(batchesOf([frames], codec)));
  const { firstMs, secondMs } = compare(
    () => scan(batches),
    () => scan(records),
    processorMs,
  );
  return rateOver(frames.length, firstMs, secondMs);
}

/** 32 MiB of records with text that compresses to about a third. */
function textFrames(valueBytes) {
  const numbers = [...new Uint32Array(noise(MIB / 4).buffer)];
  const text = Buffer.from(numbers.map((n) => `order=${n % 99991} user=${n >>> 20} `).join(''));
  return Array.from({ length: Math.ceil(sized(32 * MIB, MIB / 8) / (valueBytes + 39)) }, (_, n) => {
    const value = text.subarray((n * valueBytes) % MIB).subarray(0, valueBytes);
    return encodeFrame({ offset: BigInt(n), timestamp: 1n, key: null, value, headers: [] });
  });
}

function dumpOverParts(directory, valueBytes) {
  const [records, batches] = [0, 1].map((segment) => newLog(directory, segment));
  const frames = textFrames(valueBytes);
  const packed = batchesOf(frames, 'zstd');
  writeFileSync(records, Buffer.concat(frames));
  writeFileSync(batches, Buffer.concat(packed));
  const dumpMs = (path) => usageOf('dump', path, '--format', 'ndjson').cpuSeconds * 1000;
  const inflateAll = () => {
    for (const frame of packed) inflate(frame.subarray(FRONT_BYTES), frame.readUInt32BE(42));
  };
  return timeOver(
    () => processorMs(inflateAll) + dumpMs(records),
    () => dumpMs(batches),
    (measure) => measure(),
  );
}

function nativeOverBundled(frameBytes) {
  const text = Buffer.concat(textFrames(1024));
  const frames = [];
  for (let at = 0; at < text.length; at += frameBytes)
    frames.push(compress(text.subarray(at, at + frameBytes)));
  const { firstMs, secondMs } = compare(
    () => frames.forEach((frame) => zlib.zstdDecompressSync(frame)),
    () => frames.forEach((frame) => libzstdDecompress(frame, frameBytes)),
    processorMs,
  );
  return rateOver(text.length, firstMs, secondMs);
}

export function* batching() {
  for (const kib of [1, 16, 128, 1024]) {
    yield {
      name: `zstd decoders, frames of ${kib} KiB: rate of Node's over that of the bundled one`,
      measure: () => nativeOverBundled(kib * 1024),
    };
  }
  for (const valueBytes of [64, 1024]) {
    for (const codec of ['none', 'zstd']) {
      yield {
        name: `scan of batches of 100, codec ${codec}, values of ${valueBytes} bytes: rate over that of the same records`,
        ...(codec === 'none' && { atLeast: 1 }),
        measure: () => withDirectory((directory) => scanOverRecords(directory, valueBytes, codec)),
      };
    }
    yield {
      name: `dump of zstd batches, values of ${valueBytes} bytes: rate over inflating and a dump of the same records`,
      atLeast: 0.8,
      measure: () => withDirectory((directory) => dumpOverParts(directory, valueBytes)),
    };
  }
}
