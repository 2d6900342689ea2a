import { compareBigints, larger, smaller } from '../../../basics/bigints.js';
import { isDamage } from '../../../format/scan/tail.js';
import { reachOf } from '../proof/reach.js';
import {
  declaredHoles,
  type CopyToAssess,
  type AssessmentRequest,
} from '../model/assessment-request.js';
import type { VersionOutline } from '../model/choice.js';
import { remainderOf, type CopyEnd, type CorruptTail, type Evidence } from '../model/evidence.js';
import {
  endOf,
  filesOf,
  runContains,
  ownerOf,
  unfinishedWriteIn,
  type FileOutline,
  type NamedFile,
  type Outline,
  type RunOutline,
  type Source,
} from '../model/outline.js';
import type { OffsetRange } from '../../../basics/offset-ranges.js';

/** The offsets that a copy should contain. The end is exclusive. */
export interface CopyRange extends CopyEnd {
  /** Index into the outline's sources; `null` if the copy is missing. */
  readonly source: number | null;
  readonly start: bigint;
  /** The offsets that the copy need not have, because they are declared lost. */
  readonly holes: readonly OffsetRange[];
  /** The end comes from the sealed length, so any records after it are overrun. */
  readonly isSeal: boolean;
  /** The repair fences the log, and seals its last file. */
  readonly fence: boolean;
  /** The metadata lists the segment as active. */
  readonly isActive: boolean;
  /** The copy stays shorter than the others because an unavailable replica blocks the resync. */
  readonly isShort: boolean;
  /** An interrupted write at the tail needs no repair if the node drops it on restart. */
  readonly leavesUnfinished: boolean;
}

/** Returns the offsets that a copy should contain, or `null` without metadata and log files. */
export function rangeOf<V extends VersionOutline>(
  evidence: Evidence<V>,
  { source, fenced }: CopyToAssess,
  { seal, activeFrom, absent, prefer }: AssessmentRequest,
): CopyRange | null {
  if (activeFrom !== null)
    return resyncRange(evidence, source, activeFrom, absent.length > 0, prefer);
  const { outline } = evidence;
  const basis = {
    source,
    holes: declaredHoles({ seal, activeFrom }, outline.files),
    isActive: false,
    isShort: false,
    leavesUnfinished: false,
    damage: null,
  };
  if (seal)
    return { ...basis, start: seal.startOffset, end: seal.endOffset, isSeal: true, fence: true };
  // A new copy of an unsealed segment gets every record that the existing copies have.
  const sources = source === null ? sourcesWithRole(outline, 'replica', 'stray') : [source];
  const start = firstBase(outline, sources);
  if (start === null) return null;
  const end = furthestReach(outline, sources, start);
  const leavesUnfinished = !outline.runs.some((run) => runContains(run, end));
  const damage = corruptTailOf(evidence, source, end, { leavesUnfinished });
  const range = { ...basis, start, end, isSeal: false, fence: fenced, leavesUnfinished };
  return damage ? { ...range, ...evidence.coverCorruptTail(end, damage) } : range;
}

/**
 * Extends every copy of an active segment to the end of the longest copy. The control plane picks
 * the primary regardless of its contents, and a longer follower keeps its own records instead of
 * storing the new ones. Starting the nodes is therefore only safe if all copies end at one offset.
 *
 * @param hasAbsentReplica an unavailable replica may be the longest, so the copies are not
 *   resynced. Each copy keeps its own bounds, extended only by records from donors.
 */
function resyncRange<V extends VersionOutline>(
  evidence: Evidence<V>,
  source: number | null,
  start: bigint,
  hasAbsentReplica: boolean,
  prefer: string | null,
): CopyRange {
  const { outline } = evidence;
  const itself = source === null ? [] : [source];
  const runs = outline.runs.filter((run) => ownerOf(outline, run).rejectedFrom === undefined);
  // A donor extends the segment across a gap only if the operator prefers it.
  const preferred = outline.sources.flatMap(({ name, role }, at) =>
    role === 'donor' && name === prefer ? at : [],
  );
  const end = contiguousEnd(
    runs,
    furthestReach(outline, [...sourcesWithRole(outline, 'replica'), ...preferred], start),
  );
  const reach = furthestReach(outline, itself, start);
  // The tail of a shorter copy counts here if a batch in it ends later. `withUncoveredTails` checks any other.
  const tail = corruptTailOf(evidence, source, reach, { leavesUnfinished: true });
  const damage = reach === end ? tail : reach < end ? remainderOf(tail, end) : null;
  const basis = {
    source,
    holes: [],
    damage,
    isSeal: false,
    fence: false,
    isActive: true,
    leavesUnfinished: true,
  };
  if (!hasAbsentReplica) return { ...basis, start, end, isShort: false };
  const donations = runs.filter((run) => ownerOf(outline, run).role === 'donor');
  const ownStart = firstBase(outline, itself) ?? start;
  const from = contiguousEnd(donations, start) < ownStart ? ownStart : start;
  const to = contiguousEnd(donations, larger(from, reach));
  return { ...basis, start: from, end: to, isShort: from > start || to < end };
}

/** Returns the end of the chain records that continue from an offset without a gap. */
function contiguousEnd(runs: readonly RunOutline[], from: bigint): bigint {
  return runs
    .filter(({ chain }) => chain)
    .sort((a, b) => compareBigints(a.firstOffset, b.firstOffset))
    .reduce((end, run) => (runContains(run, end) ? endOf(run) : end), from);
}

export function corruptTailOf<V extends VersionOutline>(
  evidence: Evidence<V>,
  source: number | null,
  end: bigint,
  { leavesUnfinished }: Pick<CopyRange, 'leavesUnfinished'>,
): CorruptTail | null {
  const { files } = evidence.outline;
  const ownFiles = filesOf(files, source);
  // Skip empty misnamed files, which would hide corruption in the preceding file.
  const file = ownFiles.findLast(
    ({ baseOffset, records, verdict }) => baseOffset <= end || records > 0 || isDamage(verdict),
  );
  if (!file || !isDamage(file.verdict)) return null;
  if (leavesUnfinished && file === ownFiles.at(-1) && unfinishedWriteIn(file)) return null;
  return evidence.corruptTail(files.indexOf(file));
}

export function sourcesWithRole({ sources }: Outline, ...roles: Source['role'][]): number[] {
  return sources.flatMap(({ role }, number) => (roles.includes(role) ? number : []));
}

/** The lowest base offset among the sources' log files; `null` if there are no files. */
function firstBase({ files }: Outline, sources: readonly number[]): bigint | null {
  const bases = sources.flatMap((source) =>
    filesOf(files, source).map(({ baseOffset }) => baseOffset),
  );
  return bases.length > 0 ? bases.reduce(smaller) : null;
}

function furthestReach(outline: Outline, sources: readonly number[], start: bigint): bigint {
  return sources.map((source) => reachOf(outline, source, start)).reduce(larger, start);
}

/**
 * The files that a copy retains. A file that starts at the sealed end has none of the segment's
 * records and is excluded. In an unsealed log, an empty file at the end is normal.
 */
export function filesInRange<File extends FileOutline>(
  files: readonly File[],
  { source, start, end, isSeal }: CopyRange,
): NamedFile<File>[] {
  return filesOf(files, source).filter(
    ({ baseOffset }) =>
      baseOffset >= start &&
      (baseOffset < end || (baseOffset === end && (!isSeal || end === start))),
  );
}
