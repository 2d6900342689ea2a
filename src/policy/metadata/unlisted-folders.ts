/*
 * The orphan sweep goes by the name alone, so it also deletes an unlisted directory that has no log file to compare.
 * Example: after `mkdir saved-r0-s0; cp -a orders-r0-s0 saved-r0-s0/`, the node deletes the backup.
 */
import type { Unlisted } from './unlisted.js';

export interface UnlistedFolder {
  readonly node: string;
  readonly path: string;
}

/** An unlisted directory that has a segment name and no log file, and is not empty. */
export interface FoundFolder extends UnlistedFolder {
  readonly segment: string;
  /** It has more than the markers and sidecars of a copy. */
  readonly hasOtherContents: boolean;
  /** The log files with records in its subdirectories, relative to it. */
  readonly nestedLogs?: readonly string[] | undefined;
}

/**
 * Selects the folders that need a warning. Markers and sidecars alone need none if the segment is a finding, or has
 * expired: an interrupted deletion leaves such files.
 *
 * @param classify by the newest metadata, which may have listed a segment since its directory was read.
 * @param reported the segments that the diagnosis reports in another way.
 */
export function foldersToWarnAbout(
  found: readonly FoundFolder[],
  classify: (segment: string) => Unlisted | null,
  reported: ReadonlySet<string>,
): FoundFolder[] {
  const needsWarning = ({ segment, hasOtherContents }: FoundFolder): boolean => {
    const kind = classify(segment);
    if (kind === null) return false;

    const hasExpired = kind === 'leftover' || kind === 'older';
    return hasOtherContents || !(hasExpired || reported.has(segment));
  };
  return found.filter(needsWarning);
}
