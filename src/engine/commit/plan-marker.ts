/* Writes and removes the marker of a plan that changes the Raft state. */
import { join } from 'node:path';
import { renderJson } from '../../json/json-output.js';
import type { Disk } from '../../disk/disk.js';
import { TEMPORARY_SUFFIX, bestEffort, removeIfExists, replaceFile } from '../../disk/durable.js';
import type { PlanMarker } from '../../policy/advice/plan/interrupted-plan.js';
import { PLAN_MARKER, readPlanMarker } from '../copies/plan-traces.js';
import type { LockedVolume } from './write-session.js';

export function writePlanMarker(disk: Disk, { root }: LockedVolume, marker: PlanMarker): void {
  const text = renderJson('plan-marker', marker);
  const write = (): void => replaceFile(disk, join(root, PLAN_MARKER), Buffer.from(text));
  // The marker of an earlier run is enough, so a full volume does not prevent an undo.
  if (readPlanMarker(disk, root)?.plan === marker.plan) bestEffort(write);
  else write();
}

export function removePlanMarker(disk: Disk, { root }: LockedVolume): void {
  for (const suffix of [TEMPORARY_SUFFIX, ''])
    removeIfExists(disk, join(root, PLAN_MARKER + suffix));
  disk.syncDirectory(root);
}
