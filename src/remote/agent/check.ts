import { randomBytes } from 'node:crypto';
import { basename, dirname, join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { hasUndoRecord } from '../../engine/quarantine/undo-record.js';
import {
  existingAncestor,
  volatileQuarantine,
} from '../../engine/quarantine/quarantine-durability.js';
import { SPACE_ADVICE, StorageError, isExpected, isStorageError, orNull } from '../../errors.js';
import {
  appendedFiles,
  countChanges,
  supersededFiles,
  writtenFiles,
} from '../../policy/advice/plan/copy-files.js';
import type { Requests, Responses } from '../messages.js';
import { volumeOf, type Agent } from './agent.js';
import { requireResumable } from './install.js';
import { readOwnRaft } from './inventory.js';
import {
  comparePlan,
  holdLock,
  stalePlan,
  type PlannedCopy,
  type PlannedRoot,
} from './planned-root.js';
import { compareRaft } from './planned-raft.js';
import { checkUndo } from './check-undo.js';
import { requireNoNewerRun } from './check-order.js';
import { copyOfEntry, entryPrefix } from '../../engine/quarantine/quarantine-name.js';
import { entriesIn, readManifest } from '../../engine/quarantine/quarantine-manifest.js';
import { requireUnlocked } from '../../disk/lock.js';
import { requireUnused } from '../../disk/in-use.js';
import { resolveRoot } from './root-state.js';
import {
  requireReplaceable,
  requireWritable,
  requireWritableInPlace,
} from '../../engine/commit/writable.js';
import { parseLogName } from '../../format/layout/names.js';
import type { LockedVolume } from '../../engine/commit/write-session.js';
import { measureSpace, occupied, type SpaceNeed } from '../../engine/commit/space.js';
import { spaceToInstall, spaceToResume } from './planned-space.js';
import { markerPathIn } from '../../engine/copies/plan-traces.js';
import { directoryNamesOf } from './raft-place.js';

/** Finds every reason to refuse before any host is changed. */
export async function checkPlan(
  agent: Agent,
  request: Requests['check'],
): Promise<Responses['check']> {
  const { disk } = agent;
  const { goal, dryRun, assumeStopped, readsRaft } = request;
  const isChanged = countChanges(request.plan) > 0;
  const inspect = async (volume: LockedVolume | null): Promise<Responses['check']> => {
    if (goal === 'undo') await requireNoNewerRun(agent, request);
    const planned = await comparePlan(agent, request, goal);
    const { root, quarantine, copies } = planned;
    const needs: SpaceNeed[] = [];
    if (goal === 'apply') {
      for (const copy of copies)
        needs.push(...spaceToResume(disk, copy, requireResumable(disk, copy)));
    }
    const removed = goal === 'undo' ? await checkUndo(disk, request, planned, needs) : undefined;
    const raft = compareRaft(agent, request, planned);
    const target = goal === 'apply' ? 'after' : 'before';
    const changesRaft = raft !== undefined && raft.progress !== target;
    // Even if nothing is left to do, the run takes the lock.
    if (isChanged) requireWritable(disk, agent.lacksRoot ? dirname(root) : root);
    if (changesRaft || copies.some(({ state }) => state !== target))
      requireWritableCopies(agent, planned, goal);
    const lacksBackups = goal === 'apply' && checkOwnChanges(disk, planned);
    const pending = goal === 'apply' ? copies.filter(({ state }) => state === 'before') : [];
    for (const copy of pending) needs.push(...spaceToInstall(disk, copy, quarantine));
    const backups = existingAncestor(disk, quarantine);
    const raftNeeds = (raft?.spaceNeeded(goal) ?? []).map((need) => ({
      ...need,
      isBackup: need.path === backups || need.path.startsWith(quarantine),
    }));
    const changes = goal === 'apply' ? [...needs, ...raftNeeds] : [...raftNeeds, ...needs];
    const needsMarker =
      request.plan.raft && (changesRaft || needs.length > 0) && markerPathIn(disk, root) === null;
    const space = measureSpace(
      disk,
      needsMarker ? [{ path: root, bytes: occupied(1) }, ...changes] : changes,
    );
    // The probes need space too. The controller reports a shortage.
    const fits = space.every(({ neededBytes, freeBytes }) => neededBytes <= freeBytes);
    if (fits) raft?.check(volume, goal);
    if (fits && goal === 'apply' && (changesRaft || pending.length > 0))
      requireUsableQuarantine(disk, backups, quarantine, dryRun);
    return {
      root,
      segments: planned.segments,
      directories: request.plan.raft && directoryNamesOf(agent, request.plan.raft),
      raftProgress: raft?.progress,
      lacksBackups: lacksBackups || raft?.lacksBackup === true,
      wasUndone: goal === 'undo' && pathExists(disk, quarantine) && hasUndoRecord(disk, quarantine),
      states: copies.map(({ state }) => state),
      removed,
      space,
      quarantine,
      volatileQuarantine: volatileQuarantine(disk, quarantine, [root]),
      raft: readsRaft ? readOwnRaft(agent) : [],
    };
  };
  // Without a log directory there is no lock, so nothing may be written.
  const volume =
    dryRun || agent.lacksRoot ? null : await lockIfNeeded(agent, assumeStopped, isChanged);
  if (volume) return inspect(volume);
  requireUnlocked(disk, resolveRoot(agent));
  requireUnused(disk, volumeOf(agent), assumeStopped);
  return inspect(null);
}

/** A node that the plan does not change needs no write access, so it is locked only if it can be. */
function lockIfNeeded(
  agent: Agent,
  assumeStopped: boolean,
  isChanged: boolean,
): Promise<LockedVolume | null> {
  return holdLock(agent, assumeStopped).catch((error: unknown) => {
    if (isChanged || !isStorageError(error)) throw error;
    return null;
  });
}

/** New files are created in each copy or its parent. */
function requireWritableCopies(
  { disk, lacksRoot }: Agent,
  { quarantine, backups, copies }: PlannedRoot,
  goal: 'apply' | 'undo',
): void {
  if (lacksRoot) return;
  const directories = copies.flatMap(({ directory, plan }) => [
    existingAncestor(disk, directory),
    ...(plan.before && plan.after ? [] : [dirname(directory)]),
  ]);
  for (const directory of new Set(directories)) requireWritable(disk, directory);
  for (const copy of copies) {
    if (goal === 'apply' && copy.state === 'before') requireWritableFiles(disk, copy);
    if (goal === 'apply') continue;
    // An undo removes the backups, or adds its record to them.
    for (const entry of backups.of(copy).own)
      for (const path of [quarantine, entry]) requireWritable(disk, path);
  }
}

/** Only the new bytes show whether other files can change in place. They are replaced if they are read-only. */
function requireWritableFiles(disk: Disk, { directory, plan }: PlannedCopy): void {
  for (const { name } of supersededFiles(plan)) requireReplaceable(disk, join(directory, name));
  const truncated = plan.action === 'truncate' ? writtenFiles(plan) : [];
  const logs = truncated.filter(({ name, bytes }) => bytes > 0 && parseLogName(name) !== null);
  for (const { name } of [...appendedFiles(plan), ...logs])
    requireWritableInPlace(disk, join(directory, name));
}

/**
 * Refuses a plan if another run has already made one of its changes. That run has the only backup, so
 * the plan could not be undone.
 *
 * @returns whether a copy was changed and has no backup in this quarantine.
 */
function checkOwnChanges(disk: Disk, { quarantine, copies }: PlannedRoot): boolean {
  const done = copies.filter(({ state }) => state === 'after');
  if (done.length === 0) return false;
  let lacksBackups = false;
  const entries = entriesIn(disk, dirname(quarantine));
  const byCopy = Map.groupBy(entries, (entry) => copyOfEntry(basename(entry)));
  for (const copy of done) {
    const backups = byCopy.get(entryPrefix(copy)) ?? [];
    if (backups.some((entry) => dirname(entry) === quarantine)) continue;
    const other = backups.find((entry) => {
      const manifest = orNull(() => readManifest(disk, entry), isExpected);
      return (
        manifest &&
        manifest.files.every(
          ({ name, after }) =>
            after?.sha256 === copy.plan.after?.find((file) => file.name === name)?.sha256,
        )
      );
    });
    if (other !== undefined)
      throw stalePlan(copy.directory, `another run has changed the copy (see ${other})`);
    lacksBackups = true;
  }
  return lacksBackups;
}

/** Permissions do not show every obstacle, so a real run also creates a directory. */
function requireUsableQuarantine(
  disk: Disk,
  directory: string,
  quarantine: string,
  dryRun: boolean,
): void {
  const probe = join(directory, `.malachi-probe-${randomBytes(6).toString('hex')}`);
  try {
    disk.checkWritable?.(directory);
    if (dryRun) return;
    disk.makeDirectory(probe);
    disk.removeDirectory(probe);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    const advice =
      SPACE_ADVICE[error.code] ?? 'set "quarantine" in the cluster file, or use --quarantine DIR';
    const message = `${quarantine}: cannot be used as the quarantine (${error.code}): ${advice}`;
    throw new StorageError(error.code, quarantine, message);
  }
}
