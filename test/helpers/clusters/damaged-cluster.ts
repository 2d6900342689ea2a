import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { fileStem } from '../../../src/format/layout/names.js';
import { randomBytes, type Random } from '../records/random.js';

/*
 * Random clusters. Every node starts with the same records and its own file boundaries, then each
 * copy is corrupted independently. The original records are returned for comparison.
 */

export interface DamagedCluster {
  readonly segment: string;
  readonly start: bigint;
  /** The original frames, beginning at offset `start`. */
  readonly truth: readonly Buffer[];
  /** Log directories by node. A node may have no copy. */
  readonly roots: ReadonlyMap<string, string>;
  readonly donors: readonly string[];
}

export const SEGMENT = 'orders-r0-s4';
export const STARTS = [0n, 120n, 2n ** 53n - 3n, 2n ** 53n + 5n, 2n ** 63n - 7n];

/** @param segment the segment name. Vary it to add segments to the same log directories. */
export function makeDamagedCluster(
  random: Random,
  directory: string,
  segment = SEGMENT,
): DamagedCluster {
  const start = STARTS[random(STARTS.length)] ?? 0n;
  const truth = makeRecords(random, start, 1 + random(30));
  const roots = new Map<string, string>();
  for (let n = 1; n <= 2 + random(2); n++) {
    const root = join(directory, `n${n}`);
    roots.set(`malachi@n${n}`, root);
    mkdirSync(root, { recursive: true });
    if (random(10) > 0) writeCopy(random, join(root, segment), start, truth);
  }
  const donors: string[] = [];
  if (random(3) === 0) {
    const first = random(truth.length);
    const piece = Buffer.concat(truth.slice(first, first + 1 + random(5)));
    const path = join(directory, 'pieces', segment, 'piece.log');
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, random(2) ? piece : damage(random, piece));
    donors.push(path);
  }
  if (random(5) === 0) {
    const path = join(directory, 'backup', segment);
    writeCopy(random, path, start, truth);
    if (readdirSync(path).some((name) => name.endsWith('.log'))) donors.push(path);
  }
  return { segment, start, truth, roots, donors };
}

export function makeRecords(random: Random, start: bigint, count: number): Buffer[] {
  const alike = random(4) === 0;
  return Array.from({ length: count }, (_, n) => {
    const offset = start + BigInt(n);
    const frame = encodeFrame({
      offset,
      timestamp: 1_700_000_000_000n + BigInt(alike ? 0 : n),
      key: null,
      value: alike ? Buffer.from('the same') : valueOf(random, start, count),
      headers: random(3) ? [] : [{ key: Buffer.from('k'), value: randomBytes(random, 3) }],
    });
    return random(12) === 0 ? withZeroChecksum(frame) : Buffer.from(frame);
  });
}

/** Returns a random value. Some values embed decoy frames with offsets from this segment. */
function valueOf(random: Random, start: bigint, count: number): Buffer {
  if (random(8) > 0) return randomBytes(random, random(80));
  const decoys = Array.from({ length: 1 + random(2) }, (_, n) =>
    encodeFrame({
      offset: start + BigInt(random(count + 2) + n),
      timestamp: 666n,
      key: null,
      value: Buffer.from('a lure'),
      headers: [],
    }),
  );
  return Buffer.concat([
    randomBytes(random, random(20)),
    ...decoys,
    randomBytes(random, random(9)),
  ]);
}

/** Appends four payload bytes that make the checksum 0. */
function withZeroChecksum(frame: Uint8Array): Buffer {
  const payload = Buffer.concat([frame.subarray(10), Buffer.alloc(4)]);
  const end = payload.length - 4;
  payload.writeUInt32LE((crc32(payload.subarray(0, end)) ^ 0x6dd90a9d) >>> 0, end);
  const header = Buffer.alloc(10);
  header.writeUInt16BE(0x4d51, 0);
  header.writeUInt32BE(payload.length, 2);
  header.writeUInt32BE(crc32(payload), 6);
  return Buffer.concat([header, payload]);
}

export function writeCopy(
  random: Random,
  directory: string,
  start: bigint,
  truth: readonly Buffer[],
): void {
  mkdirSync(directory, { recursive: true });
  const held = random(4) === 0 ? random(truth.length + 1) : truth.length;
  const bases = [0];
  for (let n = 1; n < held; n++) if (random(8) === 0) bases.push(n);
  for (const [at, base] of bases.entries()) {
    const overlap = random(12) === 0 ? random(3) : 0;
    const end = Math.min(held, (bases[at + 1] ?? held) + overlap);
    if (random(15) === 0) continue;
    let bytes: Buffer<ArrayBufferLike> = Buffer.concat(truth.slice(base, end));
    for (let n = random(3); n > 0; n--) bytes = damage(random, bytes);
    const stem = join(directory, fileStem(start + BigInt(base)));
    writeFileSync(`${stem}.log`, bytes);
    if (at + 1 < bases.length) writeFileSync(`${stem}.sealed`, '');
    if (random(20) === 0) writeFileSync(`${stem}.idx`, randomBytes(random, 32));
  }
  if (random(3) === 0) writeFileSync(join(directory, 'SEALED'), '');
}

/** Applies one random fault typical of a failing disk or a torn write. */
function damage(random: Random, bytes: Buffer): Buffer<ArrayBufferLike> {
  const at = random(bytes.length + 1);
  const end = Math.min(bytes.length, at + random(60));
  switch (random(7)) {
    case 0:
      return bytes.subarray(0, at);
    case 1:
      if (at < bytes.length) bytes[at] = (bytes[at] ?? 0) ^ (1 << random(8));
      return bytes;
    case 2:
      return bytes.fill(0, at, end);
    case 3:
      randomBytes(random, end - at).copy(bytes, at);
      return bytes;
    case 4:
      return Buffer.concat([bytes, Buffer.alloc(random(80))]);
    case 5:
      return Buffer.concat([bytes, randomBytes(random, random(60))]);
    default:
      return Buffer.concat([bytes.subarray(0, at), bytes.subarray(end)]);
  }
}
