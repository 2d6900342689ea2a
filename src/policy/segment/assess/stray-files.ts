import type { LogTail } from '../model/evidence.js';
import type { ComparedSegment } from '../model/compare-verdict.js';
import { savedDirectoryOf, type LocatedStrayFile, type StrayFile } from '../model/stray-file.js';
import type { RepairPreview } from './repair-preview.js';
import {
  commonRanges,
  mergeRanges,
  subtractRanges,
  type OffsetRange,
} from '../../../basics/offset-ranges.js';
import { inSequenceRangesOf, readableRangesOf, type CopyHolding } from '../model/copy-holding.js';
import type { ListedSegment } from '../../../control-plane/listed-segment.js';
import type { Snapshot } from '../../../control-plane/snapshot.js';

/** Whether the segment is sealed and its replicas have a record at every offset. A stray file can only have other ones. */
export function isComplete(
  { seal }: ComparedSegment,
  { copies, lost, unsure }: RepairPreview,
): boolean {
  return seal !== null && (seal.reached || (copies.size > 0 && lost.length + unsure.length === 0));
}

interface ReadStrayFiles {
  readonly strayFiles?: readonly StrayFile[];
  /** The offsets at which the files have other records than the live copy on their node. */
  readonly replacedOffsets?: readonly OffsetRange[];
}

/**
 * Lists the stray files in the copies of a segment.
 *
 * @param offsets for a complete segment, the offsets at which other records count. Otherwise `null`.
 */
export function strayFilesOf(
  segment: string,
  readings: ReadonlyMap<string, ReadStrayFiles>,
  offsets: readonly OffsetRange[] | null,
): LocatedStrayFile[] {
  return [...readings].flatMap(([node, { strayFiles = [], replacedOffsets = [] }]) => {
    const needsNone = offsets !== null && commonRanges(replacedOffsets, offsets).length === 0;
    return strayFiles.map((file) => ({
      node,
      segment,
      ...file,
      ...(needsNone && { mayHaveRecords: false }),
    }));
  });
}

/**
 * Whether a directory starts at the first offset of a different segment than its name suggests.
 * Example: after `mv s5 s4.new`, the directory has the only records of s5, however complete s4 is.
 *
 * @param range the listed segments in the same range as `segment`.
 */
export function startsLikeAnother(
  { firstOffset }: CopyHolding,
  segment: string,
  range: readonly Pick<ListedSegment, 'name' | 'startOffset'>[],
): boolean {
  const candidates = range.filter(({ startOffset }) => startOffset === firstOffset);
  return candidates.length > 0 && candidates.every(({ name }) => name !== segment);
}

export interface SavedCopy {
  readonly node: string;
  readonly holding: CopyHolding;
  /** Its files have frames that the live copy on the same node lacks. */
  readonly differsFromLive?: true;
  /** The live copy is a shorter prefix of it. */
  readonly extendsLive?: true;
  readonly tail?: LogTail;
}

/**
 * Whether a saved copy may have records that the replicas of its segment lack.
 *
 * Equal offsets are not enough. Example: the only copy of s0 was renamed to s0.bak, and the node has since given
 * its offsets to new records. Only the saved copy's own host can compare the bytes. If the live copy on that host is
 * short or missing, only offsets are compared. Otherwise a node could never start and refetch a renamed copy.
 *
 * @param replicas by node.
 */
export function mayAddRecords(
  { node, holding, differsFromLive }: SavedCopy,
  replicas: ReadonlyMap<string, CopyHolding>,
): boolean {
  const saved = mergeRanges([...readableRangesOf(holding), ...(holding.behindDamage ?? [])]);
  const stored = offsetsIn(replicas);
  if (saved.length === 0) return holding.status === 'rot' && stored.length === 0;
  if (subtractRanges(saved, stored).length > 0) return true;
  const live = replicas.get(node);
  if (!live || !differsFromLive) return false;
  return subtractRanges(saved, readableRangesOf(live)).length === 0;
}

export function offsetsIn(replicas: ReadonlyMap<string, CopyHolding>): OffsetRange[] {
  return mergeRanges(
    [...replicas.values()].flatMap((copy) => [
      ...inSequenceRangesOf(copy),
      ...(copy.behindDamage ?? []),
    ]),
  );
}

/**
 * Of the files that may have records, lists those that the operator must review before `nodes` start or go on writing.
 * A primary would give their offsets to new records. A saved copy counts on any node, because it was compared with
 * every replica. A follower's rotated file does not: it was compared only with its own log, which the node refills.
 */
export function strayFilesToReview(
  files: readonly LocatedStrayFile[],
  nodes: readonly string[],
  snapshot: Snapshot | null,
): LocatedStrayFile[] {
  return files.filter((file) => {
    const entry = snapshot?.byName.get(file.segment);
    const isOnPrimary = entry?.state === 'active' && entry.primary === file.node;
    return nodes.includes(file.node) && (isOnPrimary || savedDirectoryOf(file) !== null);
  });
}
