/* The locks and access checks of a writing command. Every writer needs a `LockedVolume` from here. */
import { resolve } from 'node:path';
import { containsPath } from '../../basics/paths.js';
import type { Disk } from '../../disk/disk.js';
import type { FileHolder, NamedProcess } from '../../disk/file-holders.js';
import { forgetFailedChecks, requireUnused, type Bystanders } from '../../disk/in-use.js';
import { lockLogRoot, type LogRootLock } from '../../disk/lock.js';
import { currentProcess } from '../../disk/process-identity.js';
import { requireMountedHere } from '../../disk/mounts.js';
import type { WatchedFiles } from '../../disk/watched-files.js';
import { MalachiError } from '../../errors.js';
import type { NodeRoot } from '../cluster/nodes.js';
import { requireOwnVolume } from '../cluster/volumes.js';
import { checkFormat, withoutShard } from '../copies/log-root.js';
import { marksToRecord, type LogMarks } from '../quarantine/volume-marks.js';
import type { OnInterrupt } from '../runtime/interrupt.js';
import { requireNoInterruptedPlan } from '../copies/plan-traces.js';

/** The paths at which a node's Raft WAL can be found. The real path of a log directory may lead to none. */
type WalPaths = Pick<WatchedFiles, 'aliases' | 'raftDirectories'>;

/** A log directory to write to. */
export interface Volume extends WalPaths {
  /** As the operator named it. */
  readonly root: string;
  /** The node that the volume must belong to; `null` if the change does not depend on a node's name. */
  readonly node: string | null;
}

/** The result of the access checks on a node's log directory. */
export interface NodeAccess extends NodeRoot {
  /** The log directory with symlinks resolved, or as given if resolving failed. */
  readonly realRoot: string;
  /** The first check that failed; `null` if all passed. */
  readonly accessError: MalachiError | null;
  /** The directory can be read, even if an error prevents writing. */
  readonly readable: boolean;
  /** `null` in a dry run, and if a check failed. */
  readonly volume: LockedVolume | null;
}

export interface SessionOptions {
  /** Proceed where a running node cannot be detected. A node that is detected is still refused. */
  readonly assumeStopped: boolean;
  /** Accept an unsupported `malachi.format`. */
  readonly ignoreFormat?: boolean | undefined;
  /** The caller has its own rule for a volume on which a plan was interrupted. */
  readonly checksPlan?: true;
}

/** The caller's side of a session. */
export interface SessionListener {
  /** Needed unless the session ends before the event loop runs again. */
  readonly onInterrupt?: OnInterrupt;
  /** Recorded in the locks of an agent, which releases them after this much silence. */
  readonly lockExpirySeconds?: number;
  /** Reports processes whose open files could not be inspected, and whether one of them can be a writer. */
  readonly unseen?: (processes: readonly NamedProcess[], isInconclusive: boolean) => void;
  /** Reports other `malachi` commands that are reading the log directories. */
  readonly reading?: (processes: readonly FileHolder[]) => void;
}

/** A locked log directory that has a supported format and belongs to the expected node. */
class LockedVolume {
  /** With symlinks resolved. */
  readonly root: string;
  readonly #lock: LogRootLock;
  readonly #assumeStopped: boolean;
  readonly #aliases = new Set<string>();
  readonly #raftDirectories = new Set<string>();
  #node: string | undefined;
  #marks: LogMarks | undefined;
  #isHeld = true;
  #lastUnusedAt = -Infinity;

  constructor(root: string, lock: LogRootLock, assumeStopped: boolean) {
    this.root = root;
    this.#lock = lock;
    this.#assumeStopped = assumeStopped;
  }

