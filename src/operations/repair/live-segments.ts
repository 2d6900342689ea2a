/* Active segments whose primary is running. `policy/repair/lagging-copies.ts` has the rule. */
import type { Disk } from '../../disk/disk.js';
import type { RepairTask } from '../../engine/assess/repair-task.js';
import type { AssessedCopy } from '../../engine/assess/segment-rebuild.js';
import { probeCopy } from '../../engine/cluster/probe-copy.js';
import { FENCE_MARKER } from '../../format/layout/names.js';
import {
  nodesThatCatchUp,
  type LiveCopy,
  type Standing,
} from '../../policy/repair/lagging-copies.js';
import type { RepairedCopy, RepairedSegment } from './repair-result.js';

/** What the reading of such a segment has found. */
export interface LiveSegment {
  readonly primary: { readonly node: string; readonly directory: string };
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
  return { primary: { node: primary.node, directory: primary.directory }, copies };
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
  { primary, copies }: LiveSegment,
): RepairedSegment {
  const hasPrimaryCaughtUp = (): boolean => {
    const end = probeCopy(disk, primary.node, primary.directory).endOffset();
    return end !== null && segment.endOffset !== null && end >= segment.endOffset;
  };
  const lagging = nodesThatCatchUp(copies, primary.node, hasPrimaryCaughtUp);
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
