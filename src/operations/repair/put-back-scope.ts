/*
 * A repair with a `QUARANTINE:RUN` donor is a put-back. It covers only the segments of the run's removed records,
 * so that it changes nothing else, and its exit code says whether they are back.
 */
import type { SplitDonors } from '../../engine/donors/run-donors.js';
import type { Problem } from '../../engine/runtime/problem.js';

export interface RepairScope {
  readonly segments: readonly string[];
  readonly donors: readonly string[];
  /** By segment, the data shard in which its removed copy was. */
  readonly formerShards: ReadonlyMap<string, bigint | null>;
  /** The removed records that cannot be put back. */
  readonly problems: readonly Problem[];
}

/**
 * @param selected the segments of `--segment`, which narrow a put-back.
 * @param isKnown whether a given node has the segment, or should have it.
 */
export function repairScope(
  { paths, entries, problems }: SplitDonors,
  selected: readonly string[],
  isKnown: (segment: string) => boolean = () => true,
): RepairScope {
  const selection = new Set(selected);
  const wanted = entries.filter(({ segment }) => selection.size === 0 || selection.has(segment));

  // One segment that has expired since the undo must not block the others. An empty scope would select everything.
  const hasKnown = wanted.some(({ segment }) => isKnown(segment));
  const usable = wanted.filter(({ segment }) => !hasKnown || isKnown(segment));
  const unknown = wanted.filter(({ segment }) => hasKnown && !isKnown(segment));

  return {
    segments: selection.size > 0 ? selected : [...new Set(usable.map(({ segment }) => segment))],
    donors: [...paths, ...usable.map(({ entry }) => entry)],
    formerShards: new Map(usable.map(({ segment, shard }) => [segment, shard])),
    problems: [...problems, ...unknown.map(unknownSegment)],
  };
}

function unknownSegment({ entry, segment }: SplitDonors['entries'][number]): Problem {
  const message = `${entry}: not put back, because no given node holds or should hold ${segment}. Unless the segment has expired, add its nodes and its metadata`;
  return { path: entry, code: 'EINVALID', message, exitCode: 2 };
}
