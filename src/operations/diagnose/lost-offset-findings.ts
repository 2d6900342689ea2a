/* What a diagnosis reports about offsets that a seal has declared lost, or that an operator's seal would. */
import { nonEmptyLists } from '../../basics/lists.js';
import type { LostStretch } from '../../control-plane/lost-offsets.js';
import { behindIn } from '../../engine/cluster/running-nodes.js';
import { blockedSegmentOf, type BlockedSegment } from '../../policy/metadata/blocked-segments.js';
import type { Examination } from './examine.js';
import type { ExcludedRecords } from './excluded-records.js';

/** Each list is absent if it is empty. */
export interface LostOffsetFindings {
  /** The offsets that seals declare lost. They need no action. */
  readonly declaredLosses?: readonly (LostStretch & { readonly segment: string })[];
  readonly excludedRecords?: readonly ExcludedRecords[];
  readonly blockedSegments?: readonly BlockedSegment[];
}

/** @param selected the segments that were diagnosed; all if absent. */
export function lostOffsetFields(
  examination: Examination,
  selected: readonly string[] | undefined,
): LostOffsetFindings {
  const { snapshot, cluster } = examination;
  const declaredLosses = (snapshot?.segments ?? []).flatMap((entry) => {
    const { name: segment } = entry;
    if (entry.state !== 'sealed' || !entry.lost || selected?.includes(segment) === false) return [];
    return entry.lost.map((stretch) => ({ segment, ...stretch }));
  });
  const { excludedRecords } = cluster;
  return nonEmptyLists({
    declaredLosses,
    excludedRecords,
    blockedSegments: blockedIn(examination),
  });
}

function blockedIn(examination: Examination): BlockedSegment[] {
  const { cluster, unhealthy, situationFacts } = examination;
  const active = unhealthy.filter(({ control }) => control?.state === 'active');
  if (active.length === 0) return [];

  // In a stopped cluster, a Raft log that lacks committed entries shows that its node failed before the others.
  const { activities, groups } = situationFacts;
  const stopped = [...activities.keys()].filter((node) => activities.get(node) === 'stopped');
  const down = cluster.running.length > 0 ? stopped : behindIn(examination);
  return active.flatMap((facts) => blockedSegmentOf(facts, { down, groups }) ?? []);
}
