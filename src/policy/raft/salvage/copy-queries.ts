/* Decides what each host must read from its copies, so that the salvage can test the traces against the files. */
import type { CopyQuery } from './evidence.js';
import {
  acceptedBefore,
  recordsEndOf,
  savedExtentOf,
  sealedExtentOf,
  type SealExtent,
} from './seals.js';
import {
  firstUseOf,
  keyBitsOf,
  provenSuccessorOf,
  sealsOf,
  startOf,
  type SegmentTrace,
  type TopicTrace,
} from './segment-trace.js';
import { isDeletion } from './survivors.js';
import type { Traces } from './traces.js';

/** What to ask about each segment on disk. Keys are needed only for the ranges that may date from after the first gap. */
export function copyQueries(traces: Traces, firstGap: number): Map<string, CopyQuery> {
  const queries = new Map<string, CopyQuery>();
  for (const topic of traces.topics.values()) {
    const newestCertain = newestRangeBefore(topic, firstGap);
    for (const range of topic.ranges.values()) {
      const keyBits = range.seq > newestCertain ? keyBitsOf(topic) : null;
      const stored = range.proven.filter(({ diskStart }) => diskStart !== null);
      for (const [at, segment] of stored.entries())
        queries.set(segment.name, queryOf(segment, stored[at + 1], keyBits));
    }
  }
  return queries;
}

/** The highest number of a range that a command before `index` has used, or 0. */
function newestRangeBefore({ ranges }: TopicTrace, index: number): number {
  return ranges
    .values()
    .filter((range) => firstUseOf(range) < index)
    .reduce((newest, { seq }) => Math.max(newest, seq), 0);
}

function queryOf(
  segment: SegmentTrace,
  nextStored: SegmentTrace | undefined,
  keyBits: number | null,
): CopyQuery {
  const seals = claimedSeals(segment);
  const next = provenSuccessorOf(segment);
  // The fallback ignores the commands, and seals where the next stored segment starts.
  const nextStarts = [next && startOf(next), nextStored?.diskStart].flatMap((start) => start ?? []);
  const accepted = nextStarts.flatMap(
    (next) => acceptedBefore(next, segment.diskStart ?? next) ?? [],
  );
  const ends = seals.flatMap((seal) => [seal.end, recordsEndOf(seal)]);
  const probes = [...new Set([...ends, ...nextStarts, ...accepted])];

  // If all evidence agrees on one seal, the size of a copy can confirm that seal without a full read.
  const isUnanimous = probes.length === 1 && new Set(seals.map(({ bytes }) => bytes)).size === 1;
  const isDeleted = segment.commands.some(isDeletion);
  const seal = isUnanimous && !isDeleted && keyBits === null ? seals[0] : undefined;

  return {
    segment: segment.name,
    probes,
    keyBits,
    seal: seal ? { end: seal.end, bytes: seal.bytes } : null,
  };
}

/** The extents that the surviving seals and the saved metadata give a segment on disk. */
function claimedSeals(segment: SegmentTrace): SealExtent[] {
  const { diskStart, saved } = segment;
  const seals = sealsOf(segment).flatMap((seal) => sealedExtentOf(seal, diskStart) ?? []);
  return saved?.state === 'sealed' ? [...seals, savedExtentOf(saved)] : seals;
}
