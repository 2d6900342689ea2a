/*
 * Replaces, creates or moves aside a Raft directory, and puts it back. The caller holds the log
 * directory's lock.
 *
 * 1. Build the new directory beside the old one, and verify it.
 * 2. Make the final check for a running node and for changed files.
 * 3. Swap the directories by two renames.
 * 4. Move the old directory to its backup path.
 *
 * There is no journal. `staged` is always disposable, and `superseded` and the backup are always complete,
 * so the directories that exist show how far an interrupted run got.
 */
import { dirname, join } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { bestEffort, pathExists } from '../../disk/durable.js';
import { isPinnedByOverlay, mountPointIn } from '../../disk/mounts.js';
import { copyTreeExactly, removeTree } from '../../disk/tree.js';
import {
  RefusedError,
  StorageError,
  hasCode,
  isExpected,
  isStorageError,
  orNull,
  unlessMissing,
} from '../../errors.js';
import type { UnreadableFile } from '../../policy/advice/plan/plan.js';
import type { ListedFile } from '../copies/copy-directory.js';
import { existingAncestor } from '../quarantine/quarantine-durability.js';
import { digestAt, newBadSector } from '../raft/raft-tree.js';
import { finalCheck, requireSameListing, type ListedDirectory } from './final-check.js';
import { requireWritable } from './writable.js';
import type { LockedVolume } from './write-session.js';

const DISK_BLOCK_BYTES = 4096;

export interface RaftChange {
  readonly directory: string;
  /** Unused paths beside `directory`, which must be the same in every run. */
  readonly staged: string;
  readonly superseded: string;
  /** Where the old directory is kept. */
  readonly backup: string;
  /** The digests of `directory` before and after the change; `null` if it does not exist then. */
  readonly before: string | null;
  readonly after: string | null;
  /** The bad sectors that `before` counts as filler. They may be readable again. */
  readonly unreadable?: readonly UnreadableFile[] | undefined;
}

/** An intact backup, if the undo needs one. */
export interface UndoSource {
  readonly path: string;
  /** The path is the change's `backup`, and no other volume needs it. Any other source is left unchanged. */
  readonly mayMove: boolean;
}

/** `swapping`: the old directory is set aside. `archiving`: the new one is in place too. */
export type SwapProgress = 'before' | 'swapping' | 'archiving' | 'after';

/** Free space that a step needs on the file system of `path`, which exists. */
export interface SwapSpace {
  readonly path: string;
  readonly bytes: number;
}

/** Derives the progress from the digests of `directory` and `superseded`; `null` if neither run explains them. */
export function swapProgress(
  { before, after }: Pick<RaftChange, 'before' | 'after'>,
  current: string | null,
  old: string | null,
): SwapProgress | null {
  if (old === null) return current === before ? 'before' : current === after ? 'after' : null;
  if (old !== before) return null;
  return current === after ? 'archiving' : current === null ? 'swapping' : null;
}

export class RaftSwap {
  readonly progress: SwapProgress;
  readonly #disk: Disk;
  readonly #change: RaftChange;
  /** `directory` as it was when `progress` was determined. */
  readonly #listed: ListedDirectory;
  /** Describes a sector of `superseded` that has failed since this change verified it and set it aside. */
  readonly #damage: string | undefined;
  /** The digest of the old directory. It differs from `before` only after such damage. */
  readonly #oldDigest: string | null;

