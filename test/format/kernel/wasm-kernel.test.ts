import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { memorySource } from '../../../src/format/scan/byte-source.js';
import { crc32 } from '../../../src/format/frame/crc32.js';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import type { FrameKernel } from '../../../src/format/kernel/frame-kernel.js';
import { createKernel } from '../../../src/format/kernel/create-kernel.js';
import { createPlainKernel } from '../../../src/format/kernel/plain-kernel.js';
import { SidecarBuilder } from '../../../src/format/sidecar/sidecar.js';
import { runToEnd, walkSteps, type WalkOptions } from '../../../src/format/scan/walk.js';
import { createWasmKernel } from '../../../src/format/kernel/wasm-kernel.js';
import { goldenCases } from '../../helpers/clusters/golden.js';
import { damage, randomBytes, randomFrom, randomSegment } from '../../helpers/records/random.js';
import { referenceCrc32 } from '../../helpers/records/reference-crc32.js';

// A 150-byte window fits one or two frames, so the next frame straddles its end.
const READ_SIZES = [1, 7, 150, 4096, 4 * 1024 * 1024];
const MAX_U64 = 2n ** 64n - 1n;

function wasmKernel(windowBytes: number): FrameKernel {
  const kernel = createWasmKernel(windowBytes);
  if (!kernel) throw new Error('WebAssembly does not start here');
  return kernel;
}

function walk(file: Uint8Array, kernel: FrameKernel, options: WalkOptions, interval: number) {
  const sidecar = new SidecarBuilder(interval);
  const result = runToEnd(walkSteps(memorySource(file), kernel, { ...options, sidecar }));
  return { ...result, sidecar: Buffer.from(sidecar.bytes()).toString('hex') };
}

test('computes the standard CRC-32 check value', () => {
  const digits = Buffer.from('123456789');
  const kernel = wasmKernel(64);
  kernel.window.set(digits);
  expect([crc32(digits), referenceCrc32(digits), kernel.checksum(0, 9)]).toEqual(
    Array(3).fill(0xcbf43926),
  );
});

test('matches the reference CRC for 0 to 5000 bytes at every alignment', () => {
  const kernel = wasmKernel(8192);
  const bytes = randomBytes(randomFrom(5), 5000);
  const expected = Array.from({ length: 5001 }, (_, n) => referenceCrc32(bytes.subarray(0, n)));
  expect(expected.map((_, n) => crc32(bytes.subarray(0, n)))).toEqual(expected);
  for (let alignment = 0; alignment < 16; alignment++) {
    kernel.window.fill(255);
    kernel.window.set(bytes, alignment);
    expect(expected.map((_, n) => kernel.checksum(alignment, n))).toEqual(expected);
  }
});

test('matches the reference CRC for inputs long enough to be folded', () => {
  const kernel = wasmKernel(300_000);
  const random = randomFrom(300);
  kernel.window.set(randomBytes(random, 300_000));
  const edges = [9600, 14_400, 19_200].flatMap((bytes) =>
    [-16, -1, 0, 1, 3, 16].map((n) => bytes + n),
  );
  for (const length of [...edges, ...Array.from({ length: 100 }, () => random(290_000))]) {
    const at = random(64);
    expect(kernel.checksum(at, length)).toBe(
      referenceCrc32(kernel.window.subarray(at, at + length)),
    );
  }
});

test('group verification preserves the window and detects identical errors in two frames', () => {
  const value = Buffer.alloc(61, 7);
  const frames = Array.from({ length: 5000 }, (_, n) =>
    encodeFrame({ offset: BigInt(n), timestamp: 1n, key: null, value, headers: [] }),
  );
  const kernel = wasmKernel(500_000);
  for (const records of [[0, 1], [5, 53], [2047, 2048], [2048, 4095], [4999], []]) {
    const file = Buffer.concat(frames);
    for (const record of records) file[record * 100 + 50] = 6;
    const { state } = walk(file, kernel, { baseOffset: 0n, parse: true }, 4096);
    expect(state.records).toBe(records[0] ?? 5000);
    expect(file.equals(kernel.window)).toBe(true);
  }
});

test('accepts frames with values of up to 5000 bytes', () => {
  const frames: Uint8Array[] = [];
  for (let length = 0; length < 5000; length += length < 60 ? 1 : 13) {
    const value = randomBytes(randomFrom(length), length);
    const offset = BigInt(frames.length);
    frames.push(encodeFrame({ offset, timestamp: 0n, key: null, value, headers: [] }));
  }
  const file = Buffer.concat(frames);
  const { state, halt } = walk(file, createKernel(), { baseOffset: 0n, parse: true }, 4096);
  expect([halt, state.records, state.outOfSequence]).toEqual(['eof', frames.length, 0]);
});

