/* The procedures that mark a volume for the duration of a plan, and describe it after an interruption. */
import { dirname, join, resolve } from 'node:path';
import { TEMPORARY_SUFFIX, bestEffort, pathExists, realDirectory } from '../../disk/durable.js';
import { activityOn } from '../../engine/cluster/running-nodes.js';
import { removePlanMarker, writePlanMarker } from '../../engine/commit/plan-marker.js';
import { removeIfEmpty } from '../../engine/copies/copy-place.js';
import {
  PLAN_MARKER,
  markerPathIn,
  raftEntriesAt,
  readPlanMarker,
} from '../../engine/copies/plan-traces.js';
import { RAFT_STATE, findRaftBackups } from '../../engine/quarantine/raft-backup.js';
import { digestAt } from '../../engine/raft/raft-tree.js';
import { describeMembers } from '../../engine/raft/sibling-directories.js';
import { RefusedError, isExpected, orNull } from '../../errors.js';
import type { PlanMarker } from '../../policy/advice/plan/interrupted-plan.js';
import type { Requests, Responses } from '../messages.js';
import { volumeOf, type Agent } from './agent.js';
import { holdLock, makeNewRoot, withLock } from './planned-root.js';
import { raftPlaceOf } from './raft-place.js';
import { heldLocks } from '../../engine/copies/held-locks.js';

export async function mark(agent: Agent, request: Requests['mark']): Promise<Responses['mark']> {
  makeNewRoot(agent, request.assumeStopped);
  writePlanMarker(agent.disk, await holdLock(agent, request.assumeStopped), request.marker);
  return {};
}

export async function unmark(
  agent: Agent,
  { assumeStopped, removesRoot }: Requests['unmark'],
): Promise<Responses['unmark']> {
  const { disk, target } = agent;
  const paths = ['', TEMPORARY_SUFFIX].map((suffix) => join(target.root, PLAN_MARKER + suffix));
  if (paths.some((path) => pathExists(disk, path)))
    await withLock(agent, assumeStopped, (volume) =>
      Promise.resolve(removePlanMarker(disk, volume)),
    );
  if (removesRoot) bestEffort(() => removeIfEmpty(disk, target.root));
  return {};
}

/** @throws RefusedError `ELOCKED`, because the traces may then be those of a running plan. */
export function traces(agent: Agent): Promise<Responses['traces']> {
  const { disk, target } = agent;
  const [lock] = heldLocks(disk, [target.root]);
  if (lock) throw new RefusedError(lock.code, lock.message);
  const marker = readPlanMarker(disk, target.root);
  const entries = raftEntriesAt(disk, volumeOf(agent)).map(({ path, role }) => ({
    path,
    role,
    ...describeMembers(disk, path),
    digest: orNull(() => digestAt(disk, path), isExpected),
  }));
  return Promise.resolve({
    markerPath: markerPathIn(disk, target.root),
    marker,
    entries,
    hasBackup: marker !== null && hasBackup(agent, marker),
    isRunning: activityOn(disk, volumeOf(agent)) === 'running',
  });
}

function hasBackup(agent: Agent, { plan, node, quarantine }: PlanMarker): boolean {
  const { disk, target } = agent;
  const place = resolve(dirname(realDirectory(disk, target.root) ?? target.root), quarantine, plan);
  // The marker shows that the plan ran here, even if the volume has been copied since.
  const find = () => findRaftBackups(disk, place, node, raftPlaceOf(agent).directory, null).own;
  return orNull(() => pathExists(disk, join(find(), RAFT_STATE)), isExpected) === true;
}
