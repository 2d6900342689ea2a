import { basename, dirname } from 'node:path';
import { originalSegmentOf } from '../../../format/layout/names.js';

/** A non-empty file that is named after a base offset, but that no node reads. It is in a copy, or in a saved copy. */
export interface StrayFile {
  readonly path: string;
  /** The file may have records that the log files lack. */
  readonly mayHaveRecords: boolean;
}

export interface LocatedStrayFile extends StrayFile {
  readonly node: string;
  readonly segment: string;
}

/** The directory such as `orders-r0-s0.bak` that contains the file; `null` for a file in the live copy. */
export function savedDirectoryOf({ path, segment }: LocatedStrayFile): string | null {
  const parents = [dirname(path), dirname(dirname(path))];
  return parents.find((one) => originalSegmentOf(basename(one)) === segment) ?? null;
}

/** The files that block lossy steps. */
export function neededStrayFiles({
  strayFiles = [],
}: {
  readonly strayFiles?: readonly LocatedStrayFile[];
}): LocatedStrayFile[] {
  return strayFiles.filter(({ mayHaveRecords }) => mayHaveRecords);
}

/** The paths of the files that are only reported. */
export function ignoredPaths(files: readonly StrayFile[] = []): string[] {
  return files.flatMap(({ path, mayHaveRecords }) => (mayHaveRecords ? [] : path));
}
