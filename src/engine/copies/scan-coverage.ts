/* Records what a scan reads, and then searches its targets for the log files that it has passed over. */
import { basename, dirname } from 'node:path';
import { childPath } from '../../basics/paths.js';
import type { Disk } from '../../disk/disk.js';
import { isSegmentName } from '../../format/layout/names.js';
import { renderCommand } from '../../policy/common/command-call.js';
import { UnreadFolders } from '../../policy/naming/unread-folders.js';
import type { Problem } from '../runtime/problem.js';
import type { CopyFiles } from './copy-files.js';
import { listingOf } from './find-volumes.js';

export class ScanCoverage {
  readonly #disk: Disk;
  readonly #targets: string[] = [];
  readonly #parents = new Set<string>();
  readonly #copies = new Set<string>();
  readonly #layouts: string[] = [];
  readonly #files: string[] = [];
  readonly #unrecognized = new Set<string>();

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  addTarget(path: string, isDirectory: boolean): void {
    (isDirectory ? this.#targets : this.#files).push(path);
  }

  addLayout(path: string): void {
    this.#layouts.push(path);
  }

  /** A target without a known layout. Its error does not say where the log files are, so it is still searched. */
  addUnrecognized(path: string): void {
    this.#unrecognized.add(path);
  }

  /** @param hasSiblingsRead whether the scan reads every segment directory beside this copy. */
  addCopy({ path, hasFolders, entries }: CopyFiles, hasSiblingsRead: boolean): void {
    const isUsual = hasSiblingsRead && isSegmentName(basename(path));
    if (isUsual) this.#parents.add(dirname(path));
    if (!isUsual || hasFolders) this.#copies.add(path);
    for (const { name, kind } of entries)
      if (kind === 'link') this.#files.push(childPath(path, name));
  }

  /** Call this after the scan, with the problems and the ignored paths of its result. */
  findUnread(problems: readonly Problem[], ignored: Iterable<string>) {
    const failed = problems.map(({ path }) => path).filter((path) => !this.#unrecognized.has(path));
    const search = new UnreadFolders({
      parents: this.#realPaths([...this.#parents]),
      copies: this.#realPaths([...this.#copies, ...this.#linkedSegments()]),
      layouts: this.#realPaths(this.#layouts),
      reported: this.#realPaths([...failed, ...ignored, ...this.#files]),
    });
    const unread: Problem[] = [];
    const others = { saved: [] as string[], unsearched: [] as string[] };
    for (const folder of this.#targets.flatMap((path) =>
      search.below(listingOf(this.#disk, path)),
    )) {
      if (folder.kind === 'unread') unread.push(unreadProblem(folder.path, folder.operands));
      else others[folder.kind].push(folder.path);
    }
    return { unread, ...others };
  }

  #linkedSegments(): string[] {
    return [...this.#parents].flatMap((parent) =>
      listingOf(this.#disk, parent)
        .entries.filter(({ name, kind }) => kind === 'link' && isSegmentName(name))
        .map(({ name }) => childPath(parent, name)),
    );
  }

  #realPaths(paths: readonly string[]): Set<string> {
    return new Set(paths.map((path) => listingOf(this.#disk, path).realPath()));
  }
}

function unreadProblem(path: string, operands: readonly string[]): Problem {
  const command = renderCommand({ name: 'inspect', operands });
  const message = `${path}: has log files that were not read. To read them: ${command}`;
  return { path, code: 'ENOVOLUMELOG', message, exitCode: 1 };
}
