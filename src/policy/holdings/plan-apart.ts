import { isDamage } from '../../format/scan/tail.js';
import { readInPlace } from '../diagnosis/stray-copies.js';
import type { ScannedLogFile, Seal } from '../seal-decision.js';
import type { ApartCopy, ApartSegment, HeldAndDue } from './apart.js';
import { findLost } from './apart.js';
import type { CopyHolding } from './copy-holding.js';
import { recordsInDamagedEnd } from './damaged-end.js';
import type { Holdings } from './holdings.js';
import { NO_HOLDINGS } from './holdings.js';
import { notKnownOf, uncheckedIn } from './not-known.js';
import { offsetsDue } from './offsets-due.js';
import type { CopyToFill } from './pieces.js';
import { planPieces } from './pieces.js';
import { joined } from './stretches.js';

/** A copy of which it is known what it holds, from its files or from an inventory. */
export interface DigestedCopy extends Holdings {
  readonly node: string;
  readonly root: string | null;
  readonly directory: string;
  /** Its node is not of the replica set: others may take records from it, and it is owed none. */
  readonly isStray: boolean;
  readonly facts: CopyHolding;
  readonly lastFile: ScannedLogFile | undefined;
}

/** What the copies of a segment are to hold. */
export interface ApartAim {
  /** Nodes that should have a copy and have none. */
  readonly absent: readonly Pick<DigestedCopy, 'node' | 'root'>[];
  /** What the metadata records of the segment, if it is sealed. */
  readonly seal: Seal | null;
  /** The first offset of an active segment whose copies are to end level; `null` where each keeps its own end. */
  readonly levelFrom: bigint | null;
}

type Bounds = Pick<HeldAndDue, 'start' | 'end' | 'guessed'>;
type BoundedCopy = DigestedCopy & Bounds & CopyToFill & Pick<ApartCopy, 'cutsDamage'>;

const NOTHING_DUE: Bounds = { start: 0n, end: 0n, guessed: 0n };

/** Tells what each of the copies on several hosts lacks, and who has it. */
export function planApart(
  copies: readonly DigestedCopy[],
  { absent, seal, levelFrom }: ApartAim,
): ApartSegment {
  const alone = copies.map((copy): BoundedCopy => {
    const bounds = copy.isStray ? NOTHING_DUE : offsetsDue(copy.facts, copy, seal);
    return { ...copy, ...bounds, cutsDamage: false };
  });
  const level = levelFrom === null ? null : levelBounds(alone, levelFrom);
  const bounded = alone.map((copy) => {
    if (seal || copy.isStray) return copy;
    return level ? levelled(copy, level, alone) : withDamagedEnd(copy, alone);
  });
  const shared = seal
    ? { start: seal.startOffset, end: seal.endOffset, guessed: 0n }
    : (level ?? NOTHING_DUE);
  const missing = { directory: null, cutsDamage: false, ...NO_HOLDINGS, ...shared };
  const all = [...bounded, ...absent.map((copy) => ({ ...copy, ...missing }))];
  const byNode = new Map(copies.map((copy) => [copy.node, copy]));
  return {
    copies: findLost(all).map(
      ({ copy: { node, root, directory, ranges, cutsDamage }, ...losses }) => {
        return { node, root, directory, held: joined(ranges), cutsDamage, ...losses };
      },
    ),
    pieces: planPieces(all).flatMap((piece) => {
      const giver = byNode.get(piece.from);
      if (!giver || byNode.get(piece.for)?.isStray === true) return [];
      return { ...piece, directory: giver.directory, fromRoot: giver.root };
    }),
    notKnown: notKnownOf(
      copies.filter(({ isStray }) => !isStray),
      seal,
    ),
  };
}

/** Up to the end of the longest replica, and as far as another node's copy goes on from there. */
function levelBounds(copies: readonly BoundedCopy[], start: bigint): Bounds {
  let end = start;
  let sureEnd = start;
  for (const copy of copies) {
    if (copy.end > end) end = copy.end;
    if (copy.end - copy.guessed > sureEnd) sureEnd = copy.end - copy.guessed;
  }
  for (const { first, last } of joined(copies.flatMap(({ facts }) => readInPlace(facts)))) {
    if (first <= end && last >= end) end = sureEnd = last + 1n;
  }
  return { start, end, guessed: end - sureEnd };
}

function levelled(copy: BoundedCopy, level: Bounds, copies: readonly BoundedCopy[]): BoundedCopy {
  const { facts, lastFile } = copy;
  const endsWhole = facts.behindDamage?.some(
    ({ last, doubtful }) => !doubtful && last + 1n === copy.end,
  );
  const endsDamaged =
    isDamage(lastFile?.classification) && endsWhole !== true && !facts.unfinishedWrite;
  const cutsDamage = endsDamaged && copy.end === level.end;
  return {
    ...copy,
    ...level,
    cutsDamage,
    unchecked: uncheckedIn(
      copy,
      copies.filter(({ isStray }) => !isStray),
    ),
  };
}

function withDamagedEnd(copy: BoundedCopy, copies: readonly BoundedCopy[]): BoundedCopy {
  const { facts, lastFile } = copy;
  if (!isDamage(lastFile?.classification)) return copy;
  const records = recordsInDamagedEnd(copy, facts, lastFile, copies);
  // What was found behind the last record that can be read may be a part of a damaged one's value.
  const openFrom = facts.nextOffset ?? copy.end;
  // Damage is room for one of them in any case.
  const guessed = records > 0n ? records - 1n : copy.guessed;
  return { ...copy, end: copy.end + records, openFrom, guessed };
}
