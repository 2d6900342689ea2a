/* Active segments whose primary is running. `policy/repair/lagging-copies.ts` has the rule. */
import { dirname } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import type { RepairTask } from '../../engine/assess/repair-task.js';
import type { AssessedCopy } from '../../engine/assess/segment-rebuild.js';
import { isUnchanged } from '../../engine/rebuild/prepare.js';
import type { SeenFile } from '../../policy/model/rebuild.js';
import {
  nodesThatCatchUp,
  type LiveCopy,
  type Standing,
} from '../../policy/repair/lagging-copies.js';
import type { RepairedCopy, RepairedSegment } from './repair-result.js';

/** What the reading of such a segment has found. */
export interface LiveSegment {
  readonly primary: string;
  readonly copies: readonly LiveCopy[];
  /** The primary's log files, as they were read. Empty unless its copy needs a repair. */
  readonly primaryFiles: readonly SeenFile[];
}

/** Returns `undefined` unless the segment is active and its primary is running. */
export function liveSegmentOf(
  { runningNodes, primary }: RepairTask,
  assessed: readonly AssessedCopy[],
): LiveSegment | undefined {
  if (!runningNodes || !primary) return undefined;
  const copies = assessed.flatMap(({ replica: node, assessment }) =>
    node === null
      ? []
      : { node, isRunning: runningNodes.includes(node), standing: standingOf(assessment) },
  );
  const rebuild = assessed.find(({ replica }) => replica === primary)?.assessment?.rebuild;
  const primaryFiles = rebuild?.seen.filter(({ path }) => dirname(path) === rebuild.directory);
  return { primary, copies, primaryFiles: primaryFiles ?? [] };
}

function standingOf(assessment: AssessedCopy['assessment']): Standing {
  if (assessment?.outcome === 'whole') return { kind: 'complete' };
  const end = assessment?.outcome === 'mended' ? assessment.rebuild?.lagsFrom : undefined;
  return end === undefined ? { kind: 'faulty' } : { kind: 'lagging', end };
}

/** The refusals that a running node causes, by holding its own copy or by appending to a source. Nothing was changed. */
const CAUSED_BY_WRITES = ['EINUSE', 'EOUTDATED'];

const CATCHES_UP = 'the primary is running, so the copy catches up with the next write';

/** Reports a copy as skipped if it only lags, and could not be extended. */
export function withoutLagRefusals(
  disk: Disk,
  segment: RepairedSegment,
  { primary, copies, primaryFiles }: LiveSegment,
): RepairedSegment {
  const hasPrimaryWritten = () => primaryFiles.some((file) => !isUnchanged(disk, file));
  const lagging = nodesThatCatchUp(copies, primary, hasPrimaryWritten);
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
