/* Converts a replayed state into topics in the format of a metadata file. */
import { compareBigints, larger } from '../../basics/bigints.js';
import type { RangeState, SegmentState, TopicState } from './machine-state.js';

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
  readonly segments: readonly RaftSegment[];
}

export interface RaftTopic {
  readonly name: string;
  /** A hold counts until its release is committed. */
  readonly legalHold?: true;
  readonly ranges: readonly RaftRange[];
}

/** `uncertainty`, if given, applies to every segment. */
export function describeTopic(
  { name, isHeld, releasedAt, ranges }: TopicState,
  committedIndex: number,
  uncertainty: Uncertainty | null,
): RaftTopic {
  const describeRange = (range: RangeState): RaftRange => {
    const { seq, keyStart, keyEnd, isActive, parents, purges, segments } = range;
    const logicalStart = purges
      .flatMap(({ offset, index }) => (index <= committedIndex ? offset : []))
      .reduce(larger, 0n);
    return {
      seq,
      keyStart,
      keyEnd,
      state: isActive ? 'active' : 'sealed',
      parents: parents.length,
      ...(logicalStart > 0n && { logicalStart }),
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
    ranges: [...ranges.values()].sort(bySeq).map(describeRange),
  };
}

function describeSegment(segment: SegmentState, uncertain: Uncertainty | null): RaftSegment {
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
    ...(uncertain && { uncertain }),
  };
}

function bySeq({ seq: a }: { seq: bigint | null }, { seq: b }: { seq: bigint | null }): number {
  return a === null || b === null ? Number(a === null) - Number(b === null) : compareBigints(a, b);
}
