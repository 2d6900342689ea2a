import { itemAt } from '../../basics/lists.js';
import { FRAME_HEADER_BYTES, MAGIC } from '../frame/frame.js';

const SECTOR_BYTES = 512;
/** Differing bytes this close together are taken as one damage; the closest that can be afforded. */
const GAPS_BYTES = [0, 1, 3, 7, 15, 31, 63, 127, 255, 511];

/** One copy's bytes of a record. */
export interface SpliceVersion {
  readonly bytes: Uint8Array;
  /** Where they stand in their file, which tells where its sectors end. */
  readonly position: number;
}

/** A record of which some bytes are open. */
interface Start {
  readonly base: Uint8Array;
  /** 1 where nothing says which version is right. */
  readonly open: Uint8Array;
}

/** A part of the record and the different bytes that the versions hold there. */
interface Part {
  readonly at: number;
  readonly choices: readonly Uint8Array[];
}

/** Every way to fill the open parts of a record. */
export interface Spread {
  readonly base: Uint8Array;
  readonly parts: readonly Part[];
  readonly combinations: number;
}

/**
 * Settles what needs no choice: what all agree on, and the magic and length that the place asks for.
 *
 * @param majority whether a byte that two or more versions agree on, more than on any other, is settled.
 */
export function withMajority(versions: readonly SpliceVersion[], majority: boolean): Start {
  const base = Uint8Array.from(itemAt(versions, 0).bytes);
  const doubts = new Uint8Array(base.length);
  const front = Buffer.alloc(6);
  front.writeUInt16BE(MAGIC);
  front.writeUInt32BE(base.length - FRAME_HEADER_BYTES, 2);
  for (let at = 0; at < base.length; at++) {
    const first = base[at];
    if (versions.every(({ bytes }) => bytes[at] === first)) continue;
    const dueByte = front[at];
    if (dueByte !== undefined && versions.some(({ bytes }) => bytes[at] === dueByte)) {
      base[at] = dueByte;
      continue;
    }
    const winner = majority ? favourite(versions.map(({ bytes }) => itemAt(bytes, at))) : null;
    if (winner === null) doubts[at] = 1;
    else base[at] = winner;
  }
  return { base, open: doubts };
}

/** What two or more of these agree on, and more than on any other; `null` if there is no such value. */
function favourite(values: readonly number[]): number | null {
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

/** The open bytes cut into as many parts as `limit` combinations allow; `null` if even one part is too many. */
export function finestSpread(
  versions: readonly SpliceVersion[],
  { base, open }: Start,
  bySector: boolean,
  limit: number,
): Spread | null {
  const together = (a: number, b: number): boolean =>
    a < FRAME_HEADER_BYTES === b < FRAME_HEADER_BYTES &&
    (!bySector || versions.every(({ position }) => sector(position + a) === sector(position + b)));

  for (const gapBytes of GAPS_BYTES) {
    const parts: Part[] = [];
    let combinations = 1;
    for (const { at, end } of runs(open, gapBytes, together)) {
      const choices = differing(versions.map(({ bytes }) => bytes.subarray(at, end)));
      parts.push({ at, choices });
      combinations *= choices.length;
      if (combinations > limit) break;
    }
    if (combinations <= limit) return { base, parts, combinations };
  }
  return null;
}

function* runs(
  doubts: Uint8Array,
  gapBytes: number,
  together: (a: number, b: number) => boolean,
): Generator<{ at: number; end: number }> {
  let at = doubts.indexOf(1);
  while (at >= 0) {
    let last = at;
    let next = doubts.indexOf(1, last + 1);
    while (next >= 0 && next - last - 1 <= gapBytes && together(at, next)) {
      last = next;
      next = doubts.indexOf(1, last + 1);
    }
    yield { at, end: last + 1 };
    at = next;
  }
}

function differing(pieces: readonly Uint8Array[]): Uint8Array[] {
  return pieces.filter(
    (piece, n) => pieces.findIndex((other) => Buffer.compare(other, piece) === 0) === n,
  );
}

function sector(position: number): number {
  return Math.floor(position / SECTOR_BYTES);
}
