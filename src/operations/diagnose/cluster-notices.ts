import type { Snapshot } from '../../control-plane/snapshot.js';
import type { SegmentDiagnosis } from '../../policy/assess/diagnose-segment.js';
import type { RangeGap } from '../../policy/metadata/range-gaps.js';
import { nodesIn, type StartDecision } from '../../policy/start/decide-start.js';

/** Findings about the cluster as a whole. Each list is absent if it is empty. */
export interface ClusterNotices {
  /** Only without metadata. */
  readonly rangeGaps?: readonly RangeGap[];
  /** Topics under legal hold that have a segment that needs attention. */
  readonly legalHolds?: readonly string[];
  /** Checked segments whose metadata the Raft state does not prove. They may be healthy. */
  readonly uncertainSegments?: readonly string[];
  /** Stopped nodes whose disks appear to have been replaced. */
  readonly withoutRaftState?: readonly string[];
  /** What the Raft state means for a start. Absent if only some segments were selected. */
  readonly start?: StartDecision;
}

export function clusterNotices(
  segments: readonly SegmentDiagnosis[],
  snapshot: Snapshot | null,
  rangeGaps: readonly RangeGap[],
  start: StartDecision | null,
  selected: readonly string[] | undefined,
): ClusterNotices {
  const entries = segments.flatMap(({ segment }) => snapshot?.byName.get(segment) ?? []);
  const legalHolds = [
    ...new Set(entries.flatMap(({ topic, legalHold }) => (legalHold ? topic : []))),
  ];
  const uncertainSegments = (snapshot?.segments ?? [])
    .filter(({ name, uncertain }) => uncertain && selected?.includes(name) !== false)
    .map(({ name }) => name);
  const withoutRaftState = start ? [...nodesIn(start, 'missing'), ...start.suspects] : [];
  return {
    ...(start && { start }),
    ...(uncertainSegments.length > 0 && { uncertainSegments }),
    ...(rangeGaps.length > 0 && { rangeGaps }),
    ...(legalHolds.length > 0 && { legalHolds }),
    ...(withoutRaftState.length > 0 && { withoutRaftState }),
  };
}
