/* Active segments whose primary is running. `policy/segment/repair/lagging-copies.ts` has the rule. */
import type { Disk } from '../../disk/disk.js';
import { readAndAssessSteps } from '../../engine/repair/assess-segment.js';
import type { RepairTask } from '../../engine/repair/repair-task.js';
import type { AssessedCopy } from '../../engine/repair/segment-rebuild.js';
import { orProblem } from '../../engine/runtime/problem.js';
import { FENCE_MARKER } from '../../format/layout/names.js';
import { runToEnd } from '../../format/scan/walk.js';
import {
  nodesThatCatchUp,
  type LiveCopy,
  type Standing,
} from '../../policy/segment/repair/lagging-copies.js';
import type { RepairedCopy, RepairedSegment } from './repair-result.js';

/** What the reading of such a segment has found. */
export interface LiveSegment {
  readonly task: RepairTask;
  readonly primary: string;
  readonly copies: readonly LiveCopy[];
}

/** Returns `undefined` unless the segment is active, and its primary is running and accepts writes. */
export function liveSegmentOf(
  task: RepairTask,
  assessed: readonly AssessedCopy[],
): LiveSegment | undefined {
  const { runningNodes } = task;
  const primary = task.copies.find(({ node }) => node === task.primary);
  if (!runningNodes || !primary?.cachedListing) return undefined;
  if (primary.cachedListing.entries.some(({ name }) => name === FENCE_MARKER)) return undefined;

  const copies = assessed.flatMap(({ replica: node, assessment }) =>
    node === null
      ? []
      : { node, isRunning: runningNodes.includes(node), standing: standingOf(assessment) },
  );
  return { task, primary: primary.node, copies };
}

function standingOf(assessment: AssessedCopy['assessment']): Standing {
  if (assessment?.outcome === 'whole') return { kind: 'complete' };
  const end = assessment?.outcome === 'mended' ? assessment.rebuild?.lagsFrom : undefined;
  return end === undefined ? { kind: 'faulty' } : { kind: 'lagging', end };
}

/** The refusals that a running node causes, by holding its own copy or by appending to a source. Nothing was changed. */
const CAUSED_BY_WRITES = ['EINUSE', 'EOUTDATED'];

const CATCHES_UP = 'the copy only lacked the latest records, and the running primary supplies them';

/** Reports a copy as skipped if it only lags, and could not be extended. */
export function withoutLagRefusals(
  disk: Disk,
  segment: RepairedSegment,
  live: LiveSegment,
): RepairedSegment {
  const lagging = nodesThatCatchUp(live.copies, live.primary, () =>
    hasPrimaryReached(disk, live, segment.endOffset),
  );
  const isOnlyLagging = ({ replica, error, begun }: RepairedCopy): boolean =>
    replica !== null &&
    lagging.includes(replica) &&
    error !== null &&
    CAUSED_BY_WRITES.includes(error.code) &&
    begun === null;

  return {
    ...segment,
    copies: segment.copies.map((copy) =>
      isOnlyLagging(copy) ? { ...copy, outcome: 'skipped', reason: CATCHES_UP, error: null } : copy,
    ),
  };
}

/** Reads the segment once more. Comparing the ends is not enough: a primary that lost its tail writes other records there. */
function hasPrimaryReached(
  disk: Disk,
  { task, primary }: LiveSegment,
  end: bigint | null,
): boolean {
  const later = orProblem(task.segment, [], () => runToEnd(readAndAssessSteps(disk, task)));
  const copy = later?.copies.find(({ replica }) => replica === primary);
  if (!copy || end === null) return false;
  const standing = standingOf(copy.assessment);
  return standing.kind === 'complete' || (standing.kind === 'lagging' && standing.end >= end);
}
