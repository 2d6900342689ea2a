import { basename } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { unlessMissing } from '../../errors.js';
import { listCopyFiles, type CopyFiles } from '../../engine/copies/copy-files.js';
import { copyFilesBelow } from '../../engine/copies/root-listing.js';
import { orProblem, toProblem, type Problem } from '../../engine/runtime/problem.js';
import type { NodeTally } from './node-tally.js';
import type { SealedFile } from './sealed-files.js';

/**
 * Every sealed file of a node, one by one. The tally gets their number and, behind the last, all else that the listing tells.
 *
 * @param pause waits until a writer is done with what it is in the middle of. Called once, and only if something is odd.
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
      // The node deletes whole directories.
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

/** Its place may have been taken again since: only a link that leads nowhere is missing and stays there. */
function wasDeleted(disk: Disk, { code, path }: Problem): boolean {
  const stat = unlessMissing(() => disk.lstat(path));
  return stat === null || (stat.kind !== 'link' && code === 'ENOENT');
}

/** What was wrong with a directory's files and still is: a node deletes them one by one. */
function lastingProblems(disk: Disk, copy: CopyFiles): Problem[] {
  const now = orProblem(copy.path, [], () => listCopyFiles(disk, copy.path));
  const formerPaths = new Set(copy.problems.map(({ path }) => path));
  return now?.problems.filter(({ path }) => formerPaths.has(path)) ?? [];
}
