import type { Interruptible } from '../../../basics/interruptible.js';
import type { Run } from '../frame-runs/catalogue.js';
import type { FileBytes } from '../frame-runs/run-cursor.js';
import { possiblyEmbeddedOffsets } from './possibly-embedded.js';
import type { DigestedRange, RangeRule } from '../model/digested-range.js';
import type { LogTail } from '../model/evidence.js';
import { digestRanges } from './digest-ranges.js';
import type { OffsetRange } from '../../../basics/offset-ranges.js';

/** A summary of a copy's records, which lets another host compare them without the files. */
export interface Digests {
  /** In offset order. */
  readonly ranges: readonly DigestedRange[];
  /** Offsets whose frames may be embedded in a value. */
  readonly doubtful: readonly OffsetRange[];
  /**
   * Offsets of the records at their expected positions. Absent if that applies to all readable
   * records, and in older inventories.
   */
  readonly inPlace?: readonly OffsetRange[];
  /**
   * Offsets whose frames do not fit their position. Absent if every frame is in a valid prefix, and in
   * older inventories.
   */
  readonly unverified?: readonly OffsetRange[];
  /** The timestamp of the first intact frame. Absent if there is none, and in older inventories. */
  readonly firstTimestamp?: bigint;
  /** Absent if nothing follows the last record, unless the last file is empty and sealed. Older inventories lack it. */
  readonly tail?: LogTail;
}

export const NO_DIGESTS: Digests = { ranges: [], doubtful: [] };

/** Digests a copy's intact records. Periodically yields the number of bytes read. */
export function* digestRuns(
  runs: readonly Run[],
  bytesOf: FileBytes,
  rule: RangeRule,
): Interruptible<Digests> {
  const ranges = yield* digestRanges(runs, bytesOf, rule);
  return { ranges, doubtful: possiblyEmbeddedOffsets(runs, (file) => bytesOf(file).size) };
}
