import { larger, smaller } from '../../../basics/bigints.js';
import { isNamedTooFar } from '../../../basics/offset-ranges.js';
import {
  endOf,
  filesOf,
  ownerOf,
  sourceOf,
  type NamedFile,
  type Outline,
} from '../model/outline.js';
import { endOfRecords, nextOffsetOf } from '../../common/file-offsets.js';

/**
 * The offset up to which a copy proves that records existed. Verified records prove it, and so does
 * the name of a later file. A rejected copy proves nothing beyond the chosen history.
 */
export function reachOf(outline: Outline, source: number, start: bigint): bigint {
  const { files, runs, sources } = outline;
  const isOnlyCopy = !runs.some(
    (run) =>
      run.chain && sourceOf(outline, run) !== source && ownerOf(outline, run).role !== 'donor',
  );
  const ownRuns = runs.filter((run) => sourceOf(outline, run) === source);
  let reach = ownRuns.map(endOf).reduce(larger, 0n);
  let front = start;
  for (const file of filesOf(files, source)) {
    if (isMisnamed(outline, file, front)) continue;
    const { baseOffset, namedEnd } = file;
    front = larger(front, nextOffsetOf(file));
    reach = larger(reach, namedEnd ?? baseOffset);
    // A node serves these frames by position, and no other copy shows that they are wrong.
    if (isOnlyCopy) reach = larger(reach, endOfRecords(file));
  }
  const rejectedFrom = sources[source]?.rejectedFrom;
  if (rejectedFrom === undefined) return reach;
  const history = runs.filter((run) => ownerOf(outline, run).rejectedFrom === undefined);
  return smaller(reach, history.map(endOf).reduce(larger, rejectedFrom));
}

/** A name is wrong if the file's own verified records contradict it, or if it is impossibly far. */
function isMisnamed({ files, runs }: Outline, file: NamedFile, front: bigint): boolean {
  const ownRuns = runs.filter((run) => files[run.file] === file);
  if (ownRuns.some(({ chain }) => chain)) return false;
  return (
    ownRuns.some(({ firstOffset }) => firstOffset < file.baseOffset) ||
    isNamedTooFar(file.baseOffset, front)
  );
}
