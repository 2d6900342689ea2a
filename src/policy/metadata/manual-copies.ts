/*
 * After `cp -a orders-r0-s0 old-orders-r0-s0`, the copy looks like a segment of a topic that the metadata has lost.
 * The name only selects the segments to compare: a real topic can be called `old-orders` too.
 */
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import { firstRecordOffset, overrunOffset, sealOf } from '../../control-plane/seal.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { parseSegmentName } from '../../format/layout/names.js';
import { hasSealedSize, type ClusterFiles, type CopyProbe } from './cluster-files.js';

/**
 * Why unlisted directories are probably manual copies:
 *
 * - `minority`: too few nodes have them for a write to have been acknowledged
 * - `duplicate`: those that more nodes have match the listed segments that they are named after
 */
export type ManualCopySign = 'minority' | 'duplicate';

/** Whether a topic's name adds something to that of the original, as `old-t` and `t.bak` do to `t`. */
export function isNamedAfter(topic: string, original: string): boolean {
  return topic !== original && topic.includes(original);
}

/**
 * Whether an unlisted segment has the offsets, the size and the first timestamp of the listed one that it is named
 * after. The result only orders the advice. A salvage compares records (`raft/salvage/copied-topics.ts`).
 */
export function duplicatesListedSegment(
  segment: string,
  snapshot: Snapshot,
  files: ClusterFiles,
): boolean {
  const id = parseSegmentName(segment);
  if (!id) return false;
  const copies = files.copiesOf(segment);
  const matches = (entry: ListedSegment): boolean => {
    const startTime = files.startTimeOf?.(entry.name) ?? null;
    const isCopy = (copy: CopyProbe): boolean =>
      startsLike(copy, entry) &&
      copy.firstIntactTimestamp() === startTime &&
      endsLike(copy, entry, files);
    return startTime !== null && copies.length > 0 && copies.every(isCopy);
  };
  return snapshot.segments.some(
    (entry) =>
      entry.segment === id.segment &&
      entry.range === id.range &&
      isNamedAfter(id.topic, entry.topic) &&
      matches(entry),
  );
}

function startsLike(copy: CopyProbe, entry: ListedSegment): boolean {
  const start = copy.baseOffset();
  if (start === entry.startOffset) return true;
  return entry.state === 'sealed' && start === firstRecordOffset(sealOf(entry));
}

function endsLike(copy: CopyProbe, entry: ListedSegment, files: ClusterFiles): boolean {
  const end = copy.endOffset();
  if (end === null) return false;
  if (entry.state === 'sealed') {
    const seal = sealOf(entry);
    return seal.endOffset <= end && end <= overrunOffset(seal) && hasSealedSize(copy, seal);
  }

  // An active segment may have grown since it was copied.
  return files.copiesOf(entry.name).some((own) => {
    const ownEnd = own.endOffset();
    if (ownEnd === end) return own.recordBytes() === copy.recordBytes();
    return ownEnd !== null && ownEnd > end;
  });
}
