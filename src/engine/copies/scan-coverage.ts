/* Records what a scan reads, and then searches its targets for the log files that it has passed over. */
import { basename, dirname, resolve } from 'node:path';
import { number } from '../../basics/counting.js';
import { childPath } from '../../basics/paths.js';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import { StorageError } from '../../errors.js';
import { isSegmentName } from '../../format/layout/names.js';
import { renderCommand, type CommandCall } from '../../policy/commands/command-call.js';
import { raftNodes } from '../../policy/volumes/classify-directory.js';
import { hasOnlyBackups, type NodeDirectory } from '../../policy/volumes/saved-volumes.js';
import {
  SEARCH_LIMIT,
  UnreadFolders,
  hasOnlySegments,
} from '../../policy/volumes/unread-folders.js';
import { uniqueProblems, type Problem } from '../runtime/problem.js';
import type { CopyFiles } from './copy-files.js';
import { hasLogName, listingOf } from './find-volumes.js';

/** A folder with log files that were not read. */
export interface SkippedFolder {
  readonly path: string;
  /** The paths to inspect instead. */
  readonly targets: readonly string[];
  /** The shell line that inspects them. */
  readonly command: string;
}

export class ScanCoverage {
  readonly #disk: Disk;
  readonly #targets: string[] = [];
  readonly #parents = new Set<string>();
  /** The listed directories that have only segments, by real path: `a/link/..` need not be `a`. */
  readonly #plain = new Set<string>();
  readonly #copies = new Set<string>();
  readonly #layouts: string[] = [];
  readonly #files: string[] = [];
  readonly #logDirectories: string[] = [];
  readonly #otherData = new Set<string>();
  #liveVolumes: NodeDirectory[] | undefined;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  addTarget(path: string, isDirectory: boolean): void {
    (isDirectory ? this.#targets : this.#files).push(path);
  }

  addLayout(path: string): void {
    this.#layouts.push(path);
  }

  /** Records a log directory that was read. */
  addLogDirectory(path: string): void {
    this.#logDirectories.push(path);
  }

  /** Records the directories with data that the layout of a target passes over. */
  addOtherData(paths: readonly string[]): void {
    for (const path of paths) this.#otherData.add(path);
  }

  addListing(path: string, entries: readonly DirectoryEntry[]): void {
    if (hasOnlySegments(entries)) this.#plain.add(this.#realPath(path));
  }

  /** @param hasSiblingsRead whether the scan reads every segment directory beside this copy. */
  addCopy({ path, hasFolders, entries }: CopyFiles, hasSiblingsRead: boolean): void {
    const isUsual = hasSiblingsRead && isSegmentName(basename(path));
    if (isUsual) this.#parents.add(dirname(path));
    if (!isUsual || hasFolders) this.#copies.add(path);
    for (const { name, kind } of entries)
      if (kind === 'link') this.#files.push(childPath(path, name));
  }

