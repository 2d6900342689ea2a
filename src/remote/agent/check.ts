import { randomBytes } from 'node:crypto';
import { basename, dirname, join } from 'node:path';
import { sumOf, groupBy } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { requireFreeSpace } from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import {
  existingAncestor,
  volatileQuarantine,
} from '../../engine/quarantine/quarantine-durability.js';
import { StorageError, isExpected, orNull } from '../../errors.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import {
  appendedFiles,
  bytesToWrite,
  replacedFiles,
  supersededFiles,
  writtenFiles,
  COPY_OVERHEAD_BYTES,
} from '../../policy/plan/copy-files.js';
import type { FileContents } from '../../policy/plan/plan.js';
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
import { undoCopy } from './undo.js';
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
import { findCopyBackups } from '../../engine/quarantine/backup-origin.js';
import { parseLogName } from '../../format/layout/names.js';
import type { LockedVolume } from '../../engine/commit/write-session.js';

const UNCHANGED = 'nothing was changed';

/** Finds every reason to refuse before any host is changed. */
export function check(agent: Agent, request: Requests['check']): Promise<Responses['check']> {
  const { disk } = agent;
  const { goal, dryRun, assumeUnused, readsRaft } = request;
  const inspect = async (volume: LockedVolume | null): Promise<Responses['check']> => {
    const planned = await comparePlan(agent, request, goal);
    const { root, quarantine, copies } = planned;
    for (const copy of copies) {
      if (goal === 'apply') requireResumable(disk, copy);
      else undoCopy(disk, null, copy, quarantine);
    }
    const raft = compareRaft(agent, request.plan.raft, planned);
    const target = goal === 'apply' ? 'after' : 'before';
    const changesRaft = raft !== undefined && raft.progress !== target;
    if (changesRaft || copies.some(({ state }) => state !== target))
      requireWritableCopies(agent, planned, goal);
    const lacksBackups = goal === 'apply' && checkOwnChanges(disk, planned);
    if (goal === 'apply') requireRoom(disk, planned, dryRun);
    raft?.check(volume, goal);
    if (goal === 'apply' && changesRaft)
      requireUsableQuarantine(disk, existingAncestor(disk, quarantine), quarantine, dryRun);
    return {
      root,
      segments: planned.segments,
      raftProgress: raft?.progress,
      lacksBackups: lacksBackups || raft?.lacksBackup === true,
      states: copies.map(({ state }) => state),
      quarantine,
      volatileQuarantine: volatileQuarantine(disk, quarantine, [root]),
      raft: readsRaft ? readOwnRaft(agent) : [],
    };
  };
  // Without a log directory there is no lock, so nothing may be written.
  if (!dryRun && !agent.lacksRoot) return holdLock(agent, assumeUnused).then(inspect);
  requireUnlocked(disk, resolveRoot(agent));
  requireUnused(disk, volumeOf(agent), assumeUnused);
  return inspect(null);
}

/** The lock is created in the log directory, and new files in each copy or its parent. */
function requireWritableCopies(
  { disk, lacksRoot }: Agent,
  { root, quarantine, copies }: PlannedRoot,
  goal: 'apply' | 'undo',
): void {
  if (lacksRoot) return requireWritable(disk, dirname(root));
  const directories = copies.flatMap(({ directory, plan }) => [
    existingAncestor(disk, directory),
    ...(plan.before && plan.after ? [] : [dirname(directory)]),
  ]);
  for (const directory of new Set([root, ...directories])) requireWritable(disk, directory);
  for (const copy of copies) {
    if (goal === 'apply' && copy.state === 'before') requireWritableFiles(disk, copy);
    if (goal === 'apply') continue;
    // An undo removes the backups.
    for (const entry of findCopyBackups(disk, quarantine, copy).own)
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
  const byCopy = groupBy(entries, (entry) => copyOfEntry(basename(entry)));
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

/** Copies are changed one at a time, so only one copy's old and new files exist together. */
function requireRoom(disk: Disk, { root, quarantine, copies }: PlannedRoot, dryRun: boolean): void {
  const pending = copies.filter(({ state }) => state === 'before');
  if (pending.length === 0) return;
  const backups = existingAncestor(disk, quarantine);
  const deviceOf = (path: string) => disk.stat(path).identity.split(':')[0];
  const isSameDevice = deviceOf(root) === deviceOf(backups);
  const bytesOf = (files: readonly FileContents[]): number => sumOf(files, ({ bytes }) => bytes);
  let [growth, peak, backupBytes] = [0, 0, 0];
  for (const copy of pending) {
    const backup = COPY_OVERHEAD_BYTES + bytesToBackUp(disk, copy);
    backupBytes += backup;
    growth += bytesToWrite(copy.plan) + linkedBytes(copy) + (isSameDevice ? backup : 0);
    peak = Math.max(peak, growth);
    growth -= bytesOf(replacedFiles(copy.plan));
  }
  requireFreeSpace(
    disk,
    root,
    peak,
    `for the new files${isSameDevice ? ' and backups' : ''}`,
    UNCHANGED,
  );
  if (!isSameDevice) requireFreeSpace(disk, backups, backupBytes, 'for the quarantine', UNCHANGED);
  requireUsableQuarantine(disk, backups, quarantine, dryRun);
}

/** A hard-linked file gets a private copy before anything is appended. */
function linkedBytes({ plan, presentFiles }: PlannedCopy): number {
  const appended = new Set(appendedFiles(plan).map(({ name }) => name));
  const files = presentFiles.filter(({ name, linkCount }) => linkCount > 1 && appended.has(name));
  return sumOf(files, ({ sizeBytes }) => sizeBytes);
}

/** The quarantine does not store blank tails. */
function bytesToBackUp(disk: Disk, { directory, plan }: PlannedCopy): number {
  return sumOf(replacedFiles(plan), ({ name }) =>
    withFile(disk, join(directory, name), (file) => writtenEnd(new TolerantSource(file), 0)),
  );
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
    const message = `${quarantine}: cannot be used as the quarantine (${error.code}): set "quarantine" in the cluster file, or use --quarantine DIR`;
    throw new StorageError(error.code, quarantine, message);
  }
}
