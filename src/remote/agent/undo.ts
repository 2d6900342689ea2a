/* Undoes a plan on one host, from any point at which applying or undoing it was interrupted. */
import { basename, dirname, join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import {
  TEMPORARY_SUFFIX,
  bestEffort,
  pathExists,
  removeIfExists,
  replaceFile,
} from '../../disk/durable.js';
import { removeTree } from '../../disk/tree.js';
import { removeLeftovers } from '../../engine/commit/apply-file-changes.js';
import type { WriteOptions } from '../../engine/commit/change-copy.js';
import { removeIfEmpty } from '../../engine/copies/copy-place.js';
import { MANIFEST_NAME, readManifest } from '../../engine/quarantine/quarantine-manifest.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { RefusedError, StorageError, unlessMissing, isExpected, orNull } from '../../errors.js';
import { FORMAT_MARKER } from '../../format/layout/names.js';
import { restoreEntry } from '../../engine/quarantine/restore-entry.js';
import { areSameFiles, countChanges } from '../../policy/plan/copy-files.js';
import type { NodePlan } from '../../policy/plan/plan.js';
import { hashCopy } from '../copy-contents.js';
import type { Requests, Responses } from '../messages.js';
import type { Agent } from './agent.js';
import { comparePlan, withLock, type PlannedCopy, type PlannedRoot } from './planned-root.js';
import { RaftSwap } from './swap-raft.js';
import { readMarker } from './root-state.js';
import type { RunRecord } from '../../engine/quarantine/run-record.js';
import { copyOfEntry, entryPrefix } from '../../engine/quarantine/quarantine-name.js';
import { recordUndo, undoneChangeOf } from '../../engine/quarantine/undo-record.js';
import { RAFT_LABEL, raftBackupOf, readRaftBackup } from '../../engine/quarantine/raft-backup.js';

export async function undo(agent: Agent, request: Requests['undo']): Promise<Responses['undo']> {
  const { disk } = agent;
  const { assumeUnused, plan } = request;
  const result = await withLock(agent, assumeUnused, async () => {
    const planned = await comparePlan(agent, request, 'undo');
    const { copies, quarantine } = planned;
    const swap = plan.raft && new RaftSwap(agent, plan.raft, quarantine);
    const restoresRaft = swap !== undefined && swap.progress !== 'before';
    swap?.check('undo');
    if (request.run) recordPlanUndo(agent, planned, request.run, restoresRaft);
    swap?.undo();
    for (const copy of copies) {
      undoCopy(disk, copy, quarantine, { apply: true, assumeUnused });
      // The backups are redundant now. Removing them at once frees space for the next copy.
      for (const entry of entriesOf(disk, copy, quarantine)) removeTree(disk, entry);
      if (copy.state !== 'before') agent.advance(1);
      await yieldToEventLoop();
    }
    restoreLayout(disk, planned, plan);
    // Other nodes on this host, and other runs, may still use these directories.
    if (countChanges(plan) > 0)
      for (const directory of [quarantine, dirname(quarantine)])
        bestEffort(() => removeIfEmpty(disk, directory));
    const changed = copies.filter(({ state }) => state !== 'before');
    return { changedCopies: changed.length + (restoresRaft ? 1 : 0) };
  });
  // The lock was in the directory.
  if (plan.createsRoot && !agent.lacksRoot)
    bestEffort(() => removeIfEmpty(disk, agent.target.root));
  return result;
}

/** Runs first, because the undo removes the entries that identify the undone runs. */
function recordPlanUndo(
  { disk, target: { node } }: Agent,
  { copies, quarantine }: PlannedRoot,
  run: RunRecord,
  restoresRaft: boolean,
): void {
  const changed = copies.filter(({ state }) => state !== 'before');
  const undone = changed.map((copy) => {
    const entry = entryToUndo(disk, copy, quarantine);
    return undoneChangeOf({ entry, manifest: readManifest(disk, entry) });
  });
  const backup =
    restoresRaft && orNull(() => readRaftBackup(disk, raftBackupOf(quarantine, node)), isExpected);
  if (backup && backup.run) undone.push({ node, segment: RAFT_LABEL, runId: backup.run.id });
  if (undone.length > 0) recordUndo(disk, quarantine, run, undone);
}

/** Restores a copy and verifies it. A dry run only checks that the backup is usable. */
export function undoCopy(
  disk: Disk,
  copy: PlannedCopy,
  quarantine: string,
  options: WriteOptions,
): void {
  const { directory, logRoot, plan } = copy;
  if (copy.state !== 'before') {
    const entry = entryToUndo(disk, copy, quarantine);
    // The plan determines the location, because the volume may have been mounted elsewhere.
    const manifest = { ...readManifest(disk, entry), directory, logRoot };
    restoreEntry(disk, entry, manifest, options);
  }
  if (!options.apply) return;
  if (pathExists(disk, directory)) removeLeftovers(disk, directory);
  if (plan.before === null) removeIfEmpty(disk, directory);
  if (copy.state === 'before' || areSameFiles(hashCopy(disk, directory, false), plan.before))
    return;
  const message = `${directory} does not match its original state after the undo: keep ${quarantine}`;
  throw new StorageError('ECHANGED', directory, message);
}

/** Oldest first. Includes entries whose backup was interrupted. */
function entriesOf(disk: Disk, copy: PlannedCopy, quarantine: string): string[] {
  const prefix = entryPrefix(copy);
  return (unlessMissing(() => disk.readDirectory(quarantine)) ?? []).flatMap(({ name }) =>
    copyOfEntry(name) === prefix ? join(quarantine, name) : [],
  );
}

/** Returns the entry of the interrupted change, or else the latest complete one. */
function entryToUndo(disk: Disk, copy: PlannedCopy, quarantine: string): string {
  if (copy.marker) return copy.marker.entry;
  const entry = entriesOf(disk, copy, quarantine).findLast((path) =>
    pathExists(disk, join(path, MANIFEST_NAME)),
  );
  if (entry !== undefined) return entry;
  throw new RefusedError(
    'ENOCOPY',
    `${copy.directory}: refused, ${quarantine} has no backup of this copy: undo any later plan first, and use the same quarantine as for apply. A pruned plan cannot be undone`,
  );
}

/** Reverts the format marker and removes the shard directories that the plan created. */
function restoreLayout(disk: Disk, { root, copies }: PlannedRoot, plan: NodePlan): void {
  const marker = join(root, FORMAT_MARKER);
  if (plan.upgradesFormat) {
    removeIfExists(disk, marker + TEMPORARY_SUFFIX);
    if (plan.format === null) removeIfExists(disk, marker);
    else if (readMarker(disk, root, FORMAT_MARKER) !== plan.format)
      replaceFile(disk, marker, Buffer.from(plan.format, 'latin1'));
    disk.syncDirectory(root);
  }
  for (const parent of new Set(copies.map(({ directory }) => dirname(directory))))
    if (parent !== root && !plan.shards.includes(basename(parent))) removeIfEmpty(disk, parent);
}
