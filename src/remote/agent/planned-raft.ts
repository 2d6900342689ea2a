/* A node's Raft directory in a plan: finds its paths and its backup, and receives the new files. */
import { dirname, join } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import { applyAccess, type FileAccess } from '../../disk/access.js';
import type { Disk } from '../../disk/disk.js';
import { bestEffort, pathExists, writeFully } from '../../disk/durable.js';
import { makeDirectoryWith } from '../../disk/tree.js';
import type { LockedVolume } from '../../engine/commit/write-session.js';
import {
  RaftSwap,
  staleRaft,
  type RaftChange,
  type SwapSpace,
  type SwapProgress,
  type UndoSource,
} from '../../engine/commit/swap-raft.js';
import { requireWritable } from '../../engine/commit/writable.js';
import { removeIfEmpty } from '../../engine/copies/copy-place.js';
import { isStoredOnVolume } from '../../engine/quarantine/backup-origin.js';
import { existingAncestor } from '../../engine/quarantine/quarantine-durability.js';
import {
  RAFT_STATE,
  findRaftBackups,
  recordRaftBackup,
  recordRaftUndo,
  removeRaftBackup,
  type RaftBackups,
} from '../../engine/quarantine/raft-backup.js';
import type { RunRecord } from '../../engine/quarantine/run-record.js';
import { logStampOf } from '../../engine/quarantine/volume-marks.js';
import { digestAt, newBadSector, treeDigest } from '../../engine/raft/raft-tree.js';
import { RefusedError, isExpected, unlessMissing } from '../../errors.js';
import { COPY_OVERHEAD_BYTES, blocksOf } from '../../policy/advice/plan/copy-files.js';
import type { RaftPlan, RaftTree } from '../../policy/advice/plan/plan.js';
import type { Agent } from './agent.js';
import type { PlannedRoot } from './planned-root.js';
import { raftPlaceOf, siblingPlace, type RaftPlace } from './raft-place.js';
import type { Requests } from '../messages.js';

/**
 * Returns `undefined` unless the plan changes `ra/`.
 *
 * @throws RefusedError `EOUTDATED` if anything but this plan has changed a directory.
 */
export function compareRaft(
  agent: Agent,
  { plan: { raft: plan }, raftName }: Requests['undo'],
  root: PlannedRoot,
): PlannedRaft | undefined {
  if (!plan) return undefined;
  const { disk, target } = agent;
  const { before, after, newName, leftovers = [] } = plan;
  const own = raftPlaceOf(agent, { newName, raftName });
  const swapOf = (name: string, change: Pick<RaftPlan, 'before' | 'after'>): PlannedSwap => {
    const isOwn = name === target.node;
    const place = isOwn ? own : siblingPlace(own, target.node, name);
    const label = isOwn ? name : `${target.node}+${name}`;
    const unreadable = isOwn ? plan.unreadable : undefined;
    return new PlannedSwap(agent, { ...plan, ...change, place, own, label, unreadable }, root);
  };
  const swaps = leftovers
    .filter(({ name }) => name !== newName)
    .map(({ name, digest }) => swapOf(name, { before: digest, after: null }));
  // The new directory comes first and the old one goes last, so that the volume always has its metadata.
  if (newName !== undefined) {
    const failed = leftovers.find(({ name }) => name === newName);
    swaps.unshift(swapOf(newName, { before: failed?.digest ?? null, after }));
  }
  if (newName === undefined && after) swaps.unshift(swapOf(target.node, plan));
  else if (newName !== undefined && before !== null)
    swaps.push(swapOf(target.node, { before, after: null }));
  else if (pathExists(disk, own.superseded) || digestAt(disk, own.directory, plan) !== before)
    throw staleRaft(disk, { ...own, unreadable: plan.unreadable });
  return swaps.length > 0 ? new PlannedRaft(swaps) : undefined;
}

/** The changes to one node's `ra/`. Only the first can install a directory. An undo takes them in reverse. */
export class PlannedRaft {
  /** Up to `swapping`, the first change still needs its blocks. */
  readonly progress: SwapProgress;
  readonly #swaps: readonly PlannedSwap[];

  constructor(swaps: readonly PlannedSwap[]) {
    const first = itemAt(swaps, 0).progress;
    const midway = first === 'before' || first === 'swapping' ? 'swapping' : 'archiving';
    this.#swaps = swaps;
    this.progress = swaps.every(({ progress }) => progress === first) ? first : midway;
  }

