import { basename, dirname, join, sep } from 'node:path';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import type { Disk } from '../../disk/disk.js';
import { realDirectory } from '../../disk/durable.js';
import { InvalidInputError, unlessMissing } from '../../errors.js';
import { orProblem, type Problem } from '../../engine/runtime/problem.js';
import { isLockName } from '../../disk/lock.js';
import { renderCommand } from '../../policy/commands/command-call.js';

export const CASE_FILE = 'case.json';

/** A directory with a `case.json`. */
export interface FoundCase {
  /** Path relative to the searched directory. With several directories, it includes that one. */
  readonly name: string;
  readonly directory: string;
}

/**
 * Finds the cases in directory trees, sorted by name. A case with several paths is listed once.
 *
 * @throws InvalidInputError if a directory does not exist or contains no case.
 */
export function findCases(
  disk: Disk,
  directories: readonly string[],
  problems: Problem[],
): FoundCase[] {
  const cases = new Map<string, FoundCase>();
  for (const directory of directories) {
    if (realDirectory(disk, directory) === null)
      throw new InvalidInputError(`${directory}: ${whyNoDirectory(disk, directory)}`, 'ENOENT');
    const name = directories.length > 1 ? join(directory, '.').replace(/(.)\/$/, '$1') : '.';
    const inTree = search(disk, { name, directory }, problems);
    if (inTree.size === 0 && problems.length === 0) {
      const complaint = `expected directories with a ${CASE_FILE} each, found none`;
      throw new InvalidInputError(`${directory}: ${complaint}`);
    }
    for (const [real, one] of inTree) if (!cases.has(real)) cases.set(real, one);
  }
  const keyOf = ({ name }: FoundCase): string => name.replaceAll(sep, '\0');
  return [...cases.values()].sort((a, b) => compareUtf8(keyOf(a), keyOf(b)));
}

function whyNoDirectory(disk: Disk, path: string): string {
  if (unlessMissing(() => disk.stat(path)) === null) return 'no such directory';
  const advice =
    basename(path) === CASE_FILE
      ? `To run this case, use: ${renderCommand({ name: 'check', operands: [dirname(path)] })}`
      : `Save each case as ${CASE_FILE} in its own directory, and pass that directory`;
  return `expected a directory, found a file. ${advice}`;
}

/** Returns the cases by real path. Follows links last, so that a case keeps its own name. */
function search(disk: Disk, top: FoundCase, problems: Problem[]): Map<string, FoundCase> {
  const cases = new Map<string, FoundCase>();
  const visited = new Set<string>();
  const links: (() => void)[] = [];
  const visit = ({ name, directory }: FoundCase, errors: Problem[]): void => {
    const real = disk.realPath(directory);
    if (visited.has(real)) return;
    visited.add(real);
    const entries = disk.readDirectory(directory);
    const isCase = entries.some((entry) => entry.name === CASE_FILE);
    if (isCase) cases.set(real, { name, directory });
    // The data of a case may be unreadable on purpose.
    const below = isCase ? [] : errors;
    for (const entry of entries) {
      const path = join(directory, entry.name);
      const enter = (): void =>
        void orProblem(path, below, () => {
          const target = entry.kind === 'link' ? linkedDirectory(disk, path) : path;
          if (target !== null) visit({ name: join(name, entry.name), directory: target }, below);
        });
      if (entry.kind === 'directory') enter();
      if (entry.kind === 'link' && !isLockName(entry.name)) links.push(enter);
    }
  };
  visit(top, problems);
  for (const follow of links) follow();
  return cases;
}

/** Resolves a link; `null` if it leads to a file or to a directory that contains the link. */
function linkedDirectory(disk: Disk, link: string): string | null {
  if (unlessMissing(() => disk.stat(link)) === null) {
    const complaint = `broken link to ${disk.readLink(link)}: correct or remove it`;
    throw new InvalidInputError(`${link}: ${complaint}`, 'ENOENT');
  }
  const target = realDirectory(disk, link);
  const parent = join(disk.realPath(dirname(link)), sep);
  return target === null || parent.startsWith(join(target, sep)) ? null : target;
}
