import { contentOf, sealIn } from '../model/compare-verdict.js';
import { intactEndOf, readableRangesOf, type CopyHolding } from '../model/copy-holding.js';
import type { Standing } from '../../overruns/copy-at-seal.js';
import type { ComparedFacts, StrayOverrun } from './copy-state.js';
import {
  containsOffset,
  mergeRanges,
  subtractFromRange,
  intersectRanges,
  subtractRanges,
  type OffsetRange,
} from '../../../basics/offset-ranges.js';
import type { Need } from '../model/need.js';
import { foreignKindOf, type RepairPreview } from './repair-preview.js';
import {
  expectedRanges,
  holesOf,
  isSealedAroundRot,
  type Seal,
} from '../../../control-plane/seal.js';

/**
 * The action needed for a copy outside the replica set. No node serves the copy, so it must be backed
 * up if it has records that no replica has. A copy with another history must leave the log directory.
 * An overrun must be saved too: see `stray-overruns.ts`.
 *
 * @param offsets the offsets readable from the replica set after repair.
 */
export function needOfStray(
  [node, copy]: readonly [string, CopyHolding],
  { control, copies, strayOverruns }: ComparedFacts,
  offsets: readonly OffsetRange[],
  preview: RepairPreview,
): Need {
  if (foreignKindOf(preview, node) !== null) return 'keep';
  const overrun = strayOverruns?.get(node);
  if (overrun) return overrun;
  const others = mergeRanges(offsets);
  const isWanted = (range: OffsetRange): boolean => subtractFromRange(range, others).length > 0;
  const seal = sealIn(control);
  if (seal && !expectedRanges(seal).some(isWanted)) return 'nothing';
  if (copy.status === 'unreadable') return 'look';
  const ownOffsets = [...readableRangesOf(copy), ...(copy.behindDamage ?? [])];
  if (seal) return withinSeal(ownOffsets, seal).some(isWanted) ? 'keep' : 'nothing';
  if (matchesReplicas(node, preview)) return ownOffsets.some(isWanted) ? 'keep' : 'nothing';
  // A stray copy of an active segment may have diverged.
  const isCopy =
    copy.status === 'ok' &&
    [...copies.values()].some((other) => contentOf(other) === contentOf(copy));
  return ownOffsets.length > 0 && !isCopy ? 'keep' : 'nothing';
}

/**
 * Returns `null` unless the stray has an intact record beyond the seal.
 *
 * @param standingOf compares the copy with the seal, as if it were a replica.
 */
export function overrunOfStray(
  copy: CopyHolding,
  seal: Seal,
  standingOf: () => Standing,
): StrayOverrun | null {
  const end = intactEndOf(copy);
  if (end === null || end <= seal.endOffset || isSealedAroundRot(seal)) return null;

  // `settle` samples a stray at the seal, and so can miss records that follow corruption there.
  const continues = containsOffset(readableRangesOf(copy), seal.endOffset);
  return continues && standingOf() === 'good_after_settle' ? 'settle' : 'keep';
}

/** Whether the assessment has compared every record of a stray copy, and found no other version. */
function matchesReplicas(node: string, preview: RepairPreview): boolean {
  const { copies, conflictRecords, unsure, notKnown } = preview;
  const isComplete = copies.get(node)?.unverified.length === 0;
  return isComplete && conflictRecords === 0n && unsure.length + notKnown.length === 0;
}

/** Drops the offsets that no consumer gets from this segment: the lost ones, and those after the sealed end. */
export function withinSeal(ranges: readonly OffsetRange[], seal: Seal): OffsetRange[] {
  const beforeEnd = intersectRanges(ranges, { first: 0n, last: seal.endOffset - 1n });
  return subtractRanges(beforeEnd, holesOf(seal));
}
