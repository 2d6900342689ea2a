import { number } from '../../basics/counting.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { toProblem } from '../../engine/runtime/problem.js';
import { RefusedError } from '../../errors.js';
import { groupName } from '../../policy/findings/consumer-groups.js';
import { gapsAfter } from '../../policy/metadata/consumer-gaps.js';
import {
  MAX_PADDING_RECORDS,
  isWithinPaddingLimit,
  type ConsumerGap,
} from '../../policy/model/consumer-gap.js';
import type { RepairTask } from '../../engine/assess/repair-task.js';
import type { PendingSegment } from './segment-result.js';

/** Reports the groups that are still beyond the end of an active segment after its repair. */
export function withConsumerGaps(
  pending: PendingSegment,
  { segment, reconstruction }: RepairTask,
  snapshot: Snapshot | null,
): PendingSegment {
  const { endBeforeCommit: end } = pending;
  if (end === undefined || !snapshot) return pending;
  const consumerGroups = gapsAfter(segment, end, snapshot);
  const refusals = consumerGroups
    .filter((gap) => reconstruction.fillLost === true && !isWithinPaddingLimit(gap))
    .map((gap) => toProblem(segment, paddingRefusal(gap)));
  return {
    ...pending,
    segment: { ...pending.segment, consumerGroups },
    problems: [...pending.problems, ...refusals],
  };
}

function paddingRefusal(gap: ConsumerGap): RefusedError {
  const { segment, committed, end } = gap;
  return new RefusedError(
    'EPADDING',
    `${segment}: refused to pad up to offset ${committed} for ${groupName(gap)}: the limit is ${number(MAX_PADDING_RECORDS)} placeholders. ` +
      `Stop the group's consumers, and commit offset ${end} for the group once the nodes are running`,
  );
}
