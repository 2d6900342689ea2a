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
import type { PlannedSegment } from './segment-result.js';

/** Reports the groups that are still beyond the end of an active segment after its repair. */
export function withConsumerGaps(
  plan: PlannedSegment,
  { segment, remaking }: RepairTask,
  snapshot: Snapshot | null,
): PlannedSegment {
  const { endBeforeCommit: end } = plan;
  if (end === undefined || !snapshot) return plan;
  const consumerGroups = gapsAfter(segment, end, snapshot);
  const refusals = consumerGroups
    .filter((gap) => remaking.fillLost === true && !isWithinPaddingLimit(gap))
    .map((gap) => toProblem(segment, paddingRefusal(gap)));
  return {
    ...plan,
    segment: { ...plan.segment, consumerGroups },
    problems: [...plan.problems, ...refusals],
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
