/*
 * A plan whose result still forbids a start would only be advised again. Example: the members of a metadata group
 * that never elected a leader merge into an empty log, which no majority has committed.
 */
import { listOrCount } from '../../basics/counting.js';
import type { RefusedError } from '../../errors.js';
import { storesTopics } from '../../format/raft/groups.js';
import type { PlannedGroup } from '../plan/plan.js';
import type { StartDecision } from '../start/decide-start.js';
import { refuseRebuild, salvageIfPossible } from './histories.js';

export interface RebuildResult {
  /** The decision for the Raft state that the plan would install. */
  readonly start: Pick<StartDecision, 'order' | 'findings'>;
  readonly groups: readonly Pick<PlannedGroup, 'group' | 'entries'>[];
  readonly hasSegments: boolean;
  readonly isSalvage: boolean;
}

/** Returns `null` if the nodes could start after the plan. */
export function startRefusal(result: RebuildResult): RefusedError | null {
  const { start, groups, hasSegments, isSalvage } = result;
  if (start.order.kind !== 'forbidden') return null;
  const isEmpty = groups.every(({ group, entries }) => !storesTopics(group) || entries === 0);
  if (isEmpty && !hasSegments)
    return refuseRebuild(
      'no segment and no metadata entry was found, so there is nothing to rebuild. ' +
        'If the cluster has stored records, mount the correct volumes or restore a backup. ' +
        'If it failed its first boot, diagnose the volumes of all nodes without --plan-out and the Raft options',
    );
  const { withoutMajority, forgotten = [] } = start.order;
  const causes = [
    ...start.findings.slice(0, 1).map(({ message }) => message),
    ...(withoutMajority.length > 0
      ? [`no majority would have current state for ${listOrCount(withoutMajority, 'group')}`]
      : []),
    ...(forgotten.length > 0 ? [`it would not list ${listOrCount(forgotten, 'segment')}`] : []),
  ];
  return refuseRebuild(
    `${['the result would still forbid a start', ...causes.slice(0, 1)].join(': ')}. ` +
      'Give the volume of every node, or restore the Raft directories from a backup',
    isSalvage || !hasSegments ? {} : salvageIfPossible(groups.map(({ group }) => group)),
  );
}
