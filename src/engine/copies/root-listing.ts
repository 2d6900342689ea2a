/*
 * Finds copies without reading their records. The layout is LOG_DIR/[shard_<n>/]SEGMENT/FILE.
 * Listing errors are recorded, so that an unreadable copy is never mistaken for a missing one.
 */
import { basename, dirname, join } from 'node:path';
import { childPath } from '../../basics/paths.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import { StorageError, unlessMissing } from '../../errors.js';
import {
  FORMAT_MARKER,
  isCopyName,
  isForeignDirectory,
  isSegmentName,
  isShardName,
  mayHoldCopies,
  parseSegmentName,
  shardName,
  shardOf,
  originalSegmentOf,
} from '../../format/layout/names.js';
import { isTimeSliceOver, yieldToEventLoop } from '../runtime/event-loop.js';
import { badName, orProblem, toProblem, type Problem } from '../runtime/problem.js';
import { withProgress, type Progress } from '../runtime/progress.js';
import { checkRootMarkers } from './boot-markers.js';
import { listCopyFiles, type CopyFiles } from './copy-files.js';
import { checkFormat, readFormat } from './log-root.js';
import { supportsBatches } from './root-release.js';
import { kindAt } from './find-volumes.js';
import { hasMarker } from '../../policy/volumes/classify-directory.js';
import { hasOtherSavedFiles } from './saved-copies.js';
import { addTo } from '../../basics/lists.js';

/** A segment directory. The parent is a log directory or a shard. */
interface CopyEntry {
  readonly parent: string;
  readonly name: string;
  /** A saved copy that matters only as a source of records. */
  readonly isIrregular?: true;
}

/**
 * Yields the copies in a log directory and its shards, in path order. A directory named like a
 * segment is accepted without being listed. Any other must contain a log file or a `SEALED` marker.
 *
 * @param problems receives unreadable directories and dangling symlinks.
 * @param entries the listing of `parent`, if already available.
 * @throws StorageError if `parent` cannot be listed.
 */
export function* copiesBelow(
  disk: Disk,
  parent: string,
  problems: Problem[],
  entries: readonly DirectoryEntry[] = disk.readDirectory(parent),
  isShard = false,
): Generator<CopyEntry> {
  const isRoot =
    isShard || hasMarker({ entries }) || entries.some(({ name }) => mayHoldCopies(name));
  for (const entry of entries.toSorted((a, b) => compareUtf8(`${a.name}/`, `${b.name}/`))) {
    const { name, kind } = entry;
    if (kind === 'directory' && isSegmentName(name)) {
      yield { parent, name };
      continue;
    }
    const path = childPath(parent, name);
    if (!mayBeDirectory(disk, entry, path)) continue;
    // Ignore errors in directories that a node would not read. Any other could contain copies.
    const isIgnoredByNode = isForeignDirectory(name) || (isRoot && !mayHoldCopies(name));
    const content = orProblem(path, isIgnoredByNode ? [] : problems, () => {
      if (!entry.utf8) throw badName(path, 'a segment directory, in UTF-8');
      if (kind === 'link') requireTarget(disk, path);
      return disk.readDirectory(path);
    });
    if (content === null) continue;
    if (!isShard && isShardName(name)) yield* copiesBelow(disk, path, problems, content, true);
    else if (kindAt(disk, path, content) === 'copy') yield { parent, name };
    else if (isRoot && hasOtherSavedFiles(name, content)) yield { parent, name, isIrregular: true };
  }
}

/** Lists each copy's files lazily, which suits large log directories and running nodes. */
export function* copyFilesBelow(
  disk: Disk,
  root: string,
  problems: Problem[],
  entries?: readonly DirectoryEntry[],
): Generator<CopyFiles> {
  for (const { parent, name, isIrregular } of copiesBelow(disk, root, problems, entries)) {
    if (isIrregular) continue;
    const path = childPath(parent, name);
    const copy = orProblem(path, problems, () => listCopyFiles(disk, path));
    if (copy) yield copy;
  }
}

/** Whether a log directory or one of its shards contains a copy. */
export function holdsCopy(disk: Disk, directory: string): boolean {
  const names = disk
    .readDirectory(directory)
    .flatMap(({ name, kind }) => (kind === 'file' ? [] : name));
  if (names.some((name) => isCopyName(name))) return true;
  if (isShardName(basename(directory))) return false;
  return names.some((name) => isShardName(name) && holdsCopy(disk, join(directory, name)));
}

/** The names of the copies in a log directory; `null` if it cannot be listed completely. */
export async function copyNamesIn(disk: Disk, root: string): Promise<string[] | null> {
  const listing = await RootListing.of(disk, root, { ignoreFormat: true });
  return listing.complete ? [...listing.segments()] : null;
}

function requireTarget(disk: Disk, path: string): void {
  if (unlessMissing(() => disk.stat(path))) return;
  const message = `${path}: symbolic link to ${disk.readLink(path)}, which does not exist`;
  throw new StorageError('ENOENT', path, message);
}

