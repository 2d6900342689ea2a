import { sumOf } from '../../basics/lists.js';
import type { HeldRange } from './held-range.js';
import type { Holdings } from './holdings.js';
import { findOtherVersions } from './other-versions.js';
import type { Stretch } from './stretches.js';
import { joined, without } from './stretches.js';

export type PieceReason = 'missing' | 'differs' | 'damaged_end';

/** Records that one node lacks and another has whole: what to salvage there, and to give to `repair` here. */
export interface Piece {
  /** Node that lacks them. */
  readonly for: string;
  readonly from: string;
  /**
   * `differs`: it has records there, and others have other ones; `damaged_end`: they stood in the damage at the end of its
   * log, which repairing cuts off unless they are preferred.
   */
  readonly reason: PieceReason;
  readonly firstOffset: bigint;
  readonly lastOffset: bigint;
  readonly records: number;
  /** To copy; as near as ranges tell it where they hold more than the piece. */
  readonly bytes: number;
}

export interface CopyToFill extends Holdings {
  readonly node: string;
  /** The offsets that it should hold, the end excluded. */
  readonly start: bigint;
  readonly end: bigint;
  /** From here on, what it should hold is only known from others; not given if nothing is. */
  readonly openFrom?: bigint;
  /** Records that it has, and is to get all the same: only its own host can hold them against another's. */
  readonly unchecked?: readonly Stretch[];
}

interface Holder extends CopyToFill {
  readonly held: readonly Stretch[];
  /** Without offsets of which the copy has several versions: only one of them gets into a piece. */
  readonly single: readonly Stretch[];
  /** Without what is doubtful. */
  readonly sure: readonly Stretch[];
}

/**
 * Plans what is to be copied between hosts so that each copy can be mended. Where copies hold other versions of the
 * same records, those that disagree get the others' too: `repair` then names the very offsets, and decides nothing.
 */
export function planPieces(copies: readonly CopyToFill[]): Piece[] {
  const holders = copies.map((copy): Holder => {
    const held = joined(copy.ranges);
    const single = joined(copy.ranges.filter(isSingle));
    const sure = held.flatMap((stretch) => without(stretch, copy.doubtful));
    return { ...copy, held, single, sure };
  });
  const versions = findOtherVersions(holders);
  return holders.flatMap((copy) => {
    const { start, end, unchecked = [] } = copy;
    const sure = copy.sure.flatMap((stretch) => without(stretch, unchecked));
    const lacking = end > start ? without({ first: start, last: end - 1n }, sure) : [];
    const others = holders.filter((other) => other !== copy);
    const differing = versions.flatMap(({ node, from, first, last }) => {
      const giver = node === copy.node && others.find((other) => other.node === from);
      return giver ? pieceOf(copy, giver, 'differs', first, last) : [];
    });
    return [...lacking.flatMap((stretch) => fill(copy, others, stretch)), ...differing];
  });
}

function isSingle({ first, last, records }: HeldRange): boolean {
  return BigInt(records) === last - first + 1n;
}

/** Takes a stretch from whoever has most of it in one go, of those who have it for sure if there are any. */
function fill(copy: Holder, others: readonly Holder[], { first, last }: Stretch): Piece[] {
  const pieces: Piece[] = [];
  for (let next = first; next <= last;) {
    const sure = furthest(others, next, (other) => other.sure);
    // What the copy has itself is only to be held against what the other one has.
    const best =
      sure ??
      furthest(others, next, ({ single }) => single) ??
      (has(copy, next) ? null : furthest(others, next, ({ held }) => held));
    if (best) {
      const end = best.last < last ? best.last : last;
      // To prefer a part of a value to a record would be to lose that.
      const isOpen = sure !== null && copy.openFrom !== undefined && end >= copy.openFrom;
      pieces.push(pieceOf(copy, best.from, isOpen ? 'damaged_end' : 'missing', next, end));
      next = end + 1n;
      continue;
    }
    const later = others
      .flatMap(({ held, single }) => [...held, ...single])
      .flatMap(({ first: begin }) => (begin > next ? begin : []));
    const [nearest] = later.sort((a, b) => (a < b ? -1 : 1));
    if (nearest === undefined) break;
    next = nearest;
  }
  return pieces;
}

function has({ held }: Holder, offset: bigint): boolean {
  return held.some(({ first, last }) => first <= offset && offset <= last);
}

/** The copy that holds most records from an offset on, and the last of them. */
function furthest(
  copies: readonly Holder[],
  offset: bigint,
  heldBy: (copy: Holder) => readonly Stretch[],
): { readonly from: Holder; readonly last: bigint } | null {
  let best: { readonly from: Holder; readonly last: bigint } | null = null;
  for (const from of copies) {
    const stretch = heldBy(from).find(({ first, last }) => first <= offset && last >= offset);
    if (stretch && (best === null || stretch.last > best.last)) best = { from, last: stretch.last };
  }
  return best;
}

function pieceOf(
  copy: CopyToFill,
  from: CopyToFill,
  reason: PieceReason,
  first: bigint,
  last: bigint,
): Piece {
  let bytes = 0;
  for (const range of from.ranges) {
    const start = range.first > first ? range.first : first;
    const end = range.last < last ? range.last : last;
    if (start <= end) bytes += shareOf(range, Number(end - start + 1n), copy);
  }
  const records = Number(last - first + 1n);
  const who = { for: copy.node, from: from.node, reason };
  return { ...who, firstOffset: first, lastOffset: last, records, bytes };
}

/** Bytes of some of a range's records: exact for all of them, and for all that the copy lacks of them. */
function shareOf(range: HeldRange, wanted: number, { ranges }: CopyToFill): number {
  let records = Number(range.last - range.first + 1n);
  let { bytes } = range;
  const held = ranges.filter(({ first, last }) => first >= range.first && last <= range.last);
  const heldRecords = sumOf(held, (own) => Number(own.last - own.first + 1n));
  if (wanted <= records - heldRecords) {
    records -= heldRecords;
    bytes -= sumOf(held, (own) => own.bytes);
  }
  return Math.max(0, Math.round((wanted / records) * bytes));
}
