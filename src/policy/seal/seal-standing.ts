import { FORMATS } from '../../format/frame-format.js';
import type { SettledClaim } from '../../format/layout/markers.js';
import { isDamage } from '../../format/scan/tail.js';
import { decideSeal, type ScannedLogFile, type Seal, type SealDecision } from './seal-decision.js';

/*
 * Where the copies of one sealed segment stand to what the control plane recorded of it: the one judgement that the
 * advice of every command is made from.
 */

/**
 * - `good`: it holds the records of the seal, and nothing else that is its business
 * - `good_after_settle`: it holds them, with more behind them that settling gives up, or vouches for
 * - `short`: it ends before the recorded end, and what it has is sound
 * - `damaged`: records of the seal are damaged in it, or are others than the recorded ones
 * - `missing`: it has no log file
 * - `unknown`: it was not looked at, or could not be
 */
export type Standing = 'good' | 'good_after_settle' | 'short' | 'damaged' | 'missing' | 'unknown';

export interface CopyAtSeal {
  readonly standing: Standing;
  /** Records of the seal that can be read from its start on; `null` where that was not found out. */
  readonly records: bigint | null;
  /** The bytes that these take; where only sizes were looked at, those of its log files. */
  readonly bytes: bigint | null;
  /** It was only held against the seal by its size: what it holds may be worse, never better. */
  readonly bySize: boolean;
  /** Rot, or what a marker vouches for, stands behind its recorded end: settling leaves it unless that is asked for. */
  readonly keepsRot: boolean;
}

export interface BestCopy {
  readonly replica: string;
  readonly records: bigint | null;
  readonly bytes: bigint | null;
}

export interface SegmentStanding {
  readonly copies: ReadonlyMap<string, CopyAtSeal>;
  /** Nodes whose copies others can be filled from, now and once they are settled. */
  readonly good: readonly string[];
  readonly goodAfterSettle: readonly string[];
  /** Nodes whose copies are not known. */
  readonly unknown: readonly string[];
  /** The copy that reaches furthest. */
  readonly best: BestCopy | null;
  /** Whether some copy that was looked at holds all the records. */
  readonly reached: boolean;
}

/** A segment whose seal no copy reaches that was looked at. */
export interface UnreachedSegment {
  readonly segment: string;
  readonly length: bigint;
  readonly byteSize: bigint;
  readonly best: BestCopy | null;
  readonly unknown: readonly string[];
}

export const UNKNOWN_COPY: CopyAtSeal = {
  standing: 'unknown',
  records: null,
  bytes: null,
  bySize: false,
  keepsRot: false,
};

/** A copy that was read to its end; `claim` is what its `SETTLED` marker says. */
export function standingOfRead(
  files: readonly ScannedLogFile[],
  seal: Seal,
  claim: SettledClaim | null,
): CopyAtSeal {
  const decision = decideSeal(files, seal, false);
  const prospect = standingOnceSettled(decision, seal);
  if (prospect.standing !== 'good') return prospect;
  // A node takes a file of batches with any damage for empty, wherever that is: it never settles such a copy.
  if (files.some((file) => !FORMATS[file.format].countsBySize && isDamage(file.classification))) {
    return { ...prospect, standing: 'damaged' };
  }
  const isExact = decision.outcome !== 'confirmed' && changesNothing(decision);
  if (isExact) return prospect;
  return isSettledAt(claim, seal)
    ? { ...prospect, keepsRot: true }
    : { ...prospect, standing: 'good_after_settle' };
}

/** A copy that settling was decided on, as it is once that is carried out. */
export function standingOnceSettled(
  { outcome, heldRecords, keptBytes }: Pick<SealDecision, 'outcome' | 'heldRecords' | 'keptBytes'>,
  seal: Seal,
): CopyAtSeal {
  const length = seal.endOffset - seal.startOffset;
  const recordCount = BigInt(heldRecords);
  const bytes = BigInt(keptBytes);
  const copyAs = (standing: Standing, records: bigint | null): CopyAtSeal => {
    return { bySize: false, keepsRot: outcome === 'confirmed', bytes, standing, records };
  };
  switch (outcome) {
    case 'trimmed':
    case 'fenced':
    case 'confirmed':
      return copyAs('good', length);
    case 'short':
      return copyAs('short', recordCount);
    case 'damaged': {
      const areOthers = recordCount >= length || bytes >= seal.byteSize;
      return copyAs('damaged', areOthers ? null : recordCount);
    }
    case 'stale':
    case 'failed':
    case 'refused':
      return UNKNOWN_COPY;
  }
}

