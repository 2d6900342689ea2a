import { compareBigints, larger, smaller } from '../../basics/bigints.js';
import { isDamage } from '../../format/scan/tail.js';
import { reachOf } from '../membership/reach.js';
import type { VersionOutline } from '../model/choice.js';
import type { CopyEnd, EndDamage, Evidence } from '../model/evidence.js';
import {
  endOf,
  filesOf,
  holds,
  ownerOf,
  unfinishedWriteIn,
  type FileOutline,
  type NamedFile,
  type Outline,
  type RunOutline,
  type Source,
} from '../model/outline.js';
import type { Aim, CopyToJudge } from '../model/question.js';

/** The offsets that a copy is to hold, the end excluded. */
export interface CopyRange extends CopyEnd {
  /** Number of its source; `null` for a copy that is missing. */
  readonly source: number | null;
  readonly start: bigint;
  /** The end is the recorded one: what stands behind it is not this copy's. */
  readonly isSeal: boolean;
  /** The log is fenced as a whole, so its last file is sealed too. */
  readonly fence: boolean;
  /** By the metadata, nodes write on behind its end. */
  readonly goesOn: boolean;
  /** It is to stay shorter than others are, while a copy that may be longer than all of them is not at hand. */
  readonly isShort: boolean;
  /** A write that did not finish at its end needs no repair where a node drops it. */
  readonly leavesUnfinished: boolean;
}

/** What a copy should hold; `null` if there is nothing to tell it by. */
export function rangeOf<V extends VersionOutline>(
  evidence: Evidence<V>,
  { source, fenced }: CopyToJudge,
  { seal, activeFrom, absent }: Aim,
): CopyRange | null {
  if (activeFrom !== null) return levelRange(evidence, source, activeFrom, absent.length > 0);
  const basis = { source, goesOn: false, isShort: false, leavesUnfinished: false, damage: null };
  if (seal)
    return { ...basis, start: seal.startOffset, end: seal.endOffset, isSeal: true, fence: true };
  const { outline } = evidence;
  // A new copy of a log that goes on takes all that the nodes' copies have.
  const sources = source === null ? sourcesAs(outline, 'replica', 'stray') : [source];
  const start = firstBase(outline, sources);
  if (start === null) return null;
  const end = furthestReach(outline, sources, start);
  const leavesUnfinished = !outline.runs.some((run) => holds(run, end));
  const damage = damageOf(evidence, source, end, leavesUnfinished);
  const range = { ...basis, start, end, isSeal: false, fence: fenced, leavesUnfinished };
  return damage ? { ...range, ...evidence.fillDamage(end, damage) } : range;
}

/**
 * Every copy of a segment that goes on is to reach the end of the longest one. The node that leads is told by the control
 * plane, whatever its copy holds, and a longer one keeps its records without storing new ones: so copies that end alike are
 * the only ones that any node can start on.
 *
 * @param isBarred a copy that is not at hand may be longer than all others, which then are not levelled: each keeps its
 *   own bounds, but for what donors were brought for.
 */
function levelRange<V extends VersionOutline>(
  evidence: Evidence<V>,
  source: number | null,
  start: bigint,
  isBarred: boolean,
): CopyRange {
  const { outline } = evidence;
  const itself = source === null ? [] : [source];
  const runs = outline.runs.filter((run) => ownerOf(outline, run).rejectedFrom === undefined);
  const end = goOn(runs, furthestReach(outline, sourcesAs(outline, 'replica'), start));
  const reach = furthestReach(outline, itself, start);
  // What stood in the damage of a shorter copy is known.
  const damage = reach === end ? damageOf(evidence, source, end, true) : null;
  const basis = {
    source,
    damage,
    isSeal: false,
    fence: false,
    goesOn: true,
    leavesUnfinished: true,
  };
  if (!isBarred) return { ...basis, start, end, isShort: false };
  const donations = runs.filter((run) => ownerOf(outline, run).role === 'donor');
  const ownStart = firstBase(outline, itself) ?? start;
  const from = goOn(donations, start) < ownStart ? ownStart : start;
  const to = goOn(donations, larger(from, reach));
  return { ...basis, start: from, end: to, isShort: from > start || to < end };
}

/** How far chains go on from an offset without a gap. */
function goOn(runs: readonly RunOutline[], from: bigint): bigint {
  return runs
    .filter(({ chain }) => chain)
    .sort((a, b) => compareBigints(a.firstOffset, b.firstOffset))
    .reduce((end, run) => (holds(run, end) ? endOf(run) : end), from);
}

function damageOf<V extends VersionOutline>(
  evidence: Evidence<V>,
  source: number | null,
  end: bigint,
  leavesUnfinished: boolean,
): EndDamage | null {
  const { files } = evidence.outline;
  const ownFiles = filesOf(files, source);
  // An empty file with a wrong name hides no damage in front of it.
  const file = ownFiles.findLast(
    ({ baseOffset, records, verdict }) => baseOffset <= end || records > 0 || isDamage(verdict),
  );
  if (!file || !isDamage(file.verdict)) return null;
  if (leavesUnfinished && file === ownFiles.at(-1) && unfinishedWriteIn(file)) return null;
  return evidence.damageAtEnd(files.indexOf(file));
}

function sourcesAs({ sources }: Outline, ...roles: Source['role'][]): number[] {
  return sources.flatMap(({ role }, number) => (roles.includes(role) ? number : []));
}

/** The offset of the first of the copies' files by their names; `null` if there is none. */
function firstBase({ files }: Outline, sources: readonly number[]): bigint | null {
  const bases = sources.flatMap((source) =>
    filesOf(files, source).map(({ baseOffset }) => baseOffset),
  );
  return bases.length > 0 ? bases.reduce(smaller) : null;
}

function furthestReach(outline: Outline, sources: readonly number[], start: bigint): bigint {
  return sources.map((source) => reachOf(outline, source, start)).reduce(larger, start);
}

/** The files of a copy that are to stay. What starts at a recorded end holds none of the records; a log that goes on has an empty file there. */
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
