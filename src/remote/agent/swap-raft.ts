/*
 * Replaces a node's Raft directory, and puts it back. The new directory is built beside the old one and
 * swapped in by two renames. The old one then moves to the quarantine.
 *
 * There is no journal. `staged` is always disposable, and `superseded` and the backup are always complete,
 * so the directories that exist show how far an interrupted run got.
 */
import { dirname, join } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import { applyAccess, type FileAccess } from '../../disk/access.js';
import type { Disk } from '../../disk/disk.js';
import { bestEffort, pathExists, requireFreeSpace, writeFully } from '../../disk/durable.js';
import { copyTreeExactly, makeDirectoryWith, removeTree } from '../../disk/tree.js';
import { removeIfEmpty } from '../../engine/copies/copy-place.js';
import { existingAncestor } from '../../engine/quarantine/quarantine-durability.js';
import {
  RAFT_STATE,
  raftBackupOf,
  recordRaftBackup,
  removeRaftBackup,
} from '../../engine/quarantine/raft-backup.js';
import type { RunRecord } from '../../engine/quarantine/run-record.js';
import { RefusedError, StorageError, hasCode, orNull, unlessMissing } from '../../errors.js';
import { blocksOf } from '../../policy/plan/copy-files.js';
import type { RaftPlan, RaftTree } from '../../policy/plan/plan.js';
import type { RaftProgress } from '../messages.js';
import { digestAt, treeDigest } from '../raft-tree.js';
import type { Agent } from './agent.js';
import { stalePlan } from './planned-root.js';
import { raftPlaceOf, type RaftPlace } from './raft-place.js';

export class RaftSwap {
  readonly progress: RaftProgress;
  readonly #agent: Agent;
  readonly #disk: Disk;
  readonly #plan: RaftPlan;
  readonly #place: RaftPlace;
  /** The quarantine entry, and the old directory in it. */
  readonly #entry: string;
  readonly #backup: string;

  /** @throws RefusedError `EOUTDATED` if anything but this plan has changed the Raft directory. */
  constructor(agent: Agent, plan: RaftPlan, quarantine: string) {
    this.#agent = agent;
    this.#disk = agent.disk;
    this.#plan = plan;
    this.#place = raftPlaceOf(agent);
    this.#entry = raftBackupOf(quarantine, agent.target.node);
    this.#backup = join(this.#entry, RAFT_STATE);
    this.progress = this.#compare();
  }