/** A copy of which only the size of its log files is known; `null` if that is not, either. */
export function standingOfSize(
  storedBytes: bigint | null,
  seal: Seal,
  claim: SettledClaim | null,
): CopyAtSeal {
  if (storedBytes === null) return UNKNOWN_COPY;
  const copyAs = (standing: Standing, records: bigint | null = null): CopyAtSeal => {
    return { records, bytes: storedBytes, bySize: true, keepsRot: false, standing };
  };
  if (storedBytes < seal.byteSize)
    return storedBytes > 0n ? copyAs('short') : copyAs('missing', 0n);
  const isGood = storedBytes === seal.byteSize || isSettledAt(claim, seal);
  return copyAs(isGood ? 'good' : 'good_after_settle');
}

/** Whether the marker says that the copy's records were found to be those of this very seal; a node's always does. */
export function isSettledAt(
  claim: SettledClaim | null,
  { startOffset, endOffset, byteSize }: Seal,
): boolean {
  const marker = claim?.settled;
  if (!marker) return claim?.settledByNode === true;
  return (
    marker.endOffset === endOffset &&
    marker.records === endOffset - startOffset &&
    marker.byteSize === byteSize
  );
}

/** Takes together what is known of each copy that a segment is to have. */
export function standingOfSegment(copies: ReadonlyMap<string, CopyAtSeal>): SegmentStanding {
  const nodesAt = (word: Standing): string[] =>
    [...copies].filter(([, { standing }]) => standing === word).map(([node]) => node);
  const good = nodesAt('good');
  const goodAfterSettle = nodesAt('good_after_settle');
  return {
    copies,
    good,
    goodAfterSettle,
    unknown: nodesAt('unknown'),
    best: bestOf(copies),
    reached: good.length + goodAfterSettle.length > 0,
  };
}

/** The segment as one that no known copy reaches; `null` if one does, or none was looked at. */
export function unreachedSegment(
  segment: string,
  seal: Seal,
  { copies, reached, best, unknown }: SegmentStanding,
): UnreachedSegment | null {
  if (reached || unknown.length === copies.size) return null;
  const length = seal.endOffset - seal.startOffset;
  // One that has them all, and damage behind them.
  if (best?.records === length) return null;
  return { segment, length, byteSize: seal.byteSize, best, unknown };
}

/** By bytes: where no copy is whole, more sound bytes are more records of the seal. */
function bestOf(copies: ReadonlyMap<string, CopyAtSeal>): BestCopy | null {
  let best: [string, CopyAtSeal] | null = null;
  for (const [replica, copy] of copies) {
    const hasNothing = copy.standing === 'unknown' || copy.standing === 'missing';
    if (hasNothing || (copy.standing === 'damaged' && copy.records === null)) continue;
    if (best === null || isAbove(copy, best[1])) best = [replica, copy];
  }
  return best && { replica: best[0], records: best[1].records, bytes: best[1].bytes };
}

const isWhole = ({ standing }: CopyAtSeal): number =>
  standing === 'good' ? 2 : standing === 'good_after_settle' ? 1 : 0;

function isAbove(a: CopyAtSeal, b: CopyAtSeal): boolean {
  const byState = isWhole(a) - isWhole(b);
  return byState !== 0 ? byState > 0 : a.bytes !== null && b.bytes !== null && a.bytes > b.bytes;
}

/** By size, as plans tell which copies are due: an empty file past the end is no reason to settle a copy. */
function changesNothing({ keep, remove, keptBytes }: SealDecision): boolean {
  const sizeOf = (file: ScannedLogFile): number =>
    FORMATS[file.format].countsBySize ? file.sizeBytes : file.logicalBytes;
  return (
    [...keep.map(({ file }) => file), ...remove].reduce((sum, file) => sum + sizeOf(file), 0) ===
    keptBytes
  );
}
