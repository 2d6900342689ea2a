// Compares batched with unbatched files, and `dump` of compressed batches with raw decompression.
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { packBatches } from '../dist/format/batch/pack.js';
import { inflate } from '../dist/format/batch/zstd.js';
import { encodeFrame } from '../dist/format/frame/frame.js';
import { MIB, noise, processorMs, withDirectory, writeSegment } from './files.mjs';
import { newLog, timeOver, usageOf } from './processes.mjs';
import { scan } from './scan.mjs';

const FRONT_BYTES = 62;

const batchesOf = (frames) => [...packBatches(frames, { codec: 'none', batchRecords: 100 })];

function scanOverRecords(directory, valueBytes) {
  const [records, batches] = [0, 1].map((segment) => newLog(directory, segment));
  writeSegment(records, 64 * MIB, valueBytes);
  writeFileSync(batches, Buffer.concat(batchesOf([readFileSync(records)])));
  return timeOver(
    () => scan(records),
    () => scan(batches),
    processorMs,
  );
}

/** 32 MiB of records with text that compresses to about a third. */
function textFrames(valueBytes) {
  const numbers = [...new Uint32Array(noise(MIB / 4).buffer)];
  const text = Buffer.from(numbers.map((n) => `order=${n % 99991} user=${n >>> 20} `).join(''));
  return Array.from({ length: Math.ceil((32 * MIB) / (valueBytes + 39)) }, (_, n) => {
    const value = text.subarray((n * valueBytes) % MIB).subarray(0, valueBytes);
    return encodeFrame({ offset: BigInt(n), timestamp: 1n, key: null, value, headers: [] });
  });
}

/** Uses the external `zstd` program, because malachi can only decompress. */
function compressed(directory, batches) {
  const names = batches.map((batch, n) => {
    writeFileSync(join(directory, `${n}`), batch.subarray(FRONT_BYTES));
    return `${n}`;
  });
  const { status } = spawnSync('zstd', ['-q', '--no-check', ...names], { cwd: directory });
  if (status !== 0) throw new Error('cannot compress batches: check that zstd is installed');
  return batches.map((batch, n) => {
    const payload = readFileSync(join(directory, `${n}.zst`));
    const frame = Buffer.concat([batch.subarray(0, FRONT_BYTES), payload]);
    frame.writeUInt32BE(frame.length - 18, 14);
    frame.writeUInt8(1, 21);
    frame.writeUInt32BE(payload.length, 58);
    frame.writeUInt32BE(crc32(frame.subarray(18)), 10);
    return frame;
  });
}

function dumpOverParts(directory, valueBytes) {
  const [records, batches] = [0, 1].map((segment) => newLog(directory, segment));
  const frames = textFrames(valueBytes);
  const packed = compressed(directory, batchesOf(frames));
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

export function* batching() {
  for (const valueBytes of [64, 1024]) {
    yield {
      name: `scan of batches of 100, values of ${valueBytes} bytes: rate over that of the same records`,
      atLeast: 1,
      measure: () => withDirectory((directory) => scanOverRecords(directory, valueBytes)),
    };
    yield {
      name: `dump of zstd batches, values of ${valueBytes} bytes: rate over inflating and a dump of the same records`,
      atLeast: 0.8,
      measure: () => withDirectory((directory) => dumpOverParts(directory, valueBytes)),
    };
  }
}
