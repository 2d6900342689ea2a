/*
 * A plan whose result still forbids a start would only be advised again. Example: the members of a metadata group
 * that never elected a leader merge into an empty log, which no majority has committed.
 */
import { listOrCount } from '../../../basics/counting.js';
import type { RefusedError } from '../../../errors.js';
import type { StartDecision } from '../../nodes/start/decide-start.js';
import { hasNothingToRebuild, type FirstBootFacts } from '../../nodes/start/first-boot.js';
import { refuseRebuild } from './histories.js';
import { BACKUP_LACKS } from '../../common/old-raft-state.js';

/** Explains why no plan is written. The arguments describe the Raft state that the plan would install. */
export function refuseForbiddenResult(
  { order, findings }: Pick<StartDecision, 'order' | 'findings'>,
  remains: Pick<FirstBootFacts, 'directories' | 'volumes'>,
): RefusedError {
  if (hasNothingToRebuild(remains))
    return refuseRebuild(
      'no segment and no metadata entry was found, so there is nothing to rebuild. ' +
        'If the cluster has stored records, mount the correct volumes or restore a backup. ' +
        'If it failed its first boot, diagnose the volumes of all nodes without --plan-out and the Raft options',
    );
  const groups = order.kind === 'forbidden' ? order.withoutMajority : [];
  const cause =
    findings[0]?.message ??
    (groups.length > 0 &&
      `no majority would have current state for ${listOrCount(groups, 'group')}`);
  return refuseRebuild(
    `the result would still forbid a start${cause ? `: ${cause}` : ''}. ` +
      `Give the volume of every node, or restore the Raft directories from a backup. ${BACKUP_LACKS}`,
  );
}
