/*
 * A trace is the evidence about one topic, range or segment: its surviving commands, its directories and its entry in
 * the saved metadata. `traces.ts` collects the traces. The functions here draw conclusions from them.
 */
import { segmentName } from '../../../format/layout/names.js';
import type { ListedSegment } from '../../../control-plane/listed-segment.js';
import { keyOf } from '../../../format/raft/term-access.js';
import type { Term } from '../../../format/raft/term.js';
import {
  isDeletion,
  isSeal,
  type Deletion,
  type RangeCommand,
  type SealCommand,
  type SegmentCommand,
  type SurvivorOf,
} from './survivors.js';

/** The server's default, for a topic whose creation is lost. */
const DEFAULT_KEY_BITS = 8;

/** The range is registered from its directories alone. */
export const NEVER = Infinity;

/** Where the last deleted topic of a name ends. */
export interface Lifetime {
  /** The commands up to this index belong to deleted topics; 0 if none does. */
  readonly deletedAt: number;
  /** So do the ranges below this number. The `delete_topic` of earlier releases leaves it at 0. */
  readonly floor: number;
}

export interface TopicTrace {
  readonly name: string;
  /** The trace has only what follows that deletion. */
  readonly lifetime: Lifetime;
  readonly ranges: Map<number, RangeTrace>;
  /** The surviving splits and merges. */
  readonly changes: RangeCommand[];
  /** `null` if no valid creation survives. */
  createdBits: number | null;
  /** The index of that creation. */
  createdAt: number | null;
  /** The surviving commands that set or release a hold. */
  readonly holds: SurvivorOf<'set_topic_hold'>[];
}

export interface RangeTrace {
  readonly topic: TopicTrace;
  readonly seq: number;
  readonly id: Term;
  readonly key: string;
  readonly segments: Map<number, SegmentTrace>;
  /**
   * The segments that have a directory or a saved entry, or that a command other than a registration names,
   * in order. A registration alone proves nothing, because it may have lost a race.
   */
  proven: readonly SegmentTrace[];
  /** The index from which its segment commands describe the files: 0, that of its last restart at segment 0, or `NEVER`. */
  restartedAt: number;
}

export interface SegmentTrace {
  readonly range: RangeTrace;
  readonly seq: number;
  readonly name: string;
  readonly id: Term;
  readonly key: string;
  /** In order. */
  commands: SegmentCommand[];
  /** The first offset on disk; `null` if no node or donor has a log file. */
  diskStart: bigint | null;
  /** The nodes that have a directory. */
  readonly holders: string[];
  /** Some node's directory has a fence. */
  isFenced: boolean;
  /** The entry in the saved metadata. */
  saved: ListedSegment | null;
  /** The first offset of an earlier, deleted segment of this name. */
  earlierStart: bigint | 'unknown' | null;
  /** The directory is left over from expired segments, and cannot be joined to its range. */
  isStray: boolean;
  /** The nodes whose copy continues a history that the operator has rejected. */
  rejectedOn?: readonly string[];
  /** Its deletion is omitted, because the files do not confirm it. */
  isSpared: boolean;
  /** The position in `range.proven`; `null` if the segment is not proven. */
  rank: number | null;
}

export const keyBitsOf = ({ createdBits }: TopicTrace): number => createdBits ?? DEFAULT_KEY_BITS;

export function rangeTraceOf(topic: TopicTrace, seq: number): RangeTrace {
  const existing = topic.ranges.get(seq);
  if (existing) return existing;
  const id = { tuple: [{ text: topic.name }, BigInt(seq)] };
  const range = { topic, seq, id, key: keyOf(id), segments: new Map(), proven: [], restartedAt: 0 };
  topic.ranges.set(seq, range);
  return range;
}

export function segmentTraceOf(range: RangeTrace, seq: number): SegmentTrace {
  const existing = range.segments.get(seq);
  if (existing) return existing;
  const id = { tuple: [range.id, BigInt(seq)] };
  const name = segmentName({
    topic: range.topic.name,
    range: BigInt(range.seq),
    segment: BigInt(seq),
  });
  const segment = {
    range,
    seq,
    name,
    id,
    key: keyOf(id),
    commands: [],
    diskStart: null,
    holders: [],
    isFenced: false,
    saved: null,
    earlierStart: null,
    isStray: false,
    isSpared: false,
    rank: null,
  };
  range.segments.set(seq, segment);
  return segment;
}

/** The segment's surviving commands of one kind, in order. */
export function commandsOf<Kind extends SegmentCommand['kind']>(
  { commands }: SegmentTrace,
  kind: Kind,
): SurvivorOf<Kind>[] {
  return commands.filter(
    (command): command is SegmentCommand & SurvivorOf<Kind> => command.kind === kind,
  );
}

export function sealsOf({ commands }: SegmentTrace): SealCommand[] {
  return commands.filter(isSeal);
}