  #compare(): RaftProgress {
    const { before, after } = this.#plan;
    const { directory, superseded } = this.#place;
    const [current, old] = [directory, superseded].map((path) => digestAt(this.#disk, path));
    if (old === null && current === before) return 'before';
    if (after && (old === null || old === before)) {
      if (current === treeDigest(after)) return old === null ? 'after' : 'archiving';
      if (current === null && old !== null) return 'swapping';
    }
    throw stalePlan(directory, 'the Raft state has changed since the plan was made');
  }

  /** Makes every check that needs no write. */
  check(goal: 'apply' | 'undo'): void {
    const [disk, { before, after }, { directory }] = [this.#disk, this.#plan, this.#place];
    if (!after || this.progress === (goal === 'apply' ? 'after' : 'before')) return;
    const parent = existingAncestor(disk, dirname(directory));
    disk.checkWritable?.(parent);
    if (goal === 'undo') {
      if (this.progress === 'after' && before !== null && digestAt(disk, this.#backup) !== before)
        throw new RefusedError(
          'ENOCOPY',
          `${directory}: refused, ${this.#entry} has no intact backup of this directory: use the same quarantine as for apply. A pruned plan cannot be undone`,
        );
      return;
    }
    const deviceOf = (path: string) => disk.stat(path).identity.split(':')[0];
    if (pathExists(disk, directory) && deviceOf(directory) !== deviceOf(parent))
      throw new RefusedError(
        'ERAFT',
        `${directory}: refused, a mount point cannot be replaced. Mount its parent instead`,
      );
    const bytes = sumOf(after.files, (file) => file.bytes);
    requireFreeSpace(disk, parent, bytes, 'for the Raft directory', 'nothing was changed');
  }

  /** Receives the blocks of the new files, unless the new directory is already in place. */
  async install(run: RunRecord | undefined): Promise<void> {
    const [disk, { before, after }] = [this.#disk, this.#plan];
    const { directory, staged, superseded } = this.#place;
    if (!after) return;
    this.#removeStaged();
    if (this.progress === 'after') return;
    recordRaftBackup(disk, this.#entry, { run, node: this.#agent.target.node, directory });
    if (this.progress !== 'archiving') {
      await this.#build(after);
      if (pathExists(disk, directory)) this.#rename(directory, superseded);
      this.#rename(staged, directory);
    }
    if (before === null) return;
    if (!pathExists(disk, this.#backup))
      this.#transfer(superseded, this.#backup, `${this.#backup}.tmp`);
    if (pathExists(disk, superseded)) this.#rename(superseded, staged);
    this.#removeStaged();
  }

  undo(): void {
    const [disk, { before, after, hasParent }] = [this.#disk, this.#plan];
    const { directory, staged, superseded } = this.#place;
    if (!after) return;
    this.#removeStaged();
    if (this.progress === 'after' && before !== null)
      this.#transfer(this.#backup, superseded, staged);
    if (this.progress === 'after' || this.progress === 'archiving') this.#rename(directory, staged);
    if (pathExists(disk, superseded)) this.#rename(superseded, directory);
    this.#removeStaged();
    if (!hasParent) bestEffort(() => removeIfEmpty(disk, dirname(directory)));
    removeRaftBackup(disk, this.#entry);
  }

  async #build(tree: RaftTree): Promise<void> {
    const disk = this.#disk;
    const { directory, staged } = this.#place;
    const accessOf = this.#accessRule();
    if (!pathExists(disk, dirname(directory))) {
      makeDirectoryWith(disk, dirname(directory), accessOf('', 'directory'));
      disk.syncDirectory(dirname(dirname(directory)));
    }
    const directories = ['', ...tree.directories];
    for (const path of directories)
      makeDirectoryWith(disk, join(staged, path), accessOf(path, 'directory'));
    for (const file of tree.files) {
      const fd = disk.open(join(staged, file.path), 'create');
      try {
        applyAccess(disk, fd, accessOf(file.path, 'file'));
        for (const { position } of blocksOf(file))
          writeFully(disk, fd, await this.#agent.receive(), position);
        disk.sync(fd);
      } finally {
        disk.close(fd);
      }
    }
    for (const path of directories) disk.syncDirectory(join(staged, path));
    this.#verify(staged, treeDigest(tree));
  }

  /** A path keeps its owner and permissions. A new path gets those of its neighbours, or is private. */
  #accessRule(): (path: string, kind: 'file' | 'directory') => FileAccess {
    const disk = this.#disk;
    const old = this.progress === 'swapping' ? this.#place.superseded : this.#place.directory;
    const { owner } = this.#plan;
    return (path, kind) => {
      const names = kind === 'directory' ? [path, ''] : [path, 'names.dets', 'meta.dets'];
      for (const aclSource of names.map((name) => join(old, name))) {
        const stat = unlessMissing(() => disk.lstat(aclSource));
        if (stat?.kind === kind) return { ...stat, aclSource };
      }
      return { ...owner, permissions: kind === 'directory' ? 0o700 : 0o600 };
    };
  }

  /** Moves the old directory. Across file systems, makes a verified copy and leaves the source. */
  #transfer(from: string, to: string, temporary: string): void {
    const disk = this.#disk;
    if (orNull(() => this.#rename(from, to), hasCode('EXDEV')) !== null) return;
    unlessMissing(() => removeTree(disk, temporary));
    copyTreeExactly(disk, from, temporary);
    this.#verify(temporary, this.#plan.before);
    this.#rename(temporary, to);
  }

  #verify(path: string, digest: string | null): void {
    if (digestAt(this.#disk, path) === digest) return;
    throw new StorageError(
      'ECHANGED',
      path,
      `${path} does not match the plan after writing: check the disk`,
    );
  }

  #rename(from: string, to: string): void {
    this.#disk.rename(from, to);
    for (const parent of new Set([dirname(to), dirname(from)])) this.#disk.syncDirectory(parent);
  }

  #removeStaged(): void {
    const { staged } = this.#place;
    if (!pathExists(this.#disk, staged)) return;
    removeTree(this.#disk, staged);
    this.#disk.syncDirectory(dirname(staged));
  }
}
