import { RefusedError } from '../../../errors.js';
import { parseSegmentName } from '../../../format/layout/names.js';
import { BACKUP_LACKS } from '../../common/old-raft-state.js';

const RESTORE_RAFT = `Restore ra/ from a backup. malachi dump can read the records without it. ${BACKUP_LACKS}`;

/** Ends a clause about sharded clusters or batch segments. */
export const UNVERIFIABLE_REASON = 'because the result cannot be checked on a real node';

export function refuseSalvage(reason: string, advice = RESTORE_RAFT): RefusedError {
  return new RefusedError('ERAFT', `refused to salvage the Raft state: ${reason}. ${advice}`);
}

/** The copies that a salvage cannot list. Without them, the rest may be salvaged. */
export type Obstacle =
  | {
      readonly topic: string;
      /** The ranges from this one on fit a topic of their own, so the lower ones may belong to a deleted topic. */
      readonly laterFrom?: number | undefined;
    }
  | { readonly segment: string };

/** `null` for a directory whose name is not that of a segment. */
export function topicOf(obstacle: Obstacle): string | null {
  return 'topic' in obstacle ? obstacle.topic : (parseSegmentName(obstacle.segment)?.topic ?? null);
}

/** Names a topic, or only its ranges below `end`. */
export function topicPart(topic: string, end?: number): string {
  return end === undefined ? `topic ${topic}` : `the ranges of topic ${topic} below r${end}`;
}

export class ObstacleRefusal extends RefusedError {
  readonly obstacle: Obstacle;

  constructor(reason: string, obstacle: Obstacle) {
    const name =
      'topic' in obstacle ? topicPart(obstacle.topic, obstacle.laterFrom) : obstacle.segment;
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
export function refuseTopic(topic: string, reason: string, laterFrom?: number): RefusedError {
  if (laterFrom === undefined) return new ObstacleRefusal(reason, { topic });
  const guess = `It may have been deleted, and created again at r${laterFrom}`;
  return new ObstacleRefusal(`${reason}. ${guess}`, { topic, laterFrom });
}

export function isRaftRefusal(error: unknown): error is RefusedError {
  return error instanceof RefusedError && error.code === 'ERAFT';
}
