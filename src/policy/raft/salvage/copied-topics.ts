/*
 * Finds the topics that consist only of manual copies, such as `old-orders` after `cp -a orders-r0-s0 old-orders-r0-s0`.
 * A salvage must not create them: their records would outlive the purges of the original.
 *
 * The names only select what to compare. A copy must also start like its original, and each of its intact records must
 * be the original's record at that offset. So a copy may be short or have rot, but a lost topic with one record of its own is
 * salvaged. Without a command or a saved entry for the original, nothing shows which of two equal topics is real.
 */
import { compareBigints } from '../../../basics/bigints.js';
import { itemAt } from '../../../basics/lists.js';
import { containsOffset, type OffsetRange } from '../../../basics/offset-ranges.js';
import { isNamedAfter } from '../../metadata/manual-copies.js';
import { DONOR, type ByNode, type CopyEvidence, type CopyQuery } from './evidence.js';
import type { SegmentTrace } from './segment-trace.js';
import type { Traces } from './traces.js';

interface SuspectedCopy {
  readonly segment: string;
  /** The listed segments of which it may be a copy. */
  readonly originals: readonly string[];
  readonly hasRecords: boolean;
}

/** The segments of one topic. */
export type SuspectedTopic = readonly SuspectedCopy[];

/** @param knownTopics those that a surviving command or the saved metadata names. */
export function suspectedTopics(
  traces: Traces,
  evidence: ByNode<CopyEvidence>,
  knownTopics: ReadonlySet<string | null>,
): SuspectedTopic[] {
  const copies = bySegment(evidence);
  const stored = [...traces.stored.values()];
  const listed = stored.filter(({ commands, saved }) => commands.length > 0 || saved !== null);
  const listedByNumbers = Map.groupBy(listed, numbersOf);
  const suspect = (segment: SegmentTrace): SuspectedCopy => {
    const own = copies.get(segment.name) ?? [];
    const startsLike = ({ name }: SegmentTrace): boolean =>
      own.every((copy) => copies.get(name)?.some((other) => haveSameStart(copy, other)));
    const originals = (listedByNumbers.get(numbersOf(segment)) ?? [])
      .filter(({ range }) => isNamedAfter(segment.range.topic.name, range.topic.name))
      .filter(startsLike)
      .map(({ name }) => name);
    return { segment: segment.name, originals, hasRecords: own.length > 0 };
  };
  const unknown = stored.filter(({ range }) => !knownTopics.has(range.topic.name));
  return [...Map.groupBy(unknown, ({ range }) => range.topic).values()]
    .map((segments) => segments.map(suspect))
    .filter((topic) => topic.every(({ originals }) => originals.length > 0))
    .filter((topic) => topic.some(({ hasRecords }) => hasRecords));
}

/** Asks which records of each suspected copy and of its originals are intact. */
export function intactQueries(topics: readonly SuspectedTopic[]): Map<string, CopyQuery> {
  const segments = topics.flat().flatMap(({ segment, originals }) => [segment, ...originals]);
  return new Map(segments.map((segment) => [segment, digestQuery(segment, [])]));
}

/**
 * Asks for the digests of those records, and of the same offsets of the originals.
 *
 * @param evidence the responses to `intactQueries`.
 */
export function digestQueries(
  topics: readonly SuspectedTopic[],
  evidence: ByNode<CopyEvidence>,
): Map<string, CopyQuery> {
  const copies = bySegment(evidence);
  const queries = new Map<string, CopyQuery>();
  for (const { segment: suspect, originals } of topics.flat()) {
    const segments = [suspect, ...originals];
    const ranges = disjointPieces(
      segments.flatMap((name) => copies.get(name) ?? []).flatMap(({ intact = [] }) => intact),
    );
    for (const segment of segments) {
      const earlier = queries.get(segment)?.digestsOf ?? [];
      queries.set(segment, digestQuery(segment, [...earlier, ...ranges]));
    }
  }
  return queries;
}

/** Splits at every boundary, so that each piece can be matched by another replica if all have some rot. */
function disjointPieces(ranges: readonly OffsetRange[]): OffsetRange[] {
  const cuts = [...new Set(ranges.flatMap(({ first, last }) => [first, last + 1n]))].sort(
    compareBigints,
  );
  return cuts.slice(1).map((end, at) => ({ first: itemAt(cuts, at), last: end - 1n }));
}

function digestQuery(segment: string, digestsOf: readonly OffsetRange[]): CopyQuery {
  return { segment, probes: [], keyBits: null, seal: null, digestsOf };
}

/**
 * Returns the segments of the topics that are confirmed to be manual copies.
 *
 * @param evidence the responses to `digestQueries`.
 */
export function confirmedCopies(
  topics: readonly SuspectedTopic[],
  evidence: ByNode<CopyEvidence>,
): string[] {
  const copies = bySegment(evidence);
  const isConfirmed = ({ segment, originals }: SuspectedCopy): boolean => {
    const others = originals.flatMap((name) => copies.get(name) ?? []);
    return (copies.get(segment) ?? []).every((copy) => hasOnlyRecordsOf(others, copy));
  };
  return topics
    .filter((topic) => topic.every(isConfirmed))
    .flatMap((topic) => topic.map(({ segment }) => segment));
}

const numbersOf = ({ range, seq }: SegmentTrace): string => `${range.seq} ${seq}`;

/** The nodes' copies that have records. */
function bySegment(evidence: ByNode<CopyEvidence>): Map<string, CopyEvidence[]> {
  const copies = [...evidence].flatMap(([node, own]) => (node === DONOR ? [] : own));
  return Map.groupBy(
    copies.filter(({ start, end }) => end > start),
    ({ segment }) => segment,
  );
}

/** A corrupt first record rules nothing out. */
function haveSameStart(a: CopyEvidence, b: CopyEvidence): boolean {
  const times = [a.firstTimestamp, b.firstTimestamp];
  return a.start === b.start && (times.includes(null) || times[0] === times[1]);
}

function hasOnlyRecordsOf(originals: readonly CopyEvidence[], copy: CopyEvidence): boolean {
  const { intact = [], digests = [] } = copy;
  const pieces = digests.filter(({ first }) => containsOffset(intact, first));
  return (
    pieces.length > 0 &&
    // Even a corrupt record after the original's end may be the last trace of that record.
    originals.some(({ end }) => end >= copy.end) &&
    pieces.every((piece) => originals.some((other) => digestOf(other, piece) === piece.digest))
  );
}

function digestOf({ digests }: CopyEvidence, range: OffsetRange): number | undefined {
  return digests?.find(({ first, last }) => first === range.first && last === range.last)?.digest;
}
