/* The log directories of a target, for commands that work on files instead of nodes. */
import { basename, resolve, join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError } from '../../errors.js';
import { isSegmentName } from '../../format/layout/names.js';
import {
  isNamedLikeBackup,
  raftDirectories,
  raftNodes,
  type Listing,
  hasRaftState,
} from '../../policy/volumes/classify-directory.js';
import { isUsed, layoutOf } from '../../policy/volumes/layout.js';
import type { Problem } from '../runtime/problem.js';
import { findVolumes, listingOf } from './find-volumes.js';

/**
 * The log directories below a target, and the volumes that have none. A volume without `log/` may keep
 * its copies under one other name. Commands that assess a node never assume that.
 *
 * @throws InvalidInputError if the target is ambiguous.
 */
export function findLogRoots(target: Listing) {
  const { kind, volumes, ignored, linked } = layoutOf(target);
  const roots: string[] = [];
  const skipped: Problem[] = [];
  for (const volume of volumes) {
    const { directory, root, hasLog, otherRoots } = volume;
    const doubt = volume.doubt ?? volume.innerVolume;
    if (doubt !== null && directory === target) throw new InvalidInputError(doubt);
    const [live, rival] = otherRoots.filter((one) => !isNamedLikeBackup(one));
    const lacksLog = raftDirectories(directory).some(({ isListed }) => isListed) && !root.isListed;
    const isMoved = otherRoots.length > 0 && (directory === target || hasRaftState(directory));
    if (doubt !== null)
      skipped.push({ path: directory.path, code: 'ENOVOLUMELOG', message: doubt, exitCode: 1 });
    else if (hasLog) roots.push(...(root === target ? [] : [root.path]));
    else if (lacksLog && live && !rival) roots.push(live.path);
    else if (lacksLog || isMoved || (live && !isNamedLikeBackup(directory)))
      skipped.push(
        skippedVolume(
          directory.path,
          root.path,
          otherRoots.map(({ path }) => path),
        ),
      );
  }
  return { kind, roots, skipped, linked, ignored: ignored.filter((path) => !roots.includes(path)) };
}

export function skippedVolume(volume: string, root: string, others: readonly string[]): Problem {
  const remedy =
    others.length > 0
      ? `To read ${others.join(' or ')}, name that directory`
      : 'Check that the volume is mounted and readable';
  return {
    path: volume,
    code: 'ENOVOLUMELOG',
    message: `${volume}: skipped, because no copies were found in ${root}. ${remedy}`,
    exitCode: 1,
  };
}

/** The volumes with data in local paths, and the directories that are passed over. */
export function surveyPaths(disk: Disk, paths: readonly string[]) {
  // A shell can expand a pattern to every copy of a node.
  const targets = [...new Set(paths)].filter((path) => !isSegmentName(basename(resolve(path))));
  const layouts = targets.map((target) => ({ target, ...findVolumes(disk, target) }));
  const places = layouts.flatMap(({ target, kind, volumes }) =>
    volumes.filter(isUsed).map(({ directory, root }) => ({
      target,
      path: directory.path,
      root: root.path,
      isNested: kind === 'parent',
      owner: raftNodes(listingOf(disk, join(root.path, '..')))[0] ?? null,
    })),
  );
  return { places, ignored: layouts.flatMap(({ ignored }) => ignored) };
}
