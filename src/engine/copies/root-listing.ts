import { basename, dirname, join } from 'node:path';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import { StorageError, unlessMissing } from '../../errors.js';
import {
  isCopyName,
  isForeignDirectory,
  isSegmentName,
  isShardName,
  mayHoldCopies,
  parseSegmentName,
  shardName,
  shardOf,
} from '../../format/layout/names.js';
import { breathe } from '../runtime/breathe.js';
import { badName, orProblem, toProblem, type Problem } from '../runtime/problem.js';
import { withProgress, type Progress } from '../runtime/progress.js';
import { listCopyFiles, type CopyFiles } from './copy-files.js';
import { checkFormat, hasFormatMarker, isCopyDirectory, readFormat } from './log-root.js';
import { takesBatches } from './root-release.js';
import { checkIdentityMarkers } from './boot-markers.js';

/** A copy's directory: its name, and the log root or shard that it lies in. */
interface CopyEntry {
  readonly parent: string;
  readonly name: string;
}

/**
 * The copies below a root and below its `shard_<n>` directories, in the order of the paths of what is in them. A directory
 * with a segment's name is one, and is not looked into: `listCopyFiles` does that. Another is one if it holds a log's file
 * or a `SEALED` marker.
 *
 * @param problems gets the directories that could not be listed, and links that lead nowhere.
 * @param entries the root's, if they are known.
 * @throws StorageError if the root itself cannot be listed.
 */
export function* copiesBelow(
  disk: Disk,
  parent: string,
  problems: Problem[],
  entries: readonly DirectoryEntry[] = disk.readDirectory(parent),
  isShard = false,
): Generator<CopyEntry> {
  const isRoot =
    isShard || hasFormatMarker(entries) || entries.some(({ name }) => mayHoldCopies(name));
  for (const entry of entries.toSorted((a, b) => compareUtf8(`${a.name}/`, `${b.name}/`))) {
    const { name, kind } = entry;
    if (kind === 'directory' && isSegmentName(name)) {
      yield { parent, name };
      continue;
    }
    const path = join(parent, name);
    if (!mayBeDirectory(disk, entry, path)) continue;
    // What no node would list there need not be readable; of another directory nobody knows what is in it.
    const isNobodys = isForeignDirectory(name) || (isRoot && !mayHoldCopies(name));
    const content = orProblem(path, isNobodys ? [] : problems, () => {
      if (!entry.utf8) throw badName(path, 'a segment directory, in UTF-8');
      if (kind === 'link') requireTarget(disk, path);
      return disk.readDirectory(path);
    });
    if (content === null) continue;
    if (!isShard && isShardName(name)) yield* copiesBelow(disk, path, problems, content, true);
    else if (isCopyDirectory(name, content)) yield { parent, name };
  }
}

/** The same copies with their files, one by one: for roots of any size, whose nodes may be running. */
export function* copyFilesBelow(
  disk: Disk,
  root: string,
  problems: Problem[],
  entries?: readonly DirectoryEntry[],
): Generator<CopyFiles> {
  for (const { parent, name } of copiesBelow(disk, root, problems, entries)) {
    const path = join(parent, name);
    const copy = orProblem(path, problems, () => listCopyFiles(disk, path));
    if (copy) yield copy;
  }
}

function requireTarget(disk: Disk, path: string): void {
  if (unlessMissing(() => disk.stat(path))) return;
  const message = `${path}: a link to ${disk.readLink(path)}, which is not there`;
  throw new StorageError('ENOENT', path, message);
}

function mayBeDirectory(disk: Disk, entry: DirectoryEntry, path: string): boolean {
  if (entry.kind === 'directory') return true;
  if (entry.kind !== 'link' || !entry.utf8) return false;
  try {
    return disk.stat(path).kind === 'directory';
  } catch {
    return isSegmentName(entry.name);
  }
}

export interface RootOptions {
  /** Also list log roots whose `malachi.format` is not understood. */
  readonly ignoreFormat?: boolean;
  /** Names of segments that alone are looked at: what is wrong with copies of others is not told; none for all. */
  readonly segments?: readonly string[];
}

/** The copies of a log root by the names of their segments. It keeps no more of each than where it lies. */
export class RootListing {
  readonly root: string;
  /** Whether every directory that can hold copies was listed: only then a copy that is not here is missing. */
  complete = true;
  /** What could not be listed, copies that are there twice, and a format that is not understood. */
  problems: Problem[] = [];
  /** False where its format marker rules them out. */
  mayHoldBatches = true;
  readonly #parents = new Map<string, string>();
  readonly #obstacles = new Map<string, Problem>();
  /** By topic, the shard that its copies lie in. */
  readonly #shards = new Map<string, bigint>();
  #hasShards = false;