  /** The quarantine entry that describes the change. */
  get entry(): string {
    const begun = this.#swaps.findLast(({ progress }) => progress !== 'before');
    return (begun ?? itemAt(this.#swaps, 0)).entry;
  }

  /** A directory was replaced, but the old one is not in this quarantine. */
  get lacksBackup(): boolean {
    return this.#swaps.some((swap) => swap.lacksBackup);
  }

  /** Finds every reason to refuse. Without `volume`, writes nothing. */
  check(volume: LockedVolume | null, goal: 'apply' | 'undo'): void {
    for (const swap of this.#swaps) swap.check(volume, goal);
  }

  /** Lists the space that the remaining steps need. Sum the entries of each file system. */
  spaceNeeded(goal: 'apply' | 'undo'): SwapSpace[] {
    return this.#swaps.flatMap((swap) => swap.spaceNeeded(goal)).filter(({ bytes }) => bytes > 0);
  }

  async install(volume: LockedVolume, run: RunRecord | undefined): Promise<void> {
    for (const swap of this.#swaps) await swap.install(volume, run);
  }

  undo(volume: LockedVolume, run: RunRecord | undefined): void {
    for (const swap of this.#swaps.toReversed()) swap.undo(volume, run);
  }
}

/** The change to one directory. Without `after`, the directory is only moved aside. */
interface DirectoryPlan extends Pick<
  RaftPlan,
  'before' | 'after' | 'hasParent' | 'owner' | 'unreadable' | 'newName'
> {
  readonly place: RaftPlace;
  /** The node's present directory, which supplies the owners and permissions. */
  readonly own: RaftPlace;
  /** Names the quarantine entry. */
  readonly label: string;
}

class PlannedSwap {
  readonly progress: SwapProgress;
  readonly #agent: Agent;
  readonly #disk: Disk;
  readonly #plan: DirectoryPlan;
  readonly #logRoot: string;
  readonly #entries: RaftBackups;
  readonly #change: RaftChange;
  readonly #swap: RaftSwap;
  #intactEntry: string | null | undefined;

  constructor(agent: Agent, plan: DirectoryPlan, { root: logRoot, quarantine }: PlannedRoot) {
    const [{ disk }, { place, label }] = [agent, plan];
    this.#agent = agent;
    this.#disk = disk;
    this.#plan = plan;
    this.#logRoot = logRoot;
    const logStamp = logStampOf(disk, logRoot);
    this.#entries = findRaftBackups(disk, quarantine, label, place.directory, logStamp);
    this.#change = {
      ...place,
      backup: join(this.#entries.own, RAFT_STATE),
      before: plan.before,
      after: plan.after && treeDigest(plan.after),
      unreadable: plan.unreadable,
    };
    this.#swap = new RaftSwap(disk, this.#change);
    this.progress = this.#swap.progress;
  }

  /** The quarantine entry that describes the change. */
  get entry(): string {
    const { own, others } = this.#entries;
    return this.#entryWithBackup() ?? (pathExists(this.#disk, own) ? own : (others[0] ?? own));
  }

  /** The directory was replaced, but the old one is not in this quarantine, intact or damaged. */
  get lacksBackup(): boolean {
    return !pathExists(this.#disk, this.#change.backup) && this.#lacksIntactBackup();
  }

  /** Finds every reason to refuse. Without `volume`, writes nothing. */
  check(volume: LockedVolume | null, goal: 'apply' | 'undo'): void {
    const disk = this.#disk;
    if (this.progress === (goal === 'apply' ? 'after' : 'before')) return;
    if (goal === 'undo') this.#requireBackup();
    this.#swap.check(volume, goal);
    const { own } = this.#entries;
    if (pathExists(disk, own)) for (const path of [own, dirname(own)]) requireWritable(disk, path);
  }

  spaceNeeded(goal: 'apply' | 'undo'): SwapSpace[] {
    if (goal === 'undo') return this.#swap.spaceToUndo(this.#undoSource());
    const { after } = this.#plan;
    const directories = after ? ['', ...after.directories].map(() => 0) : [];
    const files = after?.files.map(({ bytes }) => bytes) ?? [];
    const entry = existingAncestor(this.#disk, this.#entries.own);
    const hasEntry = this.progress === 'after' || entry === this.#entries.own;
    return [
      ...this.#swap.spaceToInstall([...directories, ...files]),
      { path: entry, bytes: hasEntry ? 0 : COPY_OVERHEAD_BYTES },
    ];
  }

  /** Receives the blocks of the new files, unless the new directory is already in place. */
  async install(volume: LockedVolume, run: RunRecord | undefined): Promise<void> {
    const disk = this.#disk;
    const { directory, superseded, backup } = this.#change;
    const { node } = this.#agent.target;
    const logRoot = this.#logRoot;
    try {
      await this.#swap.install(volume, async (staged) => {
        // The names under ra/ are about to change, so only the node's name is recorded.
        const marks = { ...volume.marks(disk), copyStamp: null, raftNames: [] };
        const record = {
          run,
          node,
          newName: this.#plan.newName,
          directory,
          logRoot,
          volume: marks,
        };
        recordRaftBackup(disk, this.#entries.own, record);
        if (staged !== null && this.#plan.after) await this.#build(staged, this.#plan.after);
      });
    } catch (error) {
      const isUnchanged = () => !pathExists(disk, superseded) && !pathExists(disk, backup);
      if (isExpected(error) && error.exitCode === 4 && this.progress === 'before')
        bestEffort(() => isUnchanged() && this.#removeTraces());
      throw error;
    }
  }

  undo(volume: LockedVolume, run: RunRecord | undefined): void {
    this.#requireBackup();
    this.#swap.undo(volume, this.#undoSource());
    this.#removeTraces(run);
  }

  #undoSource(): UndoSource {
    const path = join(this.entry, RAFT_STATE);
    return { path, mayMove: path === this.#change.backup && this.#isBackupOnVolume() };
  }

  #isBackupOnVolume(): boolean {
    const { directory } = this.#change;
    return isStoredOnVolume(this.#disk, this.#entries.own, this.#logRoot, directory);
  }

  /** @param undo the run to record in an entry that stays. An entry without the old directory never does. */
  #removeTraces(undo?: RunRecord): void {
    const [disk, { directory, backup }] = [this.#disk, this.#change];
    if (!this.#plan.hasParent) bestEffort(() => removeIfEmpty(disk, dirname(directory)));

    const { own } = this.#entries;
    if (!pathExists(disk, backup) || this.#isBackupOnVolume()) removeRaftBackup(disk, own);
    else if (undo) recordRaftUndo(disk, own, undo, this.#logRoot);
  }

  #needsBackup(): boolean {
    return this.progress === 'after' && this.#plan.before !== null;
  }

  /** Prefers the directory's own entry. If the volume was moved or copied, its entry is one of the others. */
  #entryWithBackup(): string | null {
    if (!this.#needsBackup()) return null;
    const { own, others } = this.#entries;
    const isIntact = (entry: string): boolean =>
      this.#swap.digestAt(join(entry, RAFT_STATE)) === this.#plan.before;
    return (this.#intactEntry ??= [own, ...others].find(isIntact) ?? null);
  }

  #lacksIntactBackup(): boolean {
    return this.#needsBackup() && this.#entryWithBackup() === null;
  }

  #requireBackup(): void {
    if (!this.#lacksIntactBackup()) return;
    const { directory, backup, unreadable } = this.#change;
    const reason =
      newBadSector(this.#disk, backup, { unreadable }) ??
      'use the same quarantine as for apply. A pruned plan cannot be undone';
    throw new RefusedError(
      'ENOCOPY',
      `${directory}: refused, ${this.#entries.own} has no intact backup of this directory: ${reason}`,
    );
  }

  async #build(staged: string, tree: RaftTree): Promise<void> {
    const disk = this.#disk;
    const parent = dirname(staged);
    const accessOf = this.#accessRule();
    if (!pathExists(disk, parent)) {
      makeDirectoryWith(disk, parent, accessOf('', 'directory'));
      disk.syncDirectory(dirname(parent));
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
  }

  /**
   * Copies the owner and permissions of the same path in the old directory. A new path copies those of the old
   * directory or its tables. If these are missing too, only the node's user gets access.
   */
  #accessRule(): (path: string, kind: 'file' | 'directory') => FileAccess {
    const disk = this.#disk;
    const { owner, own } = this.#plan;
    const old = pathExists(disk, own.superseded) ? own.superseded : own.directory;
    return (path, kind) => {
      const names = kind === 'directory' ? [path, ''] : [path, 'names.dets', 'meta.dets'];
      for (const aclSource of names.map((name) => join(old, name))) {
        const stat = unlessMissing(() => disk.lstat(aclSource));
        if (stat?.kind === kind) return { ...stat, aclSource };
      }
      return { ...owner, permissions: kind === 'directory' ? 0o700 : 0o600 };
    };
  }
}
