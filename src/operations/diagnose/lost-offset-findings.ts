/* What a diagnosis reports about offsets that a seal has given up, or that an operator's seal would. */
import { MAX_U64 } from '../../basics/bigints.js';
import { nonEmptyLists } from '../../basics/lists.js';
import { intersectRanges, type OffsetRange } from '../../basics/offset-ranges.js';
import { isOperatorSeal, type LostStretch } from '../../control-plane/lost-offsets.js';
import { behindIn } from '../../engine/cluster/running-nodes.js';
import { blockedSegmentOf, type BlockedSegment } from '../../policy/metadata/blocked-segments.js';
import type { ComparedFacts } from '../../policy/segment/assess/copy-state.js';
import { sealIn } from '../../policy/segment/model/compare-verdict.js';
import { intactOffsetsOf } from '../../policy/segment/model/copy-holding.js';
import type { ExaminedSegment } from '../compare/compare.js';
import { pathOfCopy } from '../compare/copy-location.js';
import type { Examination } from './examine.js';

/** Each list is absent if it is empty. */
export interface LostOffsetFindings {
  /** The offsets that seals declare lost. They need no action. */
  readonly declaredLosses?: readonly (LostStretch & { readonly segment: string })[];
  readonly givenUpRecords?: readonly GivenUpRecords[];
  readonly blockedSegments?: readonly BlockedSegment[];
}

/** The records that a copy still has beyond an operator's seal. They may have been acknowledged. */
export interface GivenUpRecords {
  readonly segment: string;
  readonly node: string;
  readonly offsets: readonly OffsetRange[];
  /** The copy's path on its own host. */
  readonly directory: string;
  /** The node is in the replica set, so the server truncates the copy. It leaves any other copy unread. */
  readonly isReplica: boolean;
}

export function givenUpRecordsOf(
  { segment, control, copies, strays }: ComparedFacts,
  { copies: locations, readings }: ExaminedSegment,
): GivenUpRecords[] {
  const seal = control?.state === 'sealed' && control.lost ? sealIn(control) : null;
  if (!seal || !isOperatorSeal(seal.lost)) return [];

  return locations.flatMap((location) => {
    const { node } = location;
    const reading = readings.get(node);
    if (!reading || !(copies.has(node) || strays.has(node))) return [];

    const beyond = { first: seal.endOffset, last: MAX_U64 };
    const offsets = intersectRanges(intactOffsetsOf(reading.holding), beyond);
    if (offsets.length === 0) return [];

    const directory = pathOfCopy(segment, location, reading);
    return { segment, node, offsets, directory, isReplica: copies.has(node) };
  });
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
  const { givenUpRecords } = cluster;
  return nonEmptyLists({ declaredLosses, givenUpRecords, blockedSegments: blockedIn(examination) });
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
