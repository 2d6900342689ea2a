/* The part of a host's check that precedes the undo of a plan: the backups, and the records to be removed. */
import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import type { SpaceNeed } from '../../engine/commit/space.js';
import { deviceOf, existingAncestor } from '../../engine/quarantine/quarantine-durability.js';
import { backupBytesOf } from '../../engine/quarantine/quarantine-manifest.js';
import { restoreEntry, type KeepRecords } from '../../engine/quarantine/restore-entry.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { isExpected, orNull } from '../../errors.js';
import { areSameFiles, segmentOf } from '../../policy/advice/plan/copy-files.js';
import type { NodePlan } from '../../policy/advice/plan/plan.js';
import type { PendingRemoval } from '../../policy/advice/plan/undo-removals.js';
import { hashCopy } from '../copy-contents.js';
import type { Requests, Responses } from '../messages.js';
import type { PlannedCopy, PlannedRoot } from './planned-root.js';
import { backupToUndo } from './undo.js';

/**
 * @param forecast receives the space that the undo needs.
 * @throws RefusedError if a copy cannot be undone.
 */
export async function checkUndo(
  disk: Disk,
  { plan, sources = { fromReplicas: [], fromDonors: [] } }: Requests['check'],
  planned: PlannedRoot,
  forecast: SpaceNeed[],
): Promise<Responses['check']['removed']> {
  const filled = new Set([...sources.fromReplicas, ...sources.fromDonors]);
  const removals: PendingRemoval[] = [];
  for (const copy of planned.copies.filter(({ state }) => state !== 'before')) {
    await yieldToEventLoop();
    const hasAddedRecords = filled.has(copy.segment) && copy.plan.action !== 'truncate';
    const removal = checkCopy(disk, copy, planned, hasAddedRecords, forecast);
    if (removal.records > 0 || removal.deleted) removals.push(removal);
  }

  const backups = existingAncestor(disk, planned.quarantine);
  return {
    removals,
    changedSources: await changedSources(disk, planned.root, plan, sources.fromReplicas),
    device: deviceOf(disk, backups),
    freeBytes: disk.freeBytes(backups, 'self'),
  };
}

function checkCopy(
  disk: Disk,
  copy: PlannedCopy,
  planned: PlannedRoot,
  hasAddedRecords: boolean,
  forecast: SpaceNeed[],
): PendingRemoval {
  const { entry, manifest } = backupToUndo(disk, copy, planned);

  let keptBytes = 0;
  const measure: KeepRecords = (_, removal) => {
    keptBytes = removal.bytes;
    return false;
  };
  const keep = hasAddedRecords ? measure : undefined;
  const { removed } = restoreEntry(disk, null, entry, manifest, { forecast, keep });

  // The undo then removes the backup, unless another volume may need it.
  const backupBytes = backupBytesOf(manifest);
  if (planned.backups.of(copy).redundant.includes(entry)) {
    forecast.push({ path: entry, bytes: -backupBytes });
  }

  return {
    segment: copy.segment,
    records: removed ? removed.records : 0,
    deleted: copy.plan.before === null,
    keptBytes,
    backupBytes,
  };
}

/**
 * Reads the unchanged copies that may have supplied the plan's records. Their stamps are not enough, because
 * rot changes no stamp. The check has already read each copy that the plan changes, and its backup.
 */
async function changedSources(
  disk: Disk,
  root: string,
  { copies }: NodePlan,
  segments: readonly string[],
): Promise<string[]> {
  const wanted = new Set(segments);
  const changed: string[] = [];
  for (const copy of copies) {
    if (copy.action !== 'none' || !wanted.has(segmentOf(copy))) continue;

    await yieldToEventLoop();
    const files = orNull(() => hashCopy(disk, join(root, copy.path), false), isExpected);
    if (!areSameFiles(files, copy.before)) changed.push(segmentOf(copy));
  }
  return changed;
}
