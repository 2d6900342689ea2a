/*
 * Finds the log files below a target that a scan has neither read nor reported. Example: fixtures/ has one copy in
 * sample/, and a corrupt cluster in cluster/n1 to n3, which is too deep to be read. "1 clean" would hide the rot.
 */
import { basename, dirname } from 'node:path';
import { ancestors, childPath } from '../../basics/paths.js';
import {
  isSegmentName,
  LOST_AND_FOUND,
  parseLogName,
  QUARANTINE_ENTRY_SUFFIX,
} from '../../format/layout/names.js';
import { RAFT_DIRECTORY_NAMES } from '../../format/layout/volume-names.js';
import {
  BEFORE_RESTORE,
  classifyDirectory,
  hasLogFiles,
  subdirectories,
  type Listing,
} from './classify-directory.js';

/** The directories in which this program stores copies. An operator's `malachi-staging` or `malachi-old` is none. */
const OWN_COPIES = /malachi-(quarantine|kept|pieces)|\.malachi-/;

/** The most directories to list in one folder. A target such as /mnt can contain an unrelated tree that takes hours to list. */
export const SEARCH_LIMIT = 10_000;

/** The places that a scan has read or reported. All paths are real paths, so data that was read through a link counts. */
export interface Coverage {
  readonly targets: ReadonlySet<string>;
  /** The directories whose segment directories were read. A list of those could have a million entries. */
  readonly parents: ReadonlySet<string>;
  /** Those parents that `hasOnlySegments`. They need no second listing. */
  readonly plainParents: ReadonlySet<string>;
  /** The other copies that were read, and those with subdirectories. */
  readonly copies: ReadonlySet<string>;
  /** The log directories, volumes and parents of volumes. Their other folders may hold saved data. */
  readonly layouts: ReadonlySet<string>;
  /** The files and whole directories that the result already lists. */
  readonly reported: ReadonlySet<string>;
}

export type UnreadFolder =
  /** `operands` are the targets that read its files. */
  | { readonly kind: 'unread'; readonly path: string; readonly operands: readonly string[] }
  /** Data beside live data, which is a backup if `hasOnlyBackups` says so of its `operands`. */
  | { readonly kind: 'saved'; readonly path: string; readonly operands: readonly string[] }
  /** The search reached its limit, so the folder may have further log files. */
  | { readonly kind: 'unsearched'; readonly path: string }
  /** The directory could not be listed. It may also be gone by now, or be a link to a file. */
  | { readonly kind: 'unlisted'; readonly path: string }
  /** The directory cannot be listed, because its name is not UTF-8. */
  | { readonly kind: 'misnamed'; readonly path: string };

/** A directory and its real path. Only a link takes a system call to resolve. */
type Place = readonly [directory: Listing, realPath: string];

/** Whether all log files below a directory are in its segment directories. */
export function hasOnlySegments(entries: Listing['entries']): boolean {
  return entries.every(({ name, kind }) =>
    kind === 'directory' ? isSegmentName(name) : kind === 'file' && parseLogName(name) === null,
  );
}

export class UnreadFolders {
  readonly #coverage: Coverage;
  /** The directories that are or contain a target or a copy that was read. */
  readonly #entered = new Set<string>();
  /** The directories below which everything was read. */
  readonly #complete: Set<string>;
  readonly #visited = new Set<string>();
  readonly #followed = new Set<string>();
  /** The directories that the search has had to skip. */
  readonly #obstacles: UnreadFolder[] = [];
  #remaining = 0;