  /** @throws RefusedError `EOUTDATED` if anything but this change has modified the directory. */
  constructor(disk: Disk, change: RaftChange) {
    this.#disk = disk;
    this.#change = change;
    const { directory, superseded, backup, before, unreadable } = change;
    this.#listed = listed(disk, directory);
    const old = this.digestAt(superseded);
    // The new directory may have the only readable copy of those entries, so the swap must be able to finish.
    const mayBeDamaged = before !== null && old !== before && pathExists(disk, dirname(backup));
    this.#damage = mayBeDamaged ? newBadSector(disk, superseded, { unreadable }) : undefined;
    this.#oldDigest = this.#damage === undefined ? before : old;
    const expected = { ...change, before: this.#oldDigest };
    const progress = swapProgress(expected, this.digestAt(directory), old);
    if (progress === null) throw staleRaft(disk, change);
    this.progress = progress;
  }

  /** The digest of the old directory stays `before` if its bad sectors become readable. */
  digestAt(path: string): string | null {
    const disk = this.#disk;
    const { before, unreadable } = this.#change;
    const isOld = unreadable !== undefined && digestAt(disk, path, { unreadable }) === before;
    return isOld ? before : digestAt(disk, path);
  }

  /**
   * Finds every reason why the swap or its undo would stop halfway.
   *
   * @param volume `null` for a dry run, which writes nothing.
   */
  check(volume: LockedVolume | null, goal: 'apply' | 'undo'): void {
    const [disk, { directory, superseded, backup, before, unreadable }] = [
      this.#disk,
      this.#change,
    ];
    if (this.progress === (goal === 'apply' ? 'after' : 'before')) return;
    if (goal === 'undo') this.#requireUndamaged();
    // The plan was made without those entries, which no other node may have.
    const replacesHoles = unreadable && goal === 'apply' && this.progress === 'before';
    if (replacesHoles && digestAt(disk, directory) !== before)
      throw stale(directory, 'sectors that were unreadable can be read again');
    if (volume) this.#finalCheck(volume);
    const movesCurrent = goal === 'undo' || this.progress === 'before';
    const trees = [...(movesCurrent ? [directory] : []), superseded];
    const moved = trees.filter((path) => pathExists(disk, path));
    for (const path of moved) requireNoMountPoint(disk, path);
    requireWritable(disk, existingAncestor(disk, dirname(directory)));
    for (const path of [...moved, backup]) requireRemovable(disk, path);
    if (!moved.includes(directory)) return;
    if (volume) this.#probeRename();
    else if (isPinnedByOverlay(disk, directory)) throw notRenamable(directory, 'EXDEV');
  }

  /** @param sizes of the files and directories that `install` is to build. */
  spaceToInstall(sizes: readonly number[]): SwapSpace[] {
    const disk = this.#disk;
    const { directory, staged, superseded, backup, before } = this.#change;
    if (this.progress === 'after') return [];
    const old = this.progress === 'before' ? directory : superseded;
    const copies =
      before !== null && !isSameDevice(disk, old, backup) && this.digestAt(backup) !== before;
    return [
      spaceFor(disk, staged, this.progress === 'archiving' ? [] : sizes),
      spaceFor(disk, `${backup}.tmp`, copies ? sizesIn(disk, old) : []),
    ];
  }

  spaceToUndo(source: UndoSource): SwapSpace[] {
    const disk = this.#disk;
    const { staged, before } = this.#change;
    if (this.progress !== 'after' || before === null) return [];
    const renames = source.mayMove && isSameDevice(disk, source.path, staged);
    return renames ? [] : [spaceFor(disk, staged, sizesIn(disk, source.path))];
  }

  /**
   * @param prepare creates the parent of `backup` and, if it is given a path, the new directory there.
   * @throws RefusedError `EINUSE`, `EUNCHECKED`, `EOUTDATED`: the directory is unchanged.
   */
  async install(
    volume: LockedVolume,
    prepare: (staged: string | null) => Promise<void>,
  ): Promise<void> {
    const [disk, { directory, staged, superseded, after }] = [this.#disk, this.#change];
    this.#removeStaged();
    if (this.progress === 'after') return;
    const builds = this.progress !== 'archiving' && after !== null;
    try {
      await prepare(builds ? staged : null);
      if (builds) this.#verify(staged, after);
      this.#finalCheck(volume);
    } catch (error) {
      if (isExpected(error)) bestEffort(() => this.#removeStaged());
      throw error;
    }
    if (this.progress === 'before' && pathExists(disk, directory))
      this.#rename(directory, superseded);
    if (builds) this.#rename(staged, directory);
    this.#archive();
  }

  /** @throws RefusedError `EINUSE`, `EUNCHECKED`, `EOUTDATED`: the directory is unchanged. */
  undo(volume: LockedVolume, source: UndoSource): void {
    const [disk, { directory, staged, superseded, before }] = [this.#disk, this.#change];
    this.#requireUndamaged();
    this.#removeStaged();
    if (this.progress === 'before') return;
    const fetches = this.progress === 'after' && before !== null;
    if (fetches && source.mayMove) this.#transfer(source.path, superseded, staged);
    else if (fetches) this.#copy(source.path, superseded, staged);
    try {
      this.#finalCheck(volume);
    } catch (error) {
      if (fetches && isExpected(error))
        bestEffort(() => (source.mayMove ? this.#archive() : this.#discard(superseded)));
      throw error;
    }
    if (pathExists(disk, directory)) this.#rename(directory, staged);
    if (pathExists(disk, superseded)) this.#rename(superseded, directory);
    this.#removeStaged();
  }

  #requireUndamaged(): void {
    if (this.#damage === undefined) return;
    throw new RefusedError(
      'ENOCOPY',
      `${this.#change.directory}: refused, the old Raft directory cannot be restored: ` +
        `${this.#damage}. Finish the plan with malachi apply before you start a node`,
    );
  }

  #finalCheck(volume: LockedVolume): void {
    const { directory, superseded } = this.#change;
    volume.watch({ raftDirectories: [directory, superseded] });
    finalCheck(this.#disk, volume, this.#listed);
  }

  /** Moves `superseded`, if it exists, to the backup path. */
  #archive(): void {
    const [disk, { superseded, backup, before }] = [this.#disk, this.#change];
    if (!pathExists(disk, superseded)) return;
    const [old, temporary] = [listed(disk, superseded), `${backup}.tmp`];
    if (this.digestAt(backup) !== before) {
      unlessMissing(() => removeTree(disk, backup));
      this.#transfer(superseded, backup, temporary);
    }
    if (!pathExists(disk, superseded)) return;
    requireSameListing(old);
    this.#discard(superseded);
  }

  /**
   * Tests whether the directory can be renamed, without moving it. The target is not empty, so the rename fails
   * with `ENOTEMPTY`, unless the kernel first finds another error such as `EXDEV`.
   */
  #probeRename(): void {
    const disk = this.#disk;
    const { directory } = this.#change;
    this.#removeStaged();
    disk.makeDirectory(this.#probe);
    disk.makeDirectory(join(this.#probe, 'probe'));
    try {
      orNull(() => disk.rename(directory, this.#probe), hasCode('ENOTEMPTY', 'EEXIST'));
    } catch (error) {
      if (!isStorageError(error)) throw error;
      this.#removeStaged();
      throw hasCode('EXDEV', 'EBUSY', 'EPERM')(error) ? notRenamable(directory, error.code) : error;
    }
    this.#removeStaged();
  }

  /** Moves the old directory. Across file systems, makes a verified copy and leaves the source. */
  #transfer(from: string, to: string, temporary: string): void {
    if (orNull(() => this.#rename(from, to), hasCode('EXDEV')) === null)
      this.#copy(from, to, temporary);
  }

  #copy(from: string, to: string, temporary: string): void {
    unlessMissing(() => removeTree(this.#disk, temporary));
    copyTreeExactly(this.#disk, from, temporary);
    this.#verify(temporary, this.#oldDigest);
    this.#rename(temporary, to);
  }

  #verify(path: string, digest: string | null): void {
    if (this.digestAt(path) === digest) return;
    const message = `${path} does not match the plan after writing: check the disk`;
    throw new StorageError('ECHANGED', path, message);
  }

  #rename(from: string, to: string): void {
    this.#disk.rename(from, to);
    for (const parent of new Set([dirname(to), dirname(from)])) this.#disk.syncDirectory(parent);
  }

  /** Renames a directory before removing it, so that no partial directory keeps its name. */
  #discard(path: string): void {
    this.#rename(path, this.#change.staged);
    this.#removeStaged();
  }

  /** The probe precedes the plan's markers, so its name must not pass for a trace of an interrupted plan. */
  get #probe(): string {
    return `${this.#change.staged}.probe`;
  }

  #removeStaged(): void {
    for (const path of [this.#change.staged, this.#probe]) {
      if (!pathExists(this.#disk, path)) continue;
      removeTree(this.#disk, path);
      this.#disk.syncDirectory(dirname(path));
    }
  }
}

/** The refusal for a directory that does not have the digest in the plan. */
export function staleRaft(
  disk: Disk,
  {
    directory,
    superseded,
    unreadable,
  }: Pick<RaftChange, 'directory' | 'superseded' | 'unreadable'>,
): RefusedError {
  const finding = [directory, superseded].flatMap(
    (path) => newBadSector(disk, path, { unreadable }) ?? [],
  );
  return stale(directory, finding[0] ?? 'the Raft state has changed since the plan was made');
}

function stale(directory: string, finding: string): RefusedError {
  return new RefusedError('EOUTDATED', `${directory}: refused, the plan is stale: ${finding}`);
}

function listed(disk: Disk, path: string): ListedDirectory {
  const list = (): ListedFile[] => listTree(disk, path);
  return { path, noun: 'Raft directory', files: list(), list };
}

/** Lists a directory and everything in it. Empty if it does not exist. */
function listTree(disk: Disk, path: string): (ListedFile & { isDirectory: boolean })[] {
  const stat = unlessMissing(() => disk.lstat(path));
  if (!stat) return [];
  const { kind, identity, size, mtimeNs } = stat;
  if (kind !== 'directory')
    return [{ name: path, identity, sizeBytes: size, mtimeNs, isDirectory: false }];
  // An overlay file system does not keep the inode numbers of directories.
  return [
    { name: path, identity: '', sizeBytes: 0, mtimeNs: 0n, isDirectory: true },
    ...disk.readDirectory(path).flatMap(({ name }) => listTree(disk, join(path, name))),
  ];
}

function sizesIn(disk: Disk, path: string): number[] {
  return listTree(disk, path).map(({ sizeBytes }) => sizeBytes);
}

/** Each file and directory occupies whole blocks. What an interrupted run left at `temporary` is removed first. */
function spaceFor(disk: Disk, temporary: string, sizes: readonly number[]): SwapSpace {
  const occupied = (list: readonly number[]): number =>
    sumOf(list, (size) => Math.max(1, Math.ceil(size / DISK_BLOCK_BYTES)) * DISK_BLOCK_BYTES);
  const bytes = Math.max(0, occupied(sizes) - occupied(sizesIn(disk, temporary)));
  return { path: existingAncestor(disk, dirname(temporary)), bytes };
}

function isSameDevice(disk: Disk, one: string, other: string): boolean {
  const deviceOf = (path: string) => disk.stat(existingAncestor(disk, path)).identity.split(':')[0];
  return deviceOf(one) === deviceOf(other);
}

function requireRemovable(disk: Disk, path: string): void {
  for (const { name, isDirectory } of listTree(disk, path))
    if (isDirectory) requireWritable(disk, name);
}

function requireNoMountPoint(disk: Disk, directory: string): void {
  const isOtherDevice = !isSameDevice(disk, directory, dirname(directory));
  const mountPoint = isOtherDevice ? directory : mountPointIn(disk, directory);
  if (mountPoint === null) return;
  throw new RefusedError(
    'ERAFT',
    `${mountPoint}: refused, a mount point cannot be replaced. Mount ${dirname(directory)} instead`,
  );
}

function notRenamable(directory: string, code: string): RefusedError {
  const advice =
    code === 'EXDEV'
      ? 'It is in a lower layer of an overlay file system, such as a container image. Copy the data to a volume and create a new plan'
      : 'Check that it is not a mount point or immutable, and run the command as its owner';
  return new RefusedError(
    'ERAFT',
    `${directory}: refused, the directory cannot be renamed (${code}). ${advice}`,
  );
}
