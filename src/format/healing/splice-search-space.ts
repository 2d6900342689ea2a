import { itemAt } from '../../basics/lists.js';

const SECTOR_BYTES = 512;
/**
 * Differing bytes separated by at most this gap are treated as one corrupt part. The smallest gap
 * that stays within the combination limit is used.
 */
const GAPS_BYTES = [0, 1, 3, 7, 15, 31, 63, 127, 255, 511];

/** A record's bytes as stored on one replica. */
export interface SpliceVersion {
  readonly bytes: Uint8Array;
  /** File position, which determines the sector boundaries. */
  readonly position: number;
}

/** The properties of a record frame or batch frame that splicing relies on. */
export interface FrameShape {
  /** The expected header, with `null` for unknown bytes. The checksum covers all later bytes. */
  readonly header: readonly (number | null)[];
  readonly checksumAt: number;
  readonly isIntact: (frame: Uint8Array) => boolean;
}

/** A partially reconstructed record. */
interface PartialRecord {
  readonly base: Uint8Array;
  /** 1 for each byte whose correct value is still unknown. */
  readonly open: Uint8Array;
}

/** An unresolved part of the record, with its distinct values across the replicas. */
interface Part {
  readonly at: number;
  readonly choices: readonly Uint8Array[];
}

/** All candidate combinations for the unresolved parts of a record. */
export interface SearchSpace {
  readonly base: Uint8Array;
  readonly parts: readonly Part[];
  readonly combinations: number;
}

/**
 * Resolves the bytes that need no search: bytes identical in all versions, and the known bytes of
 * the header.
 * @param majority also accept a byte's most common value if at least two versions share it.
 */
export function withMajority(
  versions: readonly SpliceVersion[],
  { header }: FrameShape,
  majority: boolean,
): PartialRecord {
  const base = Uint8Array.from(itemAt(versions, 0).bytes);
  const unresolved = new Uint8Array(base.length);
  for (let at = 0; at < base.length; at++) {
    const first = base[at];
    if (versions.every(({ bytes }) => bytes[at] === first)) continue;
    const expectedByte = header[at] ?? null;
    if (expectedByte !== null && versions.some(({ bytes }) => bytes[at] === expectedByte)) {
      base[at] = expectedByte;
      continue;
    }
    const winner = majority ? mostCommon(versions.map(({ bytes }) => itemAt(bytes, at))) : null;
    if (winner === null) unresolved[at] = 1;
    else base[at] = winner;
  }
  return { base, open: unresolved };
}

/** Returns the most common value, or `null` if there is a tie or no value occurs twice. */
function mostCommon(values: readonly number[]): number | null {
  let best: number | null = null;
  let bestCount = 1;
  for (const value of new Set(values)) {
    const count = values.filter((other) => other === value).length;
    if (count > bestCount) {
      best = value;
      bestCount = count;
    } else if (count === bestCount) best = null;
  }
  return best;
}

/**
 * Splits the unresolved bytes as finely as `limit` combinations allow. Returns `null` if even the
 * coarsest split exceeds the limit.
 */
export function finestSearchSpace(
  versions: readonly SpliceVersion[],
  { header }: FrameShape,
  { base, open }: PartialRecord,
  bySector: boolean,
  limit: number,
): SearchSpace | null {
  const canMerge = (a: number, b: number): boolean =>
    a < header.length === b < header.length &&
    (!bySector || versions.every(({ position }) => sector(position + a) === sector(position + b)));

  for (const gapBytes of GAPS_BYTES) {
    const parts: Part[] = [];
    let combinations = 1;
    for (const { at, end } of runs(open, gapBytes, canMerge)) {
      const choices = distinctChunks(versions.map(({ bytes }) => bytes.subarray(at, end)));
      parts.push({ at, choices });
      combinations *= choices.length;
      if (combinations > limit) break;
    }
    if (combinations <= limit) return { base, parts, combinations };
  }
  return null;
}

function* runs(
  unresolved: Uint8Array,
  gapBytes: number,
  canMerge: (a: number, b: number) => boolean,
): Generator<{ at: number; end: number }> {
  let at = unresolved.indexOf(1);
  while (at >= 0) {
    let last = at;
    let next = unresolved.indexOf(1, last + 1);
    while (next >= 0 && next - last - 1 <= gapBytes && canMerge(at, next)) {
      last = next;
      next = unresolved.indexOf(1, last + 1);
    }
    yield { at, end: last + 1 };
    at = next;
  }
}

function distinctChunks(pieces: readonly Uint8Array[]): Uint8Array[] {
  return pieces.filter(
    (piece, n) => pieces.findIndex((other) => Buffer.compare(other, piece) === 0) === n,
  );
}

function sector(position: number): number {
  return Math.floor(position / SECTOR_BYTES);
}