  constructor(coverage: Coverage) {
    this.#coverage = coverage;
    for (const read of [...coverage.targets, ...coverage.parents, ...coverage.copies])
      for (let path = read; !this.#entered.has(path); path = dirname(path)) this.#entered.add(path);
    this.#complete = new Set(coverage.plainParents);
    // A copy with subdirectories is searched, and so is the way to it.
    for (const path of this.#entered) this.#complete.delete(dirname(path));
  }

  /** Lists the largest folders of which nothing was read. Overlapping targets yield each folder once. */
  below(target: Listing): UnreadFolder[] {
    const folders = [...this.#visit([target, target.realPath()])];
    return [...folders, ...this.#obstacles.splice(0)];
  }

  *#visit(place: Place): Generator<UnreadFolder> {
    const [{ path }, realPath] = place;
    if (this.#visited.has(realPath) || this.#complete.has(realPath) || this.#isCovered(realPath))
      return;
    this.#visited.add(realPath);
    const files = this.#unreadFiles(place);
    if (files.length > 0) yield { kind: 'unread', path, operands: files };
    for (const child of this.#children(place)) {
      const [folder, realFolder] = child;
      if (this.#entered.has(realFolder)) {
        yield* this.#visit(child);
        continue;
      }
      this.#remaining = SEARCH_LIMIT;
      const operands = this.#operandsFor(child);
      const kind = this.#coverage.layouts.has(realPath) ? 'saved' : 'unread';
      if (operands.length > 0) yield { kind, path: folder.path, operands };
      if (this.#remaining < 0 && folder.name !== LOST_AND_FOUND)
        yield { kind: 'unsearched', path: folder.path };
    }
  }

  /** The highest directories that are valid targets, and have unread log files. */
  #operandsFor(place: Place): string[] {
    const [directory] = place;
    if (--this.#remaining < 0) return [];
    if (this.#unreadFiles(place).length > 0) return [directory.path];
    const operands: string[] = [];
    for (const child of this.#children(place)) {
      const below = this.#operandsFor(child);
      if (below.length > 0 && operands.length === 0 && isTarget(directory)) return [directory.path];
      operands.push(...below);
    }
    return operands;
  }

  #unreadFiles([{ path, entries }, realPath]: Place): string[] {
    const { copies, reported } = this.#coverage;
    if (copies.has(realPath)) return [];
    return entries
      .filter(({ name, kind }) => kind === 'file' && parseLogName(name) !== null)
      .filter(({ name }) => !reported.has(childPath(realPath, name)))
      .map(({ name }) => childPath(path, name));
  }

  *#children([directory, realPath]: Place): Generator<Place> {
    if (!directory.isListed) this.#skip('unlisted', [directory, realPath]);

    for (const { name, kind, utf8 } of directory.entries) {
      // A quarantine can have any name, and more entries than the search may list.
      if (OWN_COPIES.test(name) || QUARANTINE_ENTRY_SUFFIX.test(name)) continue;
      if (kind === 'link' && utf8) yield* this.#follow(directory.child(name));

      const path = childPath(realPath, name);
      if (kind !== 'directory' || this.#isCovered(path)) continue;
      if (utf8) yield [directory.child(name), path];
      else this.#skip('misnamed', [directory.child(name), path]);
    }
  }

  /**
   * Only root may list `lost+found`, and `before-restore` is always a backup. The `ra/` of a volume that was read has
   * password hashes, and no log files.
   */
  #skip(kind: 'unlisted' | 'misnamed', [{ path, name }, realPath]: Place): void {
    const isRaftDirectory = (directory: string): boolean =>
      RAFT_DIRECTORY_NAMES.includes(basename(directory)) &&
      this.#coverage.layouts.has(dirname(directory));
    const isExempt =
      [LOST_AND_FOUND, BEFORE_RESTORE].includes(name) || ancestors(realPath).some(isRaftDirectory);
    if (!isExempt) this.#obstacles.push({ kind, path });
  }

  /** A link can lead to any tree, so it counts only if it leads directly to data of which nothing was read. */
  *#follow(link: Listing): Generator<Place> {
    const path = link.realPath();
    if (this.#entered.has(path) || this.#followed.has(path) || this.#isCovered(path)) return;
    this.#followed.add(path);
    if (!link.isListed || hasLogFiles(link) || isTarget(link)) yield [link, path];
  }

  #isCovered(path: string): boolean {
    const { parents, reported } = this.#coverage;
    if (reported.has(path)) return true;
    return parents.has(dirname(path)) && isSegmentName(basename(path)) && !this.#entered.has(path);
  }
}

function isTarget(directory: Listing): boolean {
  const kind = classifyDirectory(directory);
  if (kind === 'other')
    return subdirectories(directory).some((one) => classifyDirectory(one) === 'copy');
  // A segment directory without log files of its own has nothing to read.
  return kind !== 'ambiguous' && kind !== 'copy';
}