test('group verification locates the frame with a flipped bit', () => {
  const random = randomFrom(16);
  const kernel = wasmKernel(64 * 1024);
  for (const [least, most] of [
    [0, 0],
    [60, 70],
    [3, 200],
    [1000, 1003],
    [1900, 2100],
  ] as const) {
    const frames = Array.from({ length: 20 }, (_, n) => {
      const value = randomBytes(random, least + random(most - least + 1));
      return encodeFrame({ offset: BigInt(n), timestamp: 1n, key: null, value, headers: [] });
    });
    const file = Buffer.concat(frames);
    const good = { baseOffset: 0n, parse: true };
    expect(walk(file, kernel, good, 4096).state.records).toBe(20);
    let start = 0;
    for (const [n, { length }] of frames.entries()) {
      for (const at of [start + 6, start + 10, start + length - 1]) {
        const damaged = Buffer.from(file);
        damaged[at] = (damaged[at] ?? 0) ^ (1 << random(8));
        expect(walk(damaged, kernel, good, 4096)).toMatchObject({
          halt: 'bad_crc',
          validBytes: start,
          state: { records: n },
        });
      }
      start += length;
    }
  }
});

test('both kernels agree on 10,000 corrupt files at every read size', () => {
  const reference = createPlainKernel(8192);
  const kernels = READ_SIZES.map(wasmKernel);
  const halts = new Map<string, number>();
  for (let seed = 1; seed <= 10_000; seed++) {
    const random = randomFrom(seed);
    const baseOffset = [0n, 7n, 2n ** 32n - 2n, MAX_U64 - 2n, MAX_U64][random(5)] ?? 0n;
    const file = damage(random, damage(random, randomSegment(random, baseOffset)));
    const options = {
      baseOffset,
      parse: random(4) > 0,
      recordLimit: random(4) ? Infinity : random(5),
    };
    const interval = [0, 1, 100, 4096, 2 ** 40][random(5)] ?? 0;
    const expected = walk(file, reference, options, interval);
    halts.set(expected.halt, (halts.get(expected.halt) ?? 0) + 1);
    for (const [n, kernel] of kernels.entries()) {
      const found = walk(file, kernel, options, interval);
      if (JSON.stringify(plain(found)) !== JSON.stringify(plain(expected))) {
        expect({ seed, readSize: READ_SIZES[n], ...found }).toEqual({ ...expected });
      }
    }
  }
  // The generated files must cover every halt reason.
  expect([...halts.keys()].sort()).toEqual(
    ['bad_crc', 'bad_magic', 'bad_payload', 'blank', 'eof', 'limit'].sort(),
  );
  for (const count of halts.values()) expect(count).toBeGreaterThan(100);
});

function plain({ halt, validBytes, state, sidecar }: ReturnType<typeof walk>): unknown[] {
  return [
    halt,
    validBytes,
    state.records,
    String([state.firstOffset, state.lastOffset, state.nextOffset]),
    state.outOfSequence,
    state.firstOutOfSequencePosition,
    sidecar,
  ];
}

test('both kernels agree on every golden file at every read size', () => {
  const kernels = READ_SIZES.flatMap((bytes) => [wasmKernel(bytes), createPlainKernel(bytes)]);
  for (const { name, logPath, baseOffset } of goldenCases) {
    const file = readFileSync(logPath);
    for (const parse of [true, false]) {
      const answers = kernels
        .filter(({ window }) => window.length > 7 || file.length < 100_000)
        .map((kernel) => plain(walk(file, kernel, { baseOffset, parse }, 4096)));
      for (const answer of answers) expect([name, answer]).toEqual([name, answers.at(-1)]);
    }
  }
});

test("collects more index entries than fit in the module's buffer", () => {
  const frames = Array.from({ length: 5000 }, (_, n) =>
    encodeFrame({
      offset: BigInt(n),
      timestamp: 0n,
      key: null,
      value: new Uint8Array(0),
      headers: [],
    }),
  );
  const file = Buffer.concat(frames);
  const options = { baseOffset: 0n, parse: true };
  const found = walk(file, createKernel(), options, 0);
  expect(found.sidecar.length / 32).toBe(5000);
  expect(plain(found)).toEqual(plain(walk(file, createPlainKernel(), options, 0)));
});

test('both kernels find the same header candidates and stop at the same byte', () => {
  const plainKernel = createPlainKernel(512);
  const kernel = wasmKernel(512);
  const candidate = Buffer.from('4d5100000028'.padEnd(62, '0'), 'hex');
  const patterns = [Buffer.from('MQ'), candidate, Buffer.from('M'), Buffer.alloc(20)];
  let found = 0;
  for (let seed = 1; seed <= 2000; seed++) {
    const random = randomFrom(seed);
    const bytes = randomBytes(random, 512);
    for (let at = random(9); at + 6 < 512; at += random(60)) {
      const pattern = patterns[random(4)] ?? candidate;
      bytes.set(pattern.subarray(0, 512 - at), at);
    }
    kernel.window.set(bytes);
    plainKernel.window.set(bytes);
    const end = random(513);
    const room = end + random(100);
    for (let at = 0; at < end; at++) {
      const expected = plainKernel.findCandidate(at, end, room);
      if (kernel.findCandidate(at, end, room) !== expected) {
        expect([seed, at, kernel.findCandidate(at, end, room)]).toEqual([seed, at, expected]);
      }
      if (expected + 10 <= end) found++;
      at = expected;
    }
  }
  expect(found).toBeGreaterThan(1000);
});
