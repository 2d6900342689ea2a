import { RefusedError } from '../../../errors.js';
import { parseSegmentName } from '../../../format/layout/names.js';
import { BACKUP_LACKS } from '../../common/old-raft-state.js';
import type { ByNode, SegmentDirectory } from './evidence.js';

const RESTORE_RAFT = `Restore ra/ from a backup. malachi dump can read the records without it. ${BACKUP_LACKS}`;

/** Ends a clause about sharded clusters or batch segments. */
export const UNVERIFIABLE_REASON = 'because the result cannot be checked on a real node';

export function refuseSalvage(reason: string, advice = RESTORE_RAFT): RefusedError {
  return new RefusedError('ERAFT', `refused to salvage the Raft state: ${reason}. ${advice}`);
}

/** For a state that the server creates in ordinary operation, but that a salvage would misjudge. */
export function refuseUnsupported(finding: string): RefusedError {
  return refuseSalvage(
    `${finding}. This malachi cannot salvage such a cluster`,
    `Start no node yet. Add any other volume that has its ra/, upgrade malachi, or restore ra/ from a backup. malachi dump can read the records without it. ${BACKUP_LACKS}`,
  );
}

/**
 * The seal of a copy with declared holes cannot be inferred yet. An ordinary seal would turn the holes into corruption.
 *
 * @throws RefusedError `ERAFT`
 */
export function requireNoHoles(listings: ByNode<SegmentDirectory>): void {
  for (const [node, copies] of listings) {
    const copy = copies.find(({ hasHoles }) => hasHoles);
    if (copy)
      throw refuseUnsupported(`a manifest of ${copy.segment} on ${node} declares lost offsets`);
  }
}

/** The copies that a salvage cannot list. Without them, the rest may be salvaged. */
export type Obstacle = { readonly topic: string } | { readonly segment: string };

/** `null` for a directory whose name is not that of a segment. */
export function topicOf(obstacle: Obstacle): string | null {
  return 'topic' in obstacle ? obstacle.topic : (parseSegmentName(obstacle.segment)?.topic ?? null);
}

export class ObstacleRefusal extends RefusedError {
  readonly obstacle: Obstacle;

  constructor(reason: string, obstacle: Obstacle) {
    const name = 'topic' in obstacle ? `topic ${obstacle.topic}` : obstacle.segment;
    const { code, message } = refuseSalvage(
      reason,
      `Restore ra/ from a backup, or move ${name} out of every log directory and export its records with malachi dump. ${BACKUP_LACKS}`,
    );
    super(code, message);
    this.obstacle = obstacle;
  }
}

/** For a contradiction between the log and one segment's directories. */
export function refuseSegment(segment: string, finding: string): RefusedError {
  return new ObstacleRefusal(`${segment} ${finding}`, { segment });
}

/** @param reason a complete clause that names the topic. */
export function refuseTopic(topic: string, reason: string): RefusedError {
  return new ObstacleRefusal(reason, { topic });
}

export function isRaftRefusal(error: unknown): error is RefusedError {
  return error instanceof RefusedError && error.code === 'ERAFT';
}