  /** Omits empty lists. */
  get walPaths(): WalPaths {
    return {
      ...(this.#aliases.size > 0 && { aliases: [...this.#aliases] }),
      ...(this.#raftDirectories.size > 0 && { raftDirectories: [...this.#raftDirectories] }),
    };
  }

  /** What each backup records of the volume. It is read once, before the first backup. */
  marks(disk: Disk): LogMarks {
    return (this.#marks ??= marksToRecord(disk, { root: this.root, ...this.walPaths }));
  }

  /** The milliseconds since `requireUnused` last passed. */
  get sinceUnusedMs(): number {
    return performance.now() - this.#lastUnusedAt;
  }

  /** Adds paths, or the node's name, that every later check watches. */
  watch({ aliases = [], raftDirectories = [], node }: WalPaths & Pick<WatchedFiles, 'node'>): void {
    this.#node ??= node;
    for (const path of aliases) if (resolve(path) !== this.root) this.#aliases.add(resolve(path));
    for (const path of raftDirectories) this.#raftDirectories.add(resolve(path));
  }

  /**
   * Checks that no node is running. The lock does not exclude a node, so each write repeats this.
   *
   * @param directory the copy that is about to change.
   * @throws RefusedError `EINUSE`, `EUNCHECKED`
   */
  requireUnused(disk: Disk, directory?: string): Bystanders {
    const { root } = this;
    if (!this.#isHeld || !containsPath(root, directory ?? root))
      throw new RangeError(`${directory ?? root} is not locked`);
    const watched = {
      root,
      node: this.#node,
      ...this.walPaths,
      ...(directory !== undefined && { directory }),
    };
    // A refusal cancels the earlier checks.
    this.#lastUnusedAt = -Infinity;
    const bystanders = requireUnused(disk, watched, this.#assumeStopped);
    this.#lastUnusedAt = performance.now();
    return bystanders;
  }

  release(): void {
    this.#isHeld = false;
    this.#lock.release();
  }
}

// Only the type is exported, so that only a session can construct one.
export type { LockedVolume };

/** Holds the locks of one command until `close` is called or the process is interrupted. */
export class WriteSession {
  readonly #disk: Disk;
  readonly #options: SessionOptions;
  readonly #listener: SessionListener;
  readonly #volumes = new Map<string, LockedVolume | MalachiError>();
  #unregister: (() => void) | undefined;

  constructor(disk: Disk, options: SessionOptions, listener: SessionListener = {}) {
    this.#disk = disk;
    this.#options = options;
    this.#listener = listener;
    forgetFailedChecks();
    this.#unregister = listener.onInterrupt?.(() => this.#release());
  }

  /**
   * Checks a volume's owner and format, and locks it unless this session has already done so.
   *
   * @throws InvalidInputError for another node's volume.
   * @throws RefusedError `EFORMAT`, `ELINK`, `ELOCKED`, `EPLANSTOPPED`; StorageError. Later calls rethrow without retrying.
   */
  open(volume: Volume): LockedVolume {
    const disk = this.#disk;
    this.#requireNoPlan(volume);
    this.#requireOwner(volume);
    // A shard uses the lock of its log directory.
    const root = withoutShard(disk.realPath(volume.root));
    const locked =
      this.#volumes.get(root) ??
      orError(() => {
        requireMountedHere(disk, root);
        this.#requireFormat(root);
        const holder = { ...currentProcess(disk), expirySeconds: this.#listener.lockExpirySeconds };
        const lock = lockLogRoot(disk, root, holder);
        return new LockedVolume(root, lock, this.#options.assumeStopped);
      });
    this.#volumes.set(root, locked);
    if (locked instanceof MalachiError) throw locked;
    const { aliases = [], raftDirectories } = volume;
    locked.watch({
      aliases: [volume.root, ...aliases],
      raftDirectories,
      node: volume.node ?? undefined,
    });
    return locked;
  }

  /**
   * Checks each node's log directory. With `apply`, also opens it and checks that the node is stopped.
   * A failure affects only that node.
   *
   * @param usesNames whether the changes depend on the node names. Otherwise they are only labels.
   * @throws InvalidInputError for another node's volume.
   */
  acquire(
    nodes: readonly NodeRoot[],
    { apply, usesNames }: Readonly<Record<'apply' | 'usesNames', boolean>>,
  ): Map<string, NodeAccess> {
    const disk = this.#disk;
    const unseen = new Map<number, NamedProcess>();
    const reading = new Map<number, FileHolder>();
    const accessByNode = new Map<string, NodeAccess>();
    let isInconclusive = false;
    for (const volume of nodes) this.#requireNoPlan(volume);
    if (usesNames) for (const volume of nodes) this.#requireOwner(volume);
    for (const { node, root, raftDirectories } of nodes) {
      let realRoot = root;
      let readable = false;
      const outcome = orError(() => {
        realRoot = disk.realPath(root);
        this.#requireFormat(withoutShard(realRoot));
        readable = true;
        if (!apply) return null;
        const volume = this.open({ node: null, root, raftDirectories });
        volume.watch({ node });
        const bystanders = volume.requireUnused(disk);
        isInconclusive ||= bystanders.isInconclusive;
        for (const bystander of bystanders.unseen) unseen.set(bystander.pid, bystander);
        for (const bystander of bystanders.reading) reading.set(bystander.pid, bystander);
        return volume;
      });
      const access =
        outcome instanceof MalachiError
          ? { accessError: outcome, volume: null }
          : { accessError: null, volume: outcome };
      accessByNode.set(node, { node, root, raftDirectories, realRoot, readable, ...access });
    }
    this.#listener.unseen?.([...unseen.values()], isInconclusive);
    this.#listener.reading?.([...reading.values()]);
    return accessByNode;
  }

  /** Releases the locks. Idempotent. */
  close(): void {
    this.#release();
    this.#unregister?.();
    this.#unregister = undefined;
  }

  #requireNoPlan({ root, raftDirectories }: Pick<Volume, 'root' | 'raftDirectories'>): void {
    if (!this.#options.checksPlan)
      requireNoInterruptedPlan(this.#disk, { root: withoutShard(root), raftDirectories });
  }

  #requireOwner({ node, root }: Volume): void {
    if (node !== null) requireOwnVolume(this.#disk, { node, root });
  }

  #requireFormat(root: string): void {
    if (this.#options.ignoreFormat !== true) checkFormat(this.#disk, root);
  }

  #release(): void {
    for (const volume of this.#volumes.values())
      if (!(volume instanceof MalachiError)) volume.release();
    this.#volumes.clear();
  }
}

function orError<T>(work: () => T): T | MalachiError {
  try {
    return work();
  } catch (error) {
    if (error instanceof MalachiError) return error;
    throw error;
  }
}
