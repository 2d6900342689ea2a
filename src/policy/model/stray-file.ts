/** A non-empty file in a copy's directory that is named after a base offset, but that no node reads. */
export interface StrayFile {
  readonly path: string;
  /** The file may have records that the log files lack. */
  readonly mayHaveRecords: boolean;
}

export interface LocatedStrayFile extends StrayFile {
  readonly node: string;
  readonly segment: string;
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
