import { FORMATS } from '../../format/frame-format.js';
import type { SettledClaim } from '../../format/layout/markers.js';
import { isDamage } from '../../format/scan/tail.js';
import { isSealedAroundRot, recordCount, spanEnd, type Seal } from '../../control-plane/seal.js';
import { decideSeal, type ScannedLogFile, type SealDecision } from './seal-decision.js';
import { isMajority } from '../../basics/majority.js';
import { standingAcrossHoles } from './around-rot.js';
import type { CopyAtSeal, Standing } from './copy-at-seal.js';

/*
 * Classifies the copies of a sealed segment by comparing them with the seal. All commands base
 * their advice on this classification.
 */

interface BestCopy {
  readonly replica: string;
  readonly records: bigint | null;
  readonly bytes: bigint | null;
}

export interface SegmentStanding {
  readonly copies: ReadonlyMap<string, CopyAtSeal>;
  /** Nodes that can serve as a repair source now. `goodAfterSettle` nodes can once settled. */
  readonly good: readonly string[];
  readonly goodAfterSettle: readonly string[];
  /** Nodes whose copies are not known. */
  readonly unknown: readonly string[];
  /** The copy that reaches furthest. */
  readonly best: BestCopy | null;
  /** Whether any checked copy has all sealed records. */
  readonly reached: boolean;
}

/** A segment for which no checked copy has all sealed records. */
export interface UnreachedSegment {
  readonly segment: string;
  /** The sealed length, which includes the lost offsets. */
  readonly length: bigint;
  /** The number of sealed records. Absent unless it is below `length`. */
  readonly sealedRecords?: bigint;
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

/** Classifies a fully read copy. `claim` is the content of its `SETTLED` marker. */
export function standingOfScannedCopy(
  files: readonly ScannedLogFile[],
  seal: Seal,
  claim: SettledClaim | null,
): CopyAtSeal {
  if (isSealedAroundRot(seal)) return standingAcrossHoles(files, seal);

  const decision = decideSeal(files, seal, false);
  const afterSettling = standingOnceSettled(decision, seal);
  if (afterSettling.standing !== 'good') return afterSettling;
  // A node treats a batch file with any corruption as empty and never settles the copy.
  if (files.some((file) => !FORMATS[file.format].countsBySize && isDamage(file.classification))) {
    return { ...afterSettling, standing: 'damaged' };
  }
  const isExact = decision.outcome !== 'confirmed' && changesNothing(decision);
  if (isExact) return afterSettling;
  return isSettledAt(claim, seal)
    ? { ...afterSettling, keepsRot: true }
    : { ...afterSettling, standing: 'good_after_settle' };
}

/** Classifies a copy as it will be after a settle decision is applied. */
export function standingOnceSettled(
  { outcome, heldRecords, keptBytes }: Pick<SealDecision, 'outcome' | 'heldRecords' | 'keptBytes'>,
  seal: Seal,
): CopyAtSeal {
  const length = recordCount(seal);
  const held = BigInt(heldRecords);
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
      return copyAs('short', held);
    case 'damaged': {
      const hasOtherRecords = held >= length || bytes >= seal.byteSize;
      return copyAs('damaged', hasOtherRecords ? null : held);
    }
    case 'stale':
    case 'failed':
    case 'refused':
      return UNKNOWN_COPY;
  }
}

/** Classifies a copy by the size of its log files. `storedBytes` is `null` if unknown. */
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
  const isGood =
    storedBytes === seal.byteSize || isSealedAroundRot(seal) || isSettledAt(claim, seal);
  return copyAs(isGood ? 'good' : 'good_after_settle');
}

/** Whether a `SETTLED` marker matches this seal. A marker written by a node always matches. */
function isSettledAt(claim: SettledClaim | null, seal: Seal): boolean {
  const marker = claim?.settled;
  if (!marker) return claim?.settledByNode === true;
  return (
    marker.endOffset === seal.endOffset &&
    marker.records === recordCount(seal) &&
    marker.byteSize === seal.byteSize
  );
}

/** Summarizes the states of all replicas of a segment. */
export function standingOfSegment(copies: ReadonlyMap<string, CopyAtSeal>): SegmentStanding {
  const nodes = [...copies.keys()];
  const nodesAt = (word: Standing): string[] =>
    nodes.filter((node) => copies.get(node)?.standing === word);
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

/** Returns `null` if any copy has all sealed records or no copy was checked. */
export function unreachedSegment(
  segment: string,
  seal: Seal,
  { copies, reached, best, unknown }: SegmentStanding,
): UnreachedSegment | null {
  if (reached || unknown.length === copies.size) return null;
  const sealedRecords = recordCount(seal);
  // The best copy has every record, followed by corruption.
  if (best?.records === sealedRecords) return null;
  if (agreeOnLargerSize([...copies.values()], seal)) return null;

  const length = spanEnd(seal) - seal.startOffset;
  return {
    segment,
    length,
    ...(sealedRecords < length && { sealedRecords }),
    byteSize: seal.byteSize,
    best,
    unknown,
  };
}

/**
 * Whether most replicas have one size, which is above the sealed size. If three copies have 10 records
 * in 470 bytes, and the seal says 10 records in 376, the recorded size is wrong and nothing is missing.
 * Each copy is still reported as a size mismatch.
 */
function agreeOnLargerSize(copies: readonly CopyAtSeal[], { byteSize }: Seal): boolean {
  return [...Map.groupBy(copies, ({ bytes }) => bytes)].some(
    ([bytes, { length }]) =>
      bytes !== null && bytes > byteSize && isMajority(length, copies.length),
  );
}

/** Prefers complete copies, then the copy with the most intact bytes. */
function bestOf(copies: ReadonlyMap<string, CopyAtSeal>): BestCopy | null {
  let best: [string, CopyAtSeal] | null = null;
  for (const [replica, copy] of copies) {
    const hasNothing = copy.standing === 'unknown' || copy.standing === 'missing';
    if (hasNothing || (copy.standing === 'damaged' && copy.records === null)) continue;
    if (best === null || isAbove(copy, best[1])) best = [replica, copy];
  }
  return best && { replica: best[0], records: best[1].records, bytes: best[1].bytes };
}

const completenessRank = ({ standing }: CopyAtSeal): number =>
  standing === 'good' ? 2 : standing === 'good_after_settle' ? 1 : 0;

function isAbove(a: CopyAtSeal, b: CopyAtSeal): boolean {
  const byState = completenessRank(a) - completenessRank(b);
  return byState !== 0 ? byState > 0 : a.bytes !== null && b.bytes !== null && a.bytes > b.bytes;
}

/** Compares sizes, as the overrun plan does: an empty file past the end needs no settling. */
function changesNothing({ keep, remove, keptBytes }: SealDecision): boolean {
  const sizeOf = (file: ScannedLogFile): number =>
    FORMATS[file.format].countsBySize ? file.sizeBytes : file.logicalBytes;
  return (
    [...keep.map(({ file }) => file), ...remove].reduce((sum, file) => sum + sizeOf(file), 0) ===
    keptBytes
  );
}
