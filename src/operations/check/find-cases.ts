import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError, isMissing } from '../../errors.js';
import { orProblem, type Problem } from '../../engine/runtime/problem.js';

export const CASE_FILE = 'case.json';

/** A directory with a `case.json`. */
export interface FoundCase {
  /** Path relative to the searched directory. */
  readonly name: string;
  readonly directory: string;
}

/**
 * Finds the cases in a directory tree, sorted bytewise by name. Cases do not nest.
 *
 * @throws InvalidInputError if the directory does not exist or contains no case.
 */
export function findCases(disk: Disk, directory: string, problems: Problem[]): FoundCase[] {
  const cases: FoundCase[] = [];
  const visit = (path: string, name: string): void => {
    const entries = disk.readDirectory(path);
    if (entries.some((entry) => entry.name === CASE_FILE)) {
      cases.push({ name: name || '.', directory: path });
      return;
    }
    for (const entry of entries) {
      if (entry.kind !== 'directory') continue;
      const below = join(path, entry.name);
      orProblem(below, problems, () => visit(below, join(name, entry.name)));
    }
  };
  try {
    visit(directory, '');
  } catch (error) {
    if (!isMissing(error)) throw error;
    throw new InvalidInputError(`${directory}: no such directory`, 'ENOENT');
  }
  if (cases.length === 0 && problems.length === 0) {
    const complaint = `expected directories with a ${CASE_FILE} each, found none`;
    throw new InvalidInputError(`${directory}: ${complaint}`);
  }
  return cases;
}
