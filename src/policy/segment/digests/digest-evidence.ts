import { smaller } from '../../../basics/bigints.js';
import { itemAt } from '../../../basics/lists.js';
import type { NotKnown } from '../findings/segment-facts.js';
import { sweepRuns, type Span, type VersionOutline } from '../model/choice.js';
import { coversTail } from '../model/copy-holding.js';
import { remainderOf, selectRuns, type Evidence, type CorruptTail } from '../model/evidence.js';
import {
  ownerOf,
  sourceOf,
  unverifiedOnly,
  type RunOutline,
  type Outline,
} from '../model/outline.js';
import type { Seal } from '../../../control-plane/seal.js';
import { ambiguousIn, outlineOf, possiblyEmbeddedIn, type DigestedCopy } from './digested-copy.js';
import { compareDigests, incomparableRangesOf, type DivergentRange } from './compare-digests.js';
import { ANY_SIZE, sizeAtSeal } from './size-bounds.js';
import {
  subtractRanges,
  edgesOf,
  containsOffset,
  mergeRanges,
  type OffsetRange,
} from '../../../basics/offset-ranges.js';

export interface DigestedVersion extends VersionOutline {
  /** False if the frames may be embedded in a corrupt value, or the copy has several versions. */
  readonly isSure: boolean;
}

export interface DigestEvidence extends Evidence<DigestedVersion> {
  readonly disputes: readonly DivergentRange[];
  /**
   * Unproven assumptions. Records are assumed to match each other and the seal unless the digests
   * show otherwise.
   */
  readonly notKnown: readonly NotKnown[];
}

/** Implements `Evidence` from inventory digests, for copies on different hosts. */
export function digestEvidence(
  copies: readonly DigestedCopy[],
  seal: Seal | null,
  scan = outlineOf(copies),
  outline = scan,
): DigestEvidence {
  const { disputes, openQuestions } = compareDigests(copies, seal);
  const flaws = copies.map((copy) => {
    const { filled = [] } = copy.holding;
    return { doubtful: possiblyEmbeddedIn(copy), ambiguous: ambiguousIn(copy), filled };
  });
  /** Lower is more trustworthy. A copy's record is replaced by one with a lower rank. */
  const rankOf = (run: RunOutline, offset: bigint): number => {
    const { doubtful, ambiguous, filled } = itemAt(flaws, sourceOf(outline, run));
    if (containsOffset(ambiguous, offset)) return RANK.ambiguous;
    if (containsOffset(doubtful, offset)) return RANK.doubtful;
    return containsOffset(filled, offset) ? RANK.filled : RANK.real;
  };
  // The bytes of another copy, or the sealed size, may still verify these frames.
  const { unverified: misplaced = [] } = scan;
  const notKnown = [...openQuestions, ...unverifiedOnly(scan, misplaced).map(openRecords)];
  const isCertain =
    openQuestions.length === 0 && flaws.every(({ doubtful }) => doubtful.length === 0);
  const allRanges = copies.flatMap(({ ranges }) => ranges);
  const size = seal && sizeAtSeal(allRanges, seal, isCertain);
  if (size?.unmeasured) notKnown.push({ what: 'byte_size', ...size.unmeasured });
  return {
    outline,
    disputes,
    notKnown,
    withRuns: (selection) => digestEvidence(copies, seal, scan, selectRuns(outline, selection)),
    sizeOf: () => size ?? ANY_SIZE,
    firstTimestamp: (source) => itemAt(copies, source).firstTimestamp ?? null,
    hasPlaceholder: (source, offset) => containsOffset(itemAt(flaws, source).filled, offset),

    *versions(start, end, cuts) {
      const boundaryRanges = [
        ...disputes,
        ...copies.flatMap((copy) => incomparableRangesOf(copy, copies)),
        ...flaws.flatMap((flaw) => Object.values(flaw).flat()),
      ];
      const spans: Span<DigestedVersion>[] = [];
      for (const { runs, ...bounds } of sweepRuns([...outline.runs, ...misplaced], start, end, [
        ...cuts,
        ...boundaryRanges.flatMap(edgesOf),
      ])) {
        const ranks = runs.map((run) => rankOf(run, bounds.first));
        const rank = Math.min(...ranks);
        const holders = runs.flatMap((run, at) => (ranks[at] === rank ? { run } : []));
        const sides = Map.groupBy(holders, ({ run }) =>
          disputes.find(
            (one) => one.node === ownerOf(outline, run).name && containsOffset([one], bounds.first),
          ),
        );
        spans.push({
          ...bounds,
          versions: [...sides.values()].map((side) => ({
            holders: side,
            isSure: rank < RANK.doubtful,
          })),
        });
        yield 0;
      }
      return spans;
    },

    corruptTail: (file) => corruptTail(copies, outline, file),
    accountsFor: (source, frames) =>
      copies.some(({ holding }) => coversTail(holding, itemAt(copies, source).holding, frames)),
    coverCorruptTail: (end, damage) => coverCorruptTail(copies, end, damage),
  };
}

function corruptTail(
  copies: readonly DigestedCopy[],
  outline: Outline,
  file: number,
): CorruptTail | null {
  const { source } = itemAt(outline.files, file);
  const { tail, holding, ranges } = itemAt(copies, source);
  const endsIntact = holding.behindDamage?.some(
    ({ last, doubtful }) => !doubtful && last === ranges.at(-1)?.last,
  );
  if (tail && outline.files[file + 1]?.source !== source)
    return tail.damagedBytes > 0
      ? { bytes: tail.damagedBytes, end: tail.declaredEnd, frames: tail.frames }
      : null;
  return endsIntact === true ? null : { bytes: null };
}

/**
 * Uses any copy that certainly has the records. Their number is estimated from the average record
 * size; the repair on the host measures it exactly.
 */
function coverCorruptTail(
  copies: readonly DigestedCopy[],
  end: bigint,
  damage: CorruptTail,
): ReturnType<DigestEvidence['coverCorruptTail']> {
  for (const copy of copies) {
    const { ranges } = copy;
    const range = ranges.find((one) => containsOffset([one], end));
    const offer = subtractRanges(mergeRanges(ranges), possiblyEmbeddedIn(copy)).find((one) =>
      containsOffset([one], end),
    );
    if (!range || !offer) continue;
    if (damage.end !== undefined) {
      const coveredEnd = smaller(offer.last + 1n, damage.end);
      return { end: coveredEnd, damage: remainderOf(damage, coveredEnd) };
    }
    const estimatedRecords =
      damage.bytes === null
        ? range.records
        : Math.round((damage.bytes * range.records) / range.bytes);
    return {
      end: smaller(offer.last + 1n, end + BigInt(Math.max(1, estimatedRecords))),
      damage: null,
    };
  }
  return { end, damage };
}

const RANK = { real: 0, filled: 1, doubtful: 2, ambiguous: 3 } as const;

/** Marks offsets whose true records only the bytes can show. */
export function openRecords(range: OffsetRange): NotKnown {
  return { what: 'true_record', ...range };
}