function mayBeDirectory(disk: Disk, entry: DirectoryEntry, path: string): boolean {
  if (entry.kind === 'directory') return true;
  if (entry.kind !== 'link' || !entry.utf8) return false;
  try {
    return disk.stat(path).kind === 'directory';
  } catch {
    // A broken link matters only if it is named like a copy. Listing it then reports the error.
    return isSegmentName(entry.name);
  }
}

export interface RootOptions {
  /** Accept log directories with an unsupported `malachi.format`. */
  readonly ignoreFormat?: boolean;
  /** Report problems only for these segments. Empty means all segments. */
  readonly segments?: readonly string[];
}

/** The location of every copy in a log directory, by segment name. */
export class RootListing {
  readonly root: string;
  /** Whether all directories were listed. If not, an unlisted copy may still exist. */
  complete = true;
  /** Listing errors, duplicate copies, and invalid or unsupported markers. */
  problems: Problem[] = [];
  /** False if the format marker rules out batch frames. */
  mayHoldBatches = true;
  readonly #parents = new Map<string, string>();
  readonly #obstacles = new Map<string, Problem>();
  readonly #savedCopies = new Map<string, string[]>();
  /** The shard number of each topic. */
  readonly #shards = new Map<string, bigint>();
  #hasShards = false;
  #hasFormatMarker = false;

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
        listing.mayHoldBatches = supportsBatches(disk, root, marker);
      }
      const entries = disk.readDirectory(root);
      listing.problems.push(...checkRootMarkers(disk, root));
      listing.#hasFormatMarker = entries.some(({ name }) => name === FORMAT_MARKER);
      listing.#hasShards = entries.some(({ name }) => isShardName(name));
      await withProgress(progress, null, 'copies', async () => {
        for (const copy of copiesBelow(disk, root, obstacles, entries)) {
          listing.#add(copy);
          progress?.advance(1);
          if (isTimeSliceOver()) await yieldToEventLoop();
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

  /** Whether the directory has neither a copy nor a format marker, like an empty mount point. */
  get looksUnmounted(): boolean {
    return this.complete && !this.#hasFormatMarker && this.#parents.size === 0;
  }

  /** Returns the segment names, ordered by directory path. */
  segments(): Iterable<string> {
    return this.#parents.keys();
  }

  has(segment: string): boolean {
    return this.#parents.has(segment);
  }

  /** Returns a copy's directory; `null` if it is unusable, `undefined` if it was not found. */
  get(segment: string): string | null | undefined {
    if (!this.has(segment)) return undefined;
    return this.#obstacles.has(segment) ? null : this.directoryOf(segment);
  }

  /** Returns the path of a segment's copy, which may not exist. */
  directoryOf(segment: string): string {
    return childPath(this.#parents.get(segment) ?? this.root, segment);
  }

  /** Returns the directories that extend a segment's name, such as `orders-r0-s0.bak`. */
  savedCopiesOf(segment: string): readonly string[] {
    return this.#savedCopies.get(segment) ?? [];
  }

  /**
   * Chooses the directory for a missing copy. A sharded node stores each topic in a single shard.
   *
   * @param peers the other nodes' listings, used to find the shard if this node lost the topic.
   * @param shard takes precedence over the other nodes' shard.
   * @returns `null` if the node is sharded and the topic's shard is unknown.
   */
  placeFor(
    segment: string,
    peers: readonly RootListing[],
    shard: bigint | null = null,
  ): string | null {
    if (!this.#hasShards && this.#parents.size > 0) return join(this.root, segment);
    const topic = topicOf(segment);
    const number =
      this.#shards.get(topic) ?? shard ?? peers.flatMap((peer) => peer.#shards.get(topic) ?? [])[0];
    if (number !== undefined) return join(this.root, shardName(number), segment);
    return this.#hasShards ? null : join(this.root, segment);
  }

  /** Returns the error, if any, that leaves a copy's location or existence unknown. */
  obstacleOf(segment: string): Problem | null {
    if (this.has(segment) || this.complete) return this.#obstacles.get(segment) ?? null;
    const isWide = ({ path }: Problem) => path === this.root || isShardName(basename(path));
    return this.problems.find(isWide) ?? null;
  }

  #add({ parent, name }: CopyEntry): void {
    const original = originalSegmentOf(name);
    if (original !== null) addTo(this.#savedCopies, original, childPath(parent, name));
    if (!this.has(name)) {
      this.#parents.set(name, parent);
      const shard = parent === this.root ? null : shardOf(childPath(parent, name));
      if (shard !== null) this.#shards.set(topicOf(name), shard);
      return;
    }
    const path = childPath(parent, name);
    const message = `${path}: expected one copy of a segment in a log directory, found another at ${this.directoryOf(name)}`;
    this.#addObstacle(toProblem(path, new StorageError('EDUPLICATE', path, message)));
  }

  /** @param problem its path must be a shard or segment directory. */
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

/** Drops problems that only concern other segments. An empty `segments` keeps all problems. */
export function problemsOf(segments: readonly string[], problems: readonly Problem[]): Problem[] {
  return problems.filter(({ path }) => {
    const copy = [path, dirname(path)].map((one) => basename(one)).find(isCopyName);
    return segments.length === 0 || copy === undefined || segments.includes(copy);
  });
}
