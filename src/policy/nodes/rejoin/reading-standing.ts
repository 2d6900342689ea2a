/*
 * The one decision on whether a reading of a segment is still valid. Hosts scan at different speeds, so between any
 * two reads a segment can roll or expire, on one host before another.
 */
import type { ListedSegment } from '../../../control-plane/listed-segment.js';
import { isSameSegment, type Snapshot } from '../../../control-plane/snapshot.js';
import type { ComparedFacts } from '../../segment/assess/copy-state.js';
import type { OwnState } from '../../metadata/contradictions.js';
import { provenExpiries } from '../../metadata/expiry.js';
import { intactEndOf } from '../../segment/model/copy-holding.js';
import { allCopiesOf } from './live-segment.js';
import { sealOf } from '../../../control-plane/seal.js';

/**
 * - `expired`: a Raft majority has committed the deletion. The segment is gone, even if some copies remain.
 * - `unlisted`: the entry is gone, without that proof
 * - `changed`: the segment was opened, sealed or moved, so its copies were compared with the wrong entry
 */
export type Standing = 'current' | 'expired' | 'unlisted' | 'changed';

export interface MetadataHistory {
  /** At the start of the diagnosis. */
  readonly first: Snapshot;
  /** At the time of the reading. */
  readonly before: Snapshot;
  readonly latest: { readonly snapshot: Snapshot; readonly own: OwnState };
}

export function readingStandings({
  first,
  before,
  latest,
}: MetadataHistory): (segment: string) => Standing {
  const { snapshot, own } = latest;
  const isProven = provenExpiries({ snapshot: first, own });
  return (segment) => {
    const earlier = before.byName.get(segment);
    const entry = snapshot.byName.get(segment);
    if (entry) return earlier && isSameEntry(earlier, entry) ? 'current' : 'changed';
    if (isProven(segment) || isPassed(first.byName.get(segment), snapshot)) return 'expired';
    return earlier ? 'unlisted' : 'current';
  };
}

function isSameEntry(a: ListedSegment, b: ListedSegment): boolean {
  return isSameSegment(a, b) && a.openedAt === b.openedAt;
}

/** A Raft snapshot drops the record of a deletion. Complete metadata that lists a later segment still shows it. */
function isPassed(entry: ListedSegment | undefined, { segments, isCurrent }: Snapshot): boolean {
  if (entry?.state !== 'sealed' || !isCurrent) return false;
  return segments.some(
    ({ topic, range, segment }) =>
      topic === entry.topic && range === entry.range && segment > entry.segment,
  );
}

/** Whether the segment's last Raft entry has yet to reach a majority. On running nodes, that takes milliseconds. */
export function isInFlight(segment: string, { byName, deleted }: Snapshot): boolean {
  const entry = byName.get(segment);
  return entry
    ? entry.uncertain === 'uncommitted'
    : deleted?.get(segment)?.at(-1)?.isUncommitted === true;
}

/** A segment as it was read. */
export interface ReadSegment {
  readonly entry: ListedSegment | undefined;
  readonly copies: readonly ReadCopy[];
}

export interface ReadCopy {
  readonly node: string;
  /** The offset after the last intact record; `null` without a log file. */
  readonly end: bigint | null;
  readonly isFenced: boolean;
}

export function readCopiesOf(facts: ComparedFacts): ReadCopy[] {
  return allCopiesOf(facts).map(([node, copy]) => ({
    node,
    end: intactEndOf(copy),
    isFenced: copy.fenced === true,
  }));
}

/**
 * Whether a running primary has sealed the segment since the reading, in a way that changes no verdict. The same roll
 * could happen just after the diagnosis. Example: n3 had 5 of the primary's 10 records, and the seal is at 12. The
 * lagging follower has become a short copy, and the server refills either.
 *
 * The verdict does change for a copy with a record after the seal, a follower that was ahead, and a fenced follower.
 * A torn write does not count: a start drops it without a backup even if the segment is still active.
 */
export function isRoutineRoll(
  { entry, copies }: ReadSegment,
  later: ListedSegment | undefined,
  running: readonly string[],
): boolean {
  if (entry?.state !== 'active' || later?.state !== 'sealed') return false;
  const { primary, startOffset } = entry;
  if (!running.includes(primary) || !isSameEntry(entry, { ...later, state: 'active' }))
    return false;
  const primaryEnd = copies.find(({ node }) => node === primary)?.end ?? startOffset;
  return copies.every(({ node, end, isFenced }) => {
    if (isFenced && node !== primary) return false;
    // A running follower only seems to be ahead, because it was read after its primary.
    return (
      end === null ||
      (end <= sealOf(later).endOffset && (end <= primaryEnd || running.includes(node)))
    );
  });
}
