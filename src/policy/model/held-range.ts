import type { SegmentStretch } from '../common/offset-ranges.js';

/** Records that a copy holds one behind the other, and a digest to tell whether another copy has the same. */
export interface HeldRange {
  readonly first: bigint;
  readonly last: bigint;
  /** Frames; more than offsets only where a copy has several versions of one. */
  readonly records: number;
  /** That the frames take. */
  readonly bytes: number;
  /** Of the frames' bytes, in order. */
  readonly sha256: string;
  /** The CRC-32 of each record, big-endian, in base64. Present only near the end of a copy that may be active. */
  readonly checksums?: string;
}

/**
 * Where ranges end. Only offsets and the bytes between them decide, never where a copy's files begin, so that
 * copies of the same records have the same ranges.
 */
export interface RangeRule {
  /** A range ends at each multiple of this offset; 1 to `MAX_RANGE_RECORDS`. */
  readonly rangeRecords: number;
  /** One that takes more bytes is halved, down to single records. */
  readonly rangeBytes: number;
  /** So is one that has any of these offsets, whatever it takes. */
  readonly exact?: readonly SegmentStretch[];
  /** The segment may be active, so its last ranges get `checksums`. */
  readonly mayGrow?: boolean;
}

/** The rule for the records of one segment. */
export function ruleFor(rule: RangeRule, segment: string, mayGrow = false): RangeRule {
  const exact = rule.exact?.filter((one) => one.segment === segment);
  return { ...rule, ...(exact && { exact }), mayGrow };
}

/** As `inventory --exact` takes them. */
export function exactWords(stretches: readonly SegmentStretch[] = []): string[] {
  return [
    ...new Set(stretches.map(({ segment, first, last }) => `${segment}:${first}-${last}`)),
  ].sort();
}

export const DEFAULT_RANGE_RULE: RangeRule = {
  rangeRecords: 4096,
  rangeBytes: 4 * 1024 * 1024,
};

/** What is digested together is held in memory record by record: eight bytes each. */
export const MAX_RANGE_RECORDS = 1_048_576;
