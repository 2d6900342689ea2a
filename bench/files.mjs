// Generates benchmark files and times the baseline: one zlib.crc32 pass in 4 MiB reads.
import { closeSync, mkdtempSync, openSync, readSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { encodeFrame } from '../dist/format/frame/frame.js';
import { sized } from './size.mjs';

export const MIB = 1024 * 1024;

/** Runs `use` with a temporary directory, then removes the directory. */
export function withDirectory(use) {
  const directory = mkdtempSync(join(tmpdir(), 'malachi-bench-'));
  try {
    return use(directory);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/** Returns deterministic pseudorandom bytes. */
export function noise(length, seed = 1) {
  const bytes = Buffer.alloc(length);
  let state = seed;
  for (let at = 0; at + 4 <= length; at += 4) {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    bytes.writeInt32LE(state, at);
  }
  return bytes;
}

/** Writes a file of about `size` bytes from the chunks returned by `next`. */
export function writeFile(path, size, next) {
  const file = openSync(path, 'w');
  let written = 0;
  while (written < sized(size, Math.min(size, MIB))) written += writeSync(file, next(written));
  closeSync(file);
}

const values = noise(8 * MIB);

/** Generates consecutive records with pseudorandom values of `valueBytes` (at most 4 MiB). */
export function recordsFrom(first, count, valueBytes) {
  return Array.from({ length: count }, (_, at) => {
    const offset = first + BigInt(at);
    const from = (Number(offset) * (valueBytes + 1)) % (4 * MIB);
    const value = values.subarray(from, from + valueBytes);
    return { offset, timestamp: 1_700_000_000_000n, key: null, value, headers: [] };
  });
}

/** Encodes the records from `recordsFrom` as frames. */
export function recordFrames(first, count, valueBytes) {
  return Buffer.concat(recordsFrom(first, count, valueBytes).map((record) => encodeFrame(record)));
}

/** Writes records with values of `valueBytes`, offsets from 0, until the file has `size` bytes. */
export function writeSegment(path, size, valueBytes) {
  const count = Math.ceil(MIB / (valueBytes + 39));
  let pieces = 0;
  writeFile(path, size, () => recordFrames(BigInt(count * pieces++), count, valueBytes));
}

/** Number of timed runs for each side of a comparison. */
export const RUNS = sized(7, 1);

const window = Buffer.alloc(4 * MIB);

/** Runs the baseline checksum pass over a file. */
export function limitPass(path) {
  const file = openSync(path, 'r');
  let checksum = 0;
  for (;;) {
    const read = readSync(file, window);
    if (read === 0) break;
    checksum = crc32(window.subarray(0, read), checksum);
  }
  closeSync(file);
  return checksum;
}

function elapsedMs(work) {
  const start = performance.now();
  work();
  return performance.now() - start;
}

/** Measures this process's CPU time, which excludes other load on the machine. */
export function processorMs(work) {
  const start = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(start);
  return (user + system) / 1000;
}

export function median(values) {
  return values.sort((a, b) => a - b)[values.length >> 1];
}

/** Returns the median times of alternating runs, after one warm-up run of each function. */
export function compare(first, second, timeOf = elapsedMs) {
  const times = { first: [], second: [] };
  for (let run = sized(-1, 0); run < RUNS; run++) {
    const firstMs = timeOf(first);
    const secondMs = timeOf(second);
    if (run < 0) continue;
    times.first.push(firstMs);
    times.second.push(secondMs);
  }
  return { firstMs: median(times.first), secondMs: median(times.second) };
}

/** The speed of some work relative to a baseline, with both speeds in GB/s as a remark. */
export function rateOver(bytes, ms, baselineMs) {
  const rate = (time) => (bytes / time / 1e6).toFixed(2);
  return { value: baselineMs / ms, remark: ` (${rate(ms)} and ${rate(baselineMs)} GB/s)` };
}
