import { basename } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { unlessMissing } from '../../errors.js';
import { listCopyFiles, type CopyFiles } from '../../engine/copies/copy-files.js';
import { copyFilesBelow } from '../../engine/copies/root-listing.js';
import { orProblem, toProblem, type Problem } from '../../engine/runtime/problem.js';
import type { NodeTally } from './node-tally.js';
import type { SealedFile } from './sealed-files.js';

/**
 * Yields every sealed file of a node. Counts the files in `tally` as it goes, and fills in the
 * remaining listing results at the end.
 *
 * @param pause waits for in-flight changes to finish. Called once, only if problems were found.
 */
export function* listSealed(
  disk: Disk,
  tally: NodeTally,
  pause: () => void,
): Generator<SealedFile, void> {
  const { node, root } = tally.node;
  const { snapshot } = tally.files;
  const problems: Problem[] = [];
  const oddCopies: CopyFiles[] = [];
  const segments = new Set<string>();
  const unsealedFiles = { files: 0, bytes: 0, doubtful: 0 };
  try {
    for (const copy of copyFilesBelow(disk, root, problems)) {
      if (copy.problems.length > 0) oddCopies.push(copy);
      if (snapshot && copy.logFiles.length > 0) segments.add(basename(copy.path));
      // The node may delete the directory during the listing.
      const listing = orProblem(copy.path, problems, () =>
        unlessMissing(() => tally.files.ofCopy(copy)),
      );
      if (!listing) continue;
      if (listing.unsealed) {
        unsealedFiles.files++;
        unsealedFiles.bytes += listing.unsealed.sizeBytes;
        if (!listing.unsealed.isActive) unsealedFiles.doubtful++;
      }
      for (const file of listing.files) {
        tally.filesKnown++;
        tally.bytesKnown += file.sizeBytes;
        yield file;
      }
    }
  } catch (error) {
    problems.push(toProblem(root, error));
  }
  tally.unsealed = unsealedFiles;
  if (snapshot?.nodes.has(node) === true && problems.length === 0) {
    tally.copiesAbsent = snapshot.segments.filter(
      ({ state, replicaSet, name }) =>
        state === 'sealed' && replicaSet.includes(node) && !segments.has(name),
    ).length;
  }
  if (problems.length + oddCopies.length > 0) pause();
  const obstacles = problems.filter(
    (problem) => problem.path === root || !wasDeleted(disk, problem),
  );
  tally.complete = obstacles.length === 0;
  tally.problems.push(...obstacles, ...oddCopies.flatMap((copy) => lastingProblems(disk, copy)));
}

/**
 * Whether a concurrent deletion explains the error. The path may have been recreated since, so
 * `ENOENT` is a real problem only for a dangling symbolic link.
 */
function wasDeleted(disk: Disk, { code, path }: Problem): boolean {
  const stat = unlessMissing(() => disk.lstat(path));
  return stat === null || (stat.kind !== 'link' && code === 'ENOENT');
}

/** The problems that persist in a second listing. A deletion in progress causes transient ones. */
function lastingProblems(disk: Disk, copy: CopyFiles): Problem[] {
  const now = orProblem(copy.path, [], () => listCopyFiles(disk, copy.path));
  const formerPaths = new Set(copy.problems.map(({ path }) => path));
  return now?.problems.filter(({ path }) => formerPaths.has(path)) ?? [];
}