/** Whether the topic is under a surviving legal hold when the entry `index` is applied. */
export function isHeldAt({ holds }: TopicTrace, index: number): boolean {
  const hold = holds.findLast((one) => one.index < index);
  return hold !== undefined && hold.request !== 'release';
}

/** Omits the deletions that a surviving hold refuses. */
export function deletionsOf({ commands, range }: SegmentTrace): Deletion[] {
  return commands.filter(isDeletion).filter((one) => !isHeldAt(range.topic, one.index));
}

export function hasGapBetween(gaps: readonly number[], after: number, before: number): boolean {
  return gaps.some((gap) => after < gap && gap < before);
}

export function hasSealBefore(segment: SegmentTrace, index: number): boolean {
  return sealsOf(segment).some((seal) => seal.index < index);
}

/** Whether the log deletes the segment, or registers its name again after the seal. */
export function mayBeReused(segment: SegmentTrace): boolean {
  return (
    segment.isSpared ||
    commandsOf(segment, 'register_segment').some(({ index }) => hasSealBefore(segment, index))
  );
}

export function provenSuccessorOf({ range, rank }: SegmentTrace): SegmentTrace | undefined {
  return rank === null ? undefined : range.proven[rank + 1];
}

/** Call after any change to the evidence of a range. */
export function rankSegments(range: RangeTrace): void {
  for (const segment of range.segments.values()) segment.rank = null;
  range.proven = [...range.segments.values()].filter(isProven).sort((a, b) => a.seq - b.seq);
  for (const [rank, segment] of range.proven.entries()) segment.rank = rank;
}

export function hasDirectory({ holders, diskStart }: SegmentTrace): boolean {
  return holders.length > 0 || diskStart !== null;
}

/** See `RangeTrace.proven`. */
export function isProven(segment: SegmentTrace): boolean {
  if (segment.isStray) return false;
  const isUsed = segment.commands.some(({ kind }) => kind !== 'register_segment');
  return isUsed || hasDirectory(segment) || segment.saved !== null;
}

interface Registration {
  readonly index: number;
  readonly start: bigint;
  /** No seal of the previous segment precedes the registration, so the server may have refused it. */
  readonly isEarly: boolean;
}

/** The segment's well-formed registrations, in order. */
export function registrationsOf(segment: SegmentTrace): Registration[] {
  const previous = predecessorOf(segment);
  return commandsOf(segment, 'register_segment').flatMap(({ index, startOffset }) => {
    if (startOffset === null) return [];
    const isEarly = previous !== undefined && !hasSealBefore(previous, index);
    return { index, start: startOffset, isEarly };
  });
}

function predecessorOf({ range, seq }: SegmentTrace): SegmentTrace | undefined {
  return range.segments.get(seq - 1);
}

/** Whether the range's newest registration may have been accepted, although nothing proves its segment. */
export function mayHaveUnprovenHead({ segments }: RangeTrace, before: number): boolean {
  return [...segments.values()].some(
    (segment) =>
      segment.rank === null &&
      registrationsOf(segment).some(({ index, isEarly }) => index < before && !isEarly),
  );
}

/** A proven segment's first offset, from the strongest evidence that there is; `null` if there is none. */
export function startOf(segment: SegmentTrace): bigint | null {
  // 1. The name of its first log file.
  if (segment.diskStart !== null) return segment.diskStart;

  // 2. A registration that the server had no reason to refuse.
  const registration = registrationsOf(segment).at(-1);
  if (registration && !registration.isEarly) return registration.start;

  // 3. The saved metadata.
  if (segment.saved) return segment.saved.startOffset;

  // 4. The start of the next segment, less this segment's length.
  const derived = startFromSuccessor(segment);
  if (derived !== null) return derived;

  // 5. An early registration. It was probably refused if the seal of the previous segment follows it.
  const previous = predecessorOf(segment);
  const wasRefused = previous !== undefined && hasSealBefore(previous, Infinity);
  return registration && !wasRefused ? registration.start : null;
}

function startFromSuccessor(segment: SegmentTrace): bigint | null {
  const next = provenSuccessorOf(segment);
  const length = lengthWithoutFiles(segment);
  if (length === null || next?.seq !== segment.seq + 1) return null;

  const end = startOf(next);
  return end !== null && end >= length ? end - length : null;
}

function lengthWithoutFiles(segment: SegmentTrace): bigint | null {
  const [seal] = commandsOf(segment, 'seal_segment');
  if (seal) return seal.length;
  // A directory without a log file is that of a segment without records.
  return hasDirectory(segment) ? 0n : null;
}

/** The index of the first surviving command that names a proven segment of the range. */
export function firstUseOf({ proven }: RangeTrace): number {
  return proven.reduce(
    (first, { commands }) => Math.min(first, commands[0]?.index ?? first),
    Infinity,
  );
}