  private constructor(root: string) {
    this.root = root;
  }

  static async of(
    disk: Disk,
    root: string,
    { ignoreFormat = false, segments = [] }: RootOptions,
    progress?: Progress,
  ): Promise<RootListing> {
    const listing = new RootListing(root);
    const obstacles: Problem[] = [];
    try {
      if (!ignoreFormat) {
        const marker = readFormat(disk, root);
        listing.problems.push(...checkFormat(disk, root, marker));
        listing.mayHoldBatches = takesBatches(disk, root, marker);
      }
      const entries = disk.readDirectory(root);
      listing.problems.push(...checkIdentityMarkers(disk, root));
      listing.#hasShards = entries.some(({ name }) => isShardName(name));
      await withProgress(progress, null, 'copies', async () => {
        for (const copy of copiesBelow(disk, root, obstacles, entries)) {
          listing.#add(copy);
          progress?.advance(1);
          await breathe();
        }
      });
    } catch (error) {
      listing.problems.push(toProblem(root, error));
      listing.complete = false;
    }
    for (const problem of obstacles) {
      if (mayHoldCopies(basename(problem.path))) listing.#addObstacle(problem);
    }
    listing.problems = problemsOf(segments, listing.problems);
    return listing;
  }

  /** In the order of their directories' paths. */
  segments(): Iterable<string> {
    return this.#parents.keys();
  }

  has(segment: string): boolean {
    return this.#parents.has(segment);
  }

  /** The directory of a segment's copy; `null` for one that is there and has an obstacle. */
  get(segment: string): string | null | undefined {
    if (!this.has(segment)) return undefined;
    return this.#obstacles.has(segment) ? null : this.directoryOf(segment);
  }

  /** The directory of a segment's copy, whether or not it is there. */
  directoryOf(segment: string): string {
    return join(this.#parents.get(segment) ?? this.root, segment);
  }

  /**
   * Where a copy that is missing belongs: a node with several data shards keeps each topic in one of them.
   *
   * @param fellows the other nodes' roots, which tell that shard where this one has lost the whole topic.
   * @param shard the one to take then instead.
   * @returns `null` if it has shards, and nothing tells which.
   */
  placeFor(
    segment: string,
    fellows: readonly RootListing[],
    shard: bigint | null = null,
  ): string | null {
    if (!this.#hasShards && this.#parents.size > 0) return join(this.root, segment);
    const topic = topicOf(segment);
    const number =
      this.#shards.get(topic) ??
      shard ??
      fellows.flatMap((fellow) => fellow.#shards.get(topic) ?? [])[0];
    if (number !== undefined) return join(this.root, shardName(number), segment);
    return this.#hasShards ? null : join(this.root, segment);
  }

  /** Why it is not known which directory is a segment's copy, or whether there is one. */
  obstacleOf(segment: string): Problem | null {
    if (this.has(segment) || this.complete) return this.#obstacles.get(segment) ?? null;
    const isWide = ({ path }: Problem) => path === this.root || isShardName(basename(path));
    return this.problems.find(isWide) ?? null;
  }

  #add({ parent, name }: CopyEntry): void {
    if (!this.has(name)) {
      this.#parents.set(name, parent);
      const shard = parent === this.root ? null : shardOf(join(parent, name));
      if (shard !== null) this.#shards.set(topicOf(name), shard);
      return;
    }
    const path = join(parent, name);
    const message = `${path}: expected one copy of a segment in a log root, found another at ${this.directoryOf(name)}`;
    this.#addObstacle(toProblem(path, new StorageError('EDUPLICATE', path, message)));
  }

  /** @param problem of a shard or of a copy. */
  #addObstacle(problem: Problem): void {
    const name = basename(problem.path);
    this.problems.push(problem);
    if (isShardName(name)) {
      this.complete = false;
      return;
    }
    this.#parents.set(name, dirname(problem.path));
    this.#obstacles.set(name, problem);
  }
}

function topicOf(segment: string): string {
  return parseSegmentName(segment)?.topic ?? segment;
}

/** Those that are not of copies of other segments alone. */
export function problemsOf(segments: readonly string[], problems: readonly Problem[]): Problem[] {
  return problems.filter(({ path }) => {
    const copy = [path, dirname(path)].map((one) => basename(one)).find(isCopyName);
    return segments.length === 0 || copy === undefined || segments.includes(copy);
  });
}
