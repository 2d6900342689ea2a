import type { SegmentOffsetRange } from '../../../basics/offset-ranges.js';

/** Consecutive records of a copy, with a digest for comparison with other copies. */
export interface DigestedRange {
  readonly first: bigint;
  readonly last: bigint;
  /** Number of frames. Exceeds the number of offsets only if an offset has several versions. */
  readonly records: number;
  /** Total size of the frames. */
  readonly bytes: number;
  /** Digest of the concatenated frames. A keyed digest if the rule has a `key`. */
  readonly sha256: string;
  /**
   * The CRC-32 of each record, big-endian, in base64. Present only near the end of a copy that may
   * be active.
   */
  readonly checksums?: string;
}

/** Positions in the concatenated record frames of a copy. `to` is exclusive. */
export interface ByteRange {
  readonly from: number;
  readonly to: number;
}

/**
 * Defines range boundaries. They depend on offsets and record sizes but not on file boundaries, so
 * copies with the same records have the same ranges.
 */
export interface RangeRule {
  /** A range ends at each multiple of this offset; 1 to `MAX_RANGE_RECORDS`. */
  readonly rangeRecords: number;
  /** A larger range is halved repeatedly, down to single records. */
  readonly rangeBytes: number;
  /** A range that contains any of these offsets is halved regardless of its size. */
  readonly exact?: readonly SegmentOffsetRange[];
  /** The segment may be active, so its last ranges get `checksums`. */
  readonly mayGrow?: boolean;
  /**
   * Use `KeyedRangeStream` instead of SHA-256 and MD5. Only for the temporary inventories of
   * agents, which have no `exact` ranges.
   */
  readonly key?: string;
}

/** Restricts a rule to one segment. */
export function ruleFor(rule: RangeRule, segment: string, mayGrow = false): RangeRule {
  const exact = rule.exact?.filter((one) => one.segment === segment);
  return { ...rule, ...(exact && { exact }), mayGrow };
}

/** Formats ranges as arguments of `inventory --exact`. */
export function exactArguments(ranges: readonly SegmentOffsetRange[] = []): string[] {
  return [
    ...new Set(ranges.map(({ segment, first, last }) => `${segment}:${first}-${last}`)),
  ].sort();
}

export const DEFAULT_RANGE_RULE: RangeRule = {
  rangeRecords: 4096,
  rangeBytes: 4 * 1024 * 1024,
};

/** Bounds memory use: digesting a range takes eight bytes per record. */
export const MAX_RANGE_RECORDS = 1_048_576;
