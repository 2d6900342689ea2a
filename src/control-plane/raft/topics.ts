/* Converts a replayed state into topics in the format of a metadata file. */
import { isDeepStrictEqual } from 'node:util';
import { compareBigints, larger } from '../../basics/bigints.js';
import { segmentName } from '../../format/layout/names.js';
import type { TopicPosition } from '../consumer-positions.js';
import type { RangeState, SegmentState, TopicState } from './machine-state.js';
import { predatesBeginning } from './new-beginnings.js';
import type { LostStretch } from '../lost-offsets.js';

/**
 * Why a segment's entry may differ after a restart:
 *
 * - `uncommitted`: it depends on a log entry that is not known to be committed
 * - `unknown_rules`: the server may have applied the log differently
 * - `outdated`: the readable logs lack entries that a member has applied
 * - `ambiguous`: two member directories, unrelated logs or two groups describe it
 */
export type Uncertainty = 'uncommitted' | 'unknown_rules' | 'outdated' | 'ambiguous';

export interface RaftSegment {
  readonly seq: bigint | null;
  readonly state: 'active' | 'sealed';
  readonly startOffset: bigint;
  readonly length: bigint | null;
  readonly byteSize: bigint | null;
  readonly openedAt: bigint | null;
  readonly sealedAt: bigint | null;
  readonly primary: string | null;
  readonly replicaSet: readonly string[];
  readonly format?: 'batch';
  /** The offsets within `length` that have no records, ascending. Absent if there are none. */
  readonly lost?: readonly LostStretch[];
  readonly uncertain?: Uncertainty;
}

export interface RaftRange {
  readonly seq: bigint | null;
  readonly keyStart: bigint;
  readonly keyEnd: bigint;
  readonly state: 'active' | 'sealed';
  readonly parents: number;
  /** Records below this offset were purged. Only committed purges count. */
  readonly logicalStart?: bigint;
  /** The range has begun again since that purge, so it has other records below `logicalStart`. */
  readonly purgeExpired?: true;
  readonly segments: readonly RaftSegment[];
}

export interface RaftTopic {
  readonly name: string;
  /** A hold counts until its release is committed. */
  readonly legalHold?: true;
  readonly ranges: readonly RaftRange[];
  /**
   * Absent if there are none. A position counts even if its log entry is not committed: the group
   * has read that far, and the entry may survive the restart.
   */
  readonly consumerPositions?: readonly TopicPosition[];
}

type ReplayedSegment = Omit<SegmentState, 'key' | 'range'>;

interface ReplayedRange extends Pick<
  RangeState,
  'seq' | 'keyStart' | 'keyEnd' | 'isActive' | 'purges' | 'beginnings'
> {
  readonly parents: number;
  readonly segments: readonly ReplayedSegment[];
}

/** A topic after a replay, as plain data. It is not yet known which changes are committed. */
export interface ReplayedTopic extends Omit<
  TopicState,
  'nextRangeSeq' | 'ranges' | 'usedEarlyRules'
> {
  readonly isMigrating: boolean;
  readonly ranges: readonly ReplayedRange[];
  readonly positions: readonly TopicPosition[];
}

export function replayedTopic(
  topic: TopicState,
  isMigrating: boolean,
  positions: readonly TopicPosition[],
): ReplayedTopic {
  const { name, isHeld, releasedAt, isDisputed } = topic;
  const ranges = [...topic.ranges.values()].map((range) => {
    const { seq, keyStart, keyEnd, isActive, purges, beginnings } = range;
    const segments = [...range.segments].map(replayedSegment);
    return {
      seq,
      keyStart,
      keyEnd,
      isActive,
      purges,
      beginnings,
      parents: range.parents.length,
      segments,
    };
  });
  return { name, isHeld, releasedAt, isDisputed, isMigrating, ranges, positions };
}

function replayedSegment(segment: SegmentState): ReplayedSegment {
  const { seq, startOffset, openedAt, isBatch, replicas, seal, registeredAt, changedAt } = segment;
  return { seq, startOffset, openedAt, isBatch, replicas, seal, registeredAt, changedAt };
}

/** The names of the segments that an election could remove from the metadata. */
export function uncommittedSegments(
  { name: topic, ranges }: ReplayedTopic,
  committedIndex: number,
): string[] {
  return ranges.flatMap(({ seq: range, segments }) =>
    segments.flatMap(({ seq: segment, registeredAt }) =>
      registeredAt > committedIndex && range !== null && segment !== null
        ? segmentName({ topic, range, segment })
        : [],
    ),
  );
}

/** `uncertainty`, if given, applies to every segment. */
export function describeTopic(
  { name, isHeld, releasedAt, ranges, positions }: ReplayedTopic,
  committedIndex: number,
  uncertainty: Uncertainty | null,
): RaftTopic {
  const describeRange = (range: ReplayedRange): RaftRange => {
    const { seq, keyStart, keyEnd, isActive, parents, purges, segments } = range;
    const logicalStart = purges
      .flatMap(({ offset, index }) => (index <= committedIndex ? offset : []))
      .reduce(larger, 0n);
    const isPurgeExpired = purges.some(
      (purge) => purge.offset === logicalStart && predatesBeginning(purge, range),
    );
    return {
      seq,
      keyStart,
      keyEnd,
      state: isActive ? 'active' : 'sealed',
      parents,
      ...(logicalStart > 0n && { logicalStart }),
      ...(isPurgeExpired && { purgeExpired: true }),
      segments: [...segments]
        .sort(bySeq)
        .map((segment) =>
          describeSegment(
            segment,
            uncertainty ?? (segment.changedAt > committedIndex ? 'uncommitted' : null),
          ),
        ),
    };
  };
  return {
    name,
    ...((isHeld || releasedAt > committedIndex) && { legalHold: true }),
    ranges: [...ranges].sort(bySeq).map(describeRange),
    ...(positions.length > 0 && { consumerPositions: positions }),
  };
}

/** Ignores consumer positions, which keep changing in the target group of a migration. */
export function isSameTopic(a: RaftTopic, b: RaftTopic): boolean {
  return a.legalHold === b.legalHold && isDeepStrictEqual(a.ranges, b.ranges);
}

function describeSegment(segment: ReplayedSegment, uncertain: Uncertainty | null): RaftSegment {
  const { seq, startOffset, seal, openedAt, replicas, isBatch } = segment;
  return {
    seq,
    state: seal ? 'sealed' : 'active',
    startOffset,
    length: seal && seal.length,
    byteSize: seal && seal.byteSize,
    openedAt,
    sealedAt: seal && seal.at,
    primary: replicas[0] ?? null,
    replicaSet: replicas,
    ...(isBatch && { format: 'batch' }),
    ...(seal && seal.lost.length > 0 && { lost: seal.lost }),
    ...(uncertain && { uncertain }),
  };
}

function bySeq({ seq: a }: { seq: bigint | null }, { seq: b }: { seq: bigint | null }): number {
  return a === null || b === null ? Number(a === null) - Number(b === null) : compareBigints(a, b);
}
