/* Undoes a plan on one host, from any point at which applying or undoing it was interrupted. */
import { basename, dirname, join } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import {
  TEMPORARY_SUFFIX,
  bestEffort,
  pathExists,
  removeIfExists,
  replaceFile,
} from '../../disk/durable.js';
import { removeTree } from '../../disk/tree.js';
import { removeTemporaryFiles } from '../../engine/commit/apply-file-changes.js';
import type { SpaceNeed } from '../../engine/commit/space.js';
import type { LockedVolume } from '../../engine/commit/write-session.js';
import { removeIfEmpty } from '../../engine/copies/copy-place.js';
import { findCopyBackups } from '../../engine/quarantine/backup-origin.js';
import { placedBackup } from '../../engine/quarantine/present-volumes.js';
import { readManifest } from '../../engine/quarantine/quarantine-manifest.js';
import { RAFT_LABEL, readRaftBackup } from '../../engine/quarantine/raft-backup.js';
import { restoreEntry } from '../../engine/quarantine/restore-entry.js';
import type { RunRecord } from '../../engine/quarantine/run-record.js';
import { recordUndo, undoneChangeOf } from '../../engine/quarantine/undo-record.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { RefusedError, StorageError, isExpected, orNull } from '../../errors.js';
import { FORMAT_MARKER } from '../../format/layout/names.js';
import { areSameFiles, countChanges } from '../../policy/plan/copy-files.js';
import type { NodePlan } from '../../policy/plan/plan.js';
import { hashCopy } from '../copy-contents.js';
import type { Requests, Responses } from '../messages.js';
import type { Agent } from './agent.js';
import { compareRaft } from './planned-raft.js';
import {
  comparePlan,
  makeNewRoot,
  withLock,
  type PlannedCopy,
  type PlannedRoot,
} from './planned-root.js';
import { readMarker } from './root-state.js';

export async function undo(agent: Agent, request: Requests['undo']): Promise<Responses['undo']> {
  const { disk } = agent;
  const { assumeUnused, plan } = request;
  makeNewRoot(agent, assumeUnused);
  const result = await withLock(agent, assumeUnused, async (volume) => {
    const planned = await comparePlan(agent, request, 'undo');
    const { copies, quarantine } = planned;
    const raft = compareRaft(agent, request, planned);
    const restoresRaft = raft !== undefined && raft.progress !== 'before';
    raft?.check(null, 'undo');
    const raftEntry = restoresRaft ? raft.entry : null;
    const changed = copies.filter(({ state }) => state !== 'before');
    const entries = changed.map((copy) => entryToUndo(disk, copy, quarantine));
    if (request.run) recordPlanUndo(agent, quarantine, request.run, entries, raftEntry);
    raft?.undo(volume);
    for (const copy of copies) {
      undoCopy(disk, volume, copy, planned);
      // The backups are redundant now. Removing them at once frees space for the next copy.
      for (const entry of findCopyBackups(disk, quarantine, copy).own) removeTree(disk, entry);
      if (copy.state !== 'before') agent.advance(1);
      await yieldToEventLoop();
    }
    restoreLayout(disk, planned, plan);
    // Other nodes on this host, and other runs, may still use these directories.
    if (countChanges(plan) > 0)
      for (const directory of [quarantine, dirname(quarantine)])
        bestEffort(() => removeIfEmpty(disk, directory));
    const used = raftEntry === null ? entries : [...entries, raftEntry];
    return {
      changedCopies: used.length,
      keptBackups: used.filter((entry) => pathExists(disk, entry)).length,
    };
  });
  // The lock was in the directory.
  if (plan.createsRoot) bestEffort(() => removeIfEmpty(disk, agent.target.root));
  return result;
}

/** Runs first, because the undo removes the entries that identify the undone runs. */
function recordPlanUndo(
  { disk, target: { node } }: Agent,
  quarantine: string,
  run: RunRecord,
  entries: readonly string[],
  raftEntry: string | null,
): void {
  const undone = entries.map((entry) =>
    undoneChangeOf({ entry, manifest: readManifest(disk, entry) }),
  );
  const backup = raftEntry !== null && orNull(() => readRaftBackup(disk, raftEntry), isExpected);
  if (backup && backup.run) undone.push({ node, segment: RAFT_LABEL, runId: backup.run.id });
  if (undone.length > 0) recordUndo(disk, quarantine, run, undone);
}

/** Restores a copy and verifies it. Without `volume`, only checks the backup and fills `forecast`. */
export function undoCopy(
  disk: Disk,
  volume: LockedVolume | null,
  copy: PlannedCopy,
  { quarantine, volumes }: PlannedRoot,
  forecast?: SpaceNeed[],
): void {
  const { directory, logRoot, plan } = copy;
  if (copy.state !== 'before') {
    const entry = entryToUndo(disk, copy, quarantine);
    // The plan determines the location, because the volume may have been mounted elsewhere.
    const manifest = { ...readManifest(disk, entry), directory, logRoot };
    volumes?.requireOwn('restore', placedBackup(entry, manifest));
    restoreEntry(disk, volume, entry, manifest, forecast);
    const pieces = manifest.files.flatMap(({ before }) => before?.piece ?? []);
    // The undo then removes the backup, unless it came from another path or volume.
    if (forecast && findCopyBackups(disk, quarantine, copy).own.includes(entry))
      forecast.push({ path: entry, bytes: -sumOf(pieces, ({ bytes }) => bytes) });
  }
  if (!volume) return;
  if (pathExists(disk, directory)) removeTemporaryFiles(disk, directory);
  if (plan.before === null) removeIfEmpty(disk, directory);
  if (copy.state === 'before' || areSameFiles(hashCopy(disk, directory, false), plan.before))
    return;
  const message = `${directory} does not match its original state after the undo: keep ${quarantine}`;
  throw new StorageError('ECHANGED', directory, message);
}

/** Returns the entry of the interrupted change, or else the latest complete one. */
function entryToUndo(disk: Disk, copy: PlannedCopy, quarantine: string): string {
  if (copy.marker) return copy.marker.entry;
  const entry = findCopyBackups(disk, quarantine, copy).usable.at(-1);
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
