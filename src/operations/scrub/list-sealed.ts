import { basename, join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { isMissing } from '../../disk/durable.js';
import { mayHoldCopies } from '../../format/layout/names.js';
import type { CopyFiles } from '../copies/copy-files.js';
import { listCopyFiles } from '../copies/copy-files.js';
import { copiesBelow } from '../copies/root-listing.js';
import type { Problem } from '../work/problem.js';
import { orProblem, toProblem } from '../work/problem.js';
import type { SealedFile, SealedFiles, UnsealedFile } from './sealed-files.js';
import { isDueOn } from './sealed-files.js';

/** Files that are not sealed, as far as is known. */
export interface UnsealedFiles {
  files: number;
  bytes: number;
  /** Those that no metadata says to be written to: they may well be sealed. */
  doubtful: number;
}

/** What a listing tells beside the sealed files. */
export interface Listing {
  readonly problems: Problem[];
  /** Whether nothing that was listed before can be out of sight. */
  complete: boolean;
  readonly unsealed: UnsealedFiles;
  /** Sealed segments of which the node is to have a copy, and has no file; `null` if that is not known. */
  absent: number | null;
  /** Waits until a writer is done with what it is in the middle of. Called once, and only if something is odd. */
  readonly pause: () => void;
}

/** Every sealed file of a node, one by one. */
export function* listSealed(
  disk: Disk,
  sealed: SealedFiles,
  listing: Listing,
): Generator<SealedFile, void> {
  const { node, snapshot } = sealed;
  const unlisted: Problem[] = [];
  const unread: Problem[] = [];
  const odd: CopyFiles[] = [];
  const present = new Set<string>();
  try {
    for (const { parent, name } of copiesBelow(disk, node.root, unlisted)) {
      const path = join(parent, name);
      const copy = orProblem(path, unread, () => listCopyFiles(disk, path));
      if (!copy) continue;
      if (copy.problems.length > 0) odd.push(copy);
      if (snapshot && copy.logFiles.length > 0) present.add(name);
      const found = filesOf(sealed, copy, unread);
      if (!found) continue;
      if (found.unsealed) add(listing.unsealed, found.unsealed);
      yield* found.files;
    }
  } catch (error) {
    unread.push(toProblem(node.root, error));
  }
  unread.push(...unlisted.filter(({ path }) => mayHoldCopies(basename(path))));
  if (snapshot?.nodes.has(node.node) === true && unread.length === 0) {
    listing.absent = snapshot.segments.filter(
      (segment) => isDueOn(node.node, segment) && !present.has(segment.name),
    ).length;
  }
  if (unread.length + odd.length === 0) return;
  listing.pause();
  const lasting = unread.filter(
    (problem) => problem.path === node.root || !wasDeleted(disk, problem),
  );
  if (lasting.length > 0) listing.complete = false;
  listing.problems.push(...lasting, ...odd.flatMap((copy) => lastingProblems(disk, copy)));
}

function add(total: UnsealedFiles, { sizeBytes, isActive }: UnsealedFile): void {
  total.files++;
  total.bytes += sizeBytes;
  if (!isActive) total.doubtful++;
}

function filesOf(
  sealed: SealedFiles,
  copy: CopyFiles,
  unread: Problem[],
): ReturnType<SealedFiles['ofCopy']> | null {
  try {
    return sealed.ofCopy(copy);
  } catch (error) {
    // The node deletes whole directories.
    if (!isMissing(error)) unread.push(toProblem(copy.path, error));
    return null;
  }
}

/** Its place may have been taken again since: only a link that leads nowhere is missing and stays there. */
function wasDeleted(disk: Disk, { code, path }: Problem): boolean {
  try {
    return disk.lstat(path).kind !== 'link' && code === 'ENOENT';
  } catch (error) {
    if (isMissing(error)) return true;
    throw error;
  }
}

/** What was wrong with a directory's files and still is: a node deletes them one by one. */
function lastingProblems(disk: Disk, copy: CopyFiles): Problem[] {
  const now = orProblem(copy.path, [], () => listCopyFiles(disk, copy.path));
  const before = new Set(copy.problems.map(({ path }) => path));
  return now?.problems.filter(({ path }) => before.has(path)) ?? [];
}
