import { createHash } from 'node:crypto';
import { join, relative } from 'node:path';
import type { Disk, FileStat } from '../../disk/disk.js';
import { realDirectory } from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { checkNodeRoots } from '../../engine/cluster/nodes.js';
import { MARKER_LIMIT_BYTES } from '../../engine/copies/boot-markers.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { InvalidInputError, StorageError, isStorageError, unlessMissing } from '../../errors.js';
import { CLUSTER_MARKER, INCARNATION_MARKER, INTENT_MARKERS } from '../../format/layout/names.js';
import { isCopyFileName } from '../plan-schema.js';
import type { Agent } from './agent.js';

/** Validates the node's log directory and resolves its symlinks. */
export function resolveRoot({ disk, target }: Agent): string {
  const root = realDirectory(disk, target.root);
  if (root === null)
    throw new InvalidInputError(
      `${target.root}: expected the log directory, found no directory. Check that the volume is mounted. If the disk was replaced, diagnose with --plan-out plan.json --rebuild-raft: that plan creates the directory`,
      'ENOENT',
    );
  checkNodeRoots(disk, [{ node: target.node, root }], target);
  return root;
}

/** Returns a marker's exact bytes as Latin-1; `null` if it does not exist. */
export function readMarker(disk: Disk, root: string, name: string): string | null {
  const bytes = unlessMissing(() => readSmallFile(disk, join(root, name), MARKER_LIMIT_BYTES));
  return bytes && bytes.toString('latin1');
}

/** The copies in a log directory, and enough detail to detect that a node has run since. */
export class RootState {
  readonly listing: RootListing;
  /** By the copy's relative path. */
  readonly #stamps = new Map<string, Stamp>();
  readonly #markers: string;

  private constructor(disk: Disk, listing: RootListing) {
    const { root } = listing;
    this.listing = listing;
    this.#markers = JSON.stringify(
      [CLUSTER_MARKER, INCARNATION_MARKER].map((name) => readMarker(disk, root, name)),
    );
    for (const segment of listing.segments()) {
      const directory = listing.directoryOf(segment);
      const obstacle = listing.obstacleOf(segment);
      const stamp = obstacle ? unreadable(obstacle) : stampOf(disk, directory);
      this.#stamps.set(relative(root, directory), stamp);
    }
  }

  /** @throws StorageError if a part of the log directory cannot be listed. */
  static async of(agent: Agent, root: string): Promise<RootState> {
    const listing = await RootListing.of(agent.disk, root, agent.target);
    const problem = listing.complete ? undefined : listing.problems.at(-1);
    if (problem) throw new StorageError(problem.code, problem.path, problem.message);
    return new RootState(agent.disk, listing);
  }

  /** The time of the last change to any copy. A copy with a later time has changed since. */
  get changedAt(): bigint {
    let latest = 0n;
    for (const { changedAt } of this.#stamps.values())
      if (changedAt !== null && changedAt > latest) latest = changedAt;
    return latest;
  }

  /** The copy that changed last, apart from `except`; `null` if the disk records no such times. */
  lastChanged(except: readonly { readonly path: string }[]): string | null {
    const omitted = new Set(except.map(({ path }) => path));
    let [last, latest]: [string | null, bigint] = [null, 0n];
    for (const [path, { changedAt }] of this.#stamps)
      if (!omitted.has(path) && changedAt !== null && changedAt > latest)
        [last, latest] = [path, changedAt];
    return last;
  }

  get paths(): string[] {
    return [...this.#stamps.keys()];
  }

  /** @param except the copies to omit, because their contents are compared instead. */
  fingerprint(except: readonly { readonly path: string }[] = []): string {
    return this.#digest('withTimes', except);
  }

  /** Like `fingerprint`, but without times, so that it is the same again after an undo. */
  layout(except: readonly { readonly path: string }[]): string {
    return this.#digest('sizes', except);
  }

  #digest(detail: Detail, except: readonly { readonly path: string }[]): string {
    const omitted = new Set(except.map(({ path }) => path));
    const hash = createHash('sha256').update(this.#markers);
    for (const path of this.paths.filter((one) => !omitted.has(one)).sort())
      hash.update(`\n${path} ${this.#stamps.get(path)?.[detail]}`);
    return hash.digest('hex');
  }
}

/** The names and sizes of a copy's files, with and without their modification times. */
interface Stamp extends Readonly<Record<Detail, string>> {
  readonly changedAt: bigint | null;
}
type Detail = 'sizes' | 'withTimes';

export function latestChange(stats: readonly FileStat[]): bigint {
  return stats.reduce((latest, { ctimeNs }) => (ctimeNs > latest ? ctimeNs : latest), 0n);
}

/** Changes with every write to a copy; `undefined` if its directory is missing. */
export function copyStamp(disk: Disk, directory: string): string | undefined {
  const names = unlessMissing(() => disk.readDirectory(directory))?.map(({ name }) => name);
  if (!names) return undefined;
  const hash = createHash('sha256');
  for (const name of names.filter(isCopyFileName)) {
    const { identity, size, mtimeNs, ctimeNs } = disk.stat(join(directory, name));
    hash.update(`${name} ${identity} ${size} ${mtimeNs} ${ctimeNs}/`);
  }
  return hash.digest('hex');
}

/** The time of the last change to a copy; `null` if it is unknown. */
export function lastChangeOf(disk: Disk, directory: string): bigint | null {
  return stampOf(disk, directory).changedAt;
}

function unreadable({ code }: { readonly code: string }): Stamp {
  return { sizes: code, withTimes: code, changedAt: null };
}

function stampOf(disk: Disk, directory: string): Stamp {
  try {
    const stamps = disk
      .readDirectory(directory)
      .filter(({ name }) => isCopyFileName(name) || INTENT_MARKERS.has(name))
      .map(({ name }) => {
        const stat = disk.stat(join(directory, name));
        const { size, mtimeNs } = stat;
        return { stat, sizes: `${name} ${size}`, withTimes: `${name} ${size} ${mtimeNs}` };
      });
    const joined = (detail: Detail): string => stamps.map((stamp) => stamp[detail]).join('/');
    const changedAt = latestChange([disk.stat(directory), ...stamps.map(({ stat }) => stat)]);
    return { sizes: joined('sizes'), withTimes: joined('withTimes'), changedAt };
  } catch (error) {
    if (isStorageError(error)) return unreadable(error);
    throw error;
  }
}