  /**
   * Call this after the scan, with the problems and the ignored paths of its result.
   *
   * @returns `saved` replaces the ignored paths, because some of them may be no backups.
   */
  findUnread(problems: readonly Problem[], ignored: Iterable<string>) {
    const saved = [...ignored].filter((path) => !this.#otherData.has(path) || this.#isSaved(path));
    const search = this.#searchBeyond(problems, saved);

    const named = new Set(problems.map(({ path }) => resolve(path)));
    const isNamed = (path: string): boolean =>
      named.has(path) || (path !== dirname(path) && isNamed(dirname(path)));
    // A volume that was skipped with an error is not a backup.
    const isBackup = (path: string, operands: readonly string[]): boolean =>
      !isNamed(resolve(path)) && operands.every((operand) => this.#isSaved(operand));

    const unread: SkippedFolder[] = [];
    const unsearched: string[] = [];
    const unfinished: Problem[] = [];
    for (const folder of this.#targets.flatMap((path) =>
      search.below(listingOf(this.#disk, path)),
    )) {
      const { kind, path } = folder;
      if (kind === 'unsearched') unsearched.push(path);
      else if (kind === 'misnamed') unfinished.push(misnamedProblem(path));
      else if (kind === 'unlisted') unfinished.push(...listingProblems(this.#disk, path));
      else if (kind === 'saved' && isBackup(path, folder.operands)) saved.push(path);
      else unread.push(skippedFolder(path, folder.operands));
    }
    const unnamed = unread.filter(({ path }) => !isNamed(resolve(path)));
    const found = [
      ...unnamed.map(unreadProblem),
      ...unsearched.map(unsearchedProblem),
      ...uniqueProblems(unfinished).filter(({ path }) => !named.has(resolve(path))),
    ];
    return { unread, saved, unsearched, problems: found };
  }

  #searchBeyond(problems: readonly Problem[], saved: readonly string[]): UnreadFolders {
    // After an I/O error or a refusal, another command would fail too.
    const failed = problems.filter(({ exitCode }) => exitCode > 2).map(({ path }) => path);
    const parents = [...this.#parents];
    const isPlain = (path: string) => this.#plain.has(this.#realPath(path));
    const linked = this.#linkedSegments(parents.filter((path) => !isPlain(path)));
    return new UnreadFolders({
      targets: this.#realPaths(this.#targets),
      parents: this.#realPaths(parents),
      plainParents: this.#realPaths(parents.filter(isPlain)),
      copies: this.#realPaths([...this.#copies, ...linked]),
      layouts: this.#realPaths(this.#layouts),
      reported: this.#realPaths([...failed, ...saved, ...this.#files]),
    });
  }

  #isSaved(path: string): boolean {
    this.#liveVolumes ??= this.#logDirectories.map((root) => volumeOf(this.#disk, root));
    return hasOnlyBackups(listingOf(this.#disk, path), this.#liveVolumes);
  }

  #linkedSegments(parents: readonly string[]): string[] {
    return parents.flatMap((parent) =>
      listingOf(this.#disk, parent)
        .entries.filter(({ name, kind }) => kind === 'link' && isSegmentName(name))
        .map(({ name }) => childPath(parent, name)),
    );
  }

  #realPaths(paths: readonly string[]): Set<string> {
    return new Set(paths.map((path) => this.#realPath(path)));
  }

  #realPath(path: string): string {
    return listingOf(this.#disk, path).realPath();
  }
}

function volumeOf(disk: Disk, root: string): NodeDirectory {
  const parent = resolve(root, '..');
  const nodes = raftNodes(listingOf(disk, parent));
  return { path: nodes.length > 0 || hasLogName(root) ? parent : resolve(root), nodes };
}

export function skippedFolder(
  path: string,
  targets: readonly string[],
  render: (call: CommandCall) => string = renderCommand,
): SkippedFolder {
  return { path, targets, command: render({ name: 'inspect', operands: targets }) };
}

export function unreadProblem({ path, command }: SkippedFolder): Problem {
  const message = `${path}: has log files that were not read. To read them: ${command}`;
  return { path, code: 'ENOVOLUMELOG', message, exitCode: 1, unreadFolder: true };
}

/** As a target, the folder is searched further, because each of its subdirectories then has its own limit. */
function unsearchedProblem(path: string): Problem {
  const message = `${path}: the search for log files stopped after ${number(SEARCH_LIMIT)} directories. Inspect this folder to search further. If that finds no log file, or the folder is unrelated, give only the other directories as targets`;
  return { path, code: 'ENOVOLUMELOG', message, exitCode: 1 };
}

function misnamedProblem(path: string): Problem {
  const message = `${path}: cannot be searched for log files, because its name is not UTF-8. Rename it, or give only the other directories as targets`;
  return { path, code: 'EBADNAME', message, exitCode: 3 };
}

/** A running node deletes directories, and a link can lead to a file or to nothing. None of these hides a log file. */
const NO_DIRECTORY = ['ENOENT', 'ENOTDIR', 'ELOOP'];

/** Finds out why a directory could not be listed. */
function listingProblems(disk: Disk, path: string): Problem[] {
  try {
    disk.readDirectory(path);
    return [];
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    const { code, exitCode } = error;
    if (NO_DIRECTORY.includes(code)) return [];

    const message = `${path}: cannot be searched for log files (${code}). Make it readable for this user. If it is unrelated, give only the other directories as targets`;
    return [{ path, code, message, exitCode }];
  }
}
