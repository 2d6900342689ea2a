import { randomBytes } from 'node:crypto';
import { basename, dirname, join, resolve } from 'node:path';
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
  COPY_OVERHEAD_BYTES,
} from '../../policy/plan/copy-files.js';
import type { FileContents } from '../../policy/plan/plan.js';
import type { Requests, Responses } from '../messages.js';
import type { Agent } from './agent.js';
import { requireResumable } from './install.js';
import { readOwnRaft } from './inventory.js';
import {
  comparePlan,
  withLock,
  stalePlan,
  type PlannedCopy,
  type PlannedRoot,
} from './planned-root.js';
import { RaftSwap } from './swap-raft.js';
import { undoCopy } from './undo.js';
import { copyOfEntry, entryPrefix } from '../../engine/quarantine/quarantine-name.js';
import { entriesIn, readManifest } from '../../engine/quarantine/quarantine-manifest.js';
import { requireUnlocked } from '../../disk/lock.js';
import { requireUnused } from '../../disk/in-use.js';
import { resolveRoot } from './root-state.js';

const UNCHANGED = 'nothing was changed';

/** Finds every reason to refuse before any host is changed. */
export function check(agent: Agent, request: Requests['check']): Promise<Responses['check']> {
  const { disk } = agent;
  const { goal, dryRun, assumeUnused, readsRaft } = request;
  const inspect = async (): Promise<Responses['check']> => {
    const planned = await comparePlan(agent, request, goal);
    const { root, quarantine, copies } = planned;
    for (const copy of copies) {
      if (goal === 'apply') requireResumable(disk, copy);
      else undoCopy(disk, copy, quarantine, { apply: false, assumeUnused });
    }
    if (copies.some(({ state }) => state !== (goal === 'apply' ? 'after' : 'before')))
      requireWritableCopies(agent, planned);
    if (goal === 'apply') {
      requireOwnChanges(disk, planned);
      requireRoom(disk, planned, dryRun);
    }
    const swap = request.plan.raft && new RaftSwap(agent, request.plan.raft, quarantine);
    swap?.check(goal);
    const raftProgress = request.plan.raft?.after ? swap?.progress : undefined;
    if (goal === 'apply' && raftProgress && raftProgress !== 'after')
      requireWritable(disk, existingAncestor(disk, quarantine), quarantine, dryRun);
    return {
      raftProgress,
      states: copies.map(({ state }) => state),
      quarantine,
      volatileQuarantine: volatileQuarantine(disk, quarantine, [root]),
      raft: readsRaft ? readOwnRaft(agent) : [],
    };
  };
  if (!dryRun || agent.lacksRoot) return withLock(agent, assumeUnused, inspect);
  requireUnlocked(disk, resolveRoot(agent));
  requireUnused(disk, { root: resolve(agent.target.root) }, assumeUnused);
  return inspect();
}

/** The lock is created in the log directory, and new files in each copy or its parent. */
function requireWritableCopies({ disk, lacksRoot }: Agent, { root, copies }: PlannedRoot): void {
  if (lacksRoot) return disk.checkWritable?.(dirname(root));
  const directories = copies.map(({ directory }) => existingAncestor(disk, directory));
  for (const directory of new Set([root, ...directories])) disk.checkWritable?.(directory);
}

/**
 * Refuses a plan if another run has already made one of its changes. That run has the only backup, so
 * the plan could not be undone.
 */
function requireOwnChanges(disk: Disk, { quarantine, copies }: PlannedRoot): void {
  const done = copies.filter(({ state }) => state === 'after');
  if (done.length === 0) return;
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
  }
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
  requireWritable(disk, backups, quarantine, dryRun);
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
function requireWritable(disk: Disk, directory: string, quarantine: string, dryRun: boolean): void {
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
