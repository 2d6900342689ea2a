/*
 * Generates a segment whose blocks are confused with those of a twin: another topic with the same
 * record sizes and offsets. Like frames.ts, this does not use the code under test.
 */
import type { Random } from '../records/random.js';
import { batches, concat, overwrite, records } from './frames.js';

export interface TwinCase {
  readonly format: 'record' | 'batch';
  /** The number of records that were produced. */
  readonly produced: number;
  readonly isSealed: boolean;
  /** Each replica's files, by base offset. */
  readonly copies: Record<number, Buffer>[];
  /** The replicas that have no fault. They may be short. */
  readonly intact: readonly number[];
  readonly faults: readonly string[];
}

const SECTOR = 512;
const TWIN_RECORDS = 120;
const ENCODERS = { record: records, batch: batches };

type Twin = (first: number) => Buffer;
type Fault = (file: Buffer, base: number, twin: Twin, random: Random) => Buffer;

const sectorIn = (file: Buffer, random: Random): number =>
  SECTOR * random(Math.max(1, Math.ceil(file.length / SECTOR)));
const blockAt = (file: Buffer, position: number, random: Random): Buffer =>
  file.subarray(position, position + SECTOR * (1 + random(3)));

const FAULTS: Record<string, Fault> = {
  'a block from the same position': (file, base, twin, random) => {
    const at = sectorIn(file, random);
    return overwrite(file, at, blockAt(twin(base), at, random)).subarray(0, file.length);
  },
  'a block from another position': (file, base, twin, random) => {
    const other = twin(base);
    const block = blockAt(other, sectorIn(other, random), random);
    return overwrite(file, sectorIn(file, random), block).subarray(0, file.length);
  },
  'stale blocks at the end': (file, base, twin, random) => {
    const at = SECTOR * (Math.floor(file.length / SECTOR) + random(3));
    return overwrite(file, at, blockAt(twin(base), at + SECTOR * random(2) * random(4), random));
  },
  'a zeroed sector': (file, _base, _twin, random) =>
    overwrite(file, sectorIn(file, random), Buffer.alloc(SECTOR)).subarray(0, file.length),
  'a flipped bit': (file, _base, _twin, random) => {
    const at = random(file.length);
    return overwrite(file, at, Buffer.of(file.readUInt8(at) ^ (1 << random(8))));
  },
  'a torn end': (file, _base, _twin, random) => file.subarray(0, 1 + random(file.length)),
};

export function twinCase(random: Random): TwinCase {
  const format = random(2) ? 'record' : 'batch';
  const encode = ENCODERS[format];
  const produced = 2 * (5 + random(30));
  const isSealed = random(2) === 0;
  const replicas = [1, 2, 3, 3][random(4)] ?? 3;
  const twin: Twin = (first) => encode(first, TWIN_RECORDS, 'foreign');
  // A majority has every record, because a write is acknowledged only then.
  const copies = Array.from({ length: replicas }, (_, n): Record<number, Buffer> => {
    const end = n === 2 && random(2) ? 2 * (1 + random(produced / 2)) : produced;
    const roll = random(3) === 0 ? 2 * random(end / 2) : 0;
    return { ...(roll > 0 && { 0: encode(0, roll) }), [roll]: encode(roll, end - roll) };
  });
  const damaged = new Set<number>();
  const faults = Array.from({ length: 1 + random(3) }, () => {
    const n = random(replicas);
    const copy = copies[n] ?? {};
    const [name, fault] = pick(Object.entries(FAULTS), random);
    const [base, file] = pick(Object.entries(copy), random);
    copy[Number(base)] = fault(file, Number(base), twin, random);
    damaged.add(n);
    return `${name} in file ${base} of replica ${n + 1}`;
  });
  const intact = [...copies.keys()].filter((n) => !damaged.has(n));
  return { format, produced, isSealed, copies, intact, faults };
}

function pick<T>(items: readonly T[], random: Random): T {
  return items[random(items.length)] as T;
}

/** The offsets of the produced records that are intact anywhere in the files. */
export function survivingOffsets({ format, produced, copies }: TwinCase): Set<number> {
  const bytes = concat(...copies.flatMap((copy) => Object.values(copy)));
  const offsets = Array.from({ length: produced }, (_, offset) => offset);
  return new Set(offsets.filter((offset) => bytes.includes(frameOf(format, offset, 'own'))));
}

interface Frame {
  readonly offset: number;
  readonly isOwn: boolean;
  readonly startsFile: boolean;
}

/**
 * The offsets of the twin's records that start a file, or continue the segment's records, with the right
 * offsets and no corrupt byte in between. Nothing shows that they are foreign, or that another block
 * with the same records is.
 */
export function seamlessForeignOffsets({ format, copies }: TwinCase): Set<number> {
  const runs = copies
    .flatMap((copy) => Object.entries(copy))
    .flatMap(([base, file]) => runsIn(format, file, Number(base)));
  const offsets = new Set<number>();
  for (let size = -1; size < offsets.size;) {
    size = offsets.size;
    const trusted = runs.filter(
      ([first]) => first && (first.isOwn || first.startsFile || offsets.has(first.offset)),
    );
    for (const { offset, isOwn } of trusted.flat())
      if (!isOwn) offsets.add(offset).add(offset + recordsPerFrame(format) - 1);
  }
  return offsets;
}

function runsIn(format: TwinCase['format'], file: Buffer, base: number): Frame[][] {
  const step = recordsPerFrame(format);
  const runs: Frame[][] = [];
  /** The runs by the position and offset at which they would continue. */
  const open = new Map<string, Frame[]>();
  for (let offset = 0; offset < 2 * TWIN_RECORDS; offset += step) {
    for (const label of ['own', 'foreign']) {
      const frame = frameOf(format, offset, label);
      for (let at = file.indexOf(frame); at >= 0; at = file.indexOf(frame, at + 1)) {
        const run = open.get(`${at} ${offset}`) ?? [];
        if (run.length === 0) runs.push(run);
        run.push({ offset, isOwn: label === 'own', startsFile: at === 0 && offset === base });
        open.set(`${at + frame.length} ${offset + step}`, run);
      }
    }
  }
  return runs;
}

const recordsPerFrame = (format: TwinCase['format']): number => (format === 'batch' ? 2 : 1);
const frameCache = new Map<string, Buffer>();

/** The record or batch that contains an offset. */
function frameOf(format: TwinCase['format'], offset: number, label: string): Buffer {
  const step = recordsPerFrame(format);
  const key = `${format} ${offset} ${label}`;
  const frame = frameCache.get(key) ?? ENCODERS[format](offset - (offset % step), step, label);
  frameCache.set(key, frame);
  return frame;
}
