import type { Steps } from '../../basics/steps.js';
import type { Run } from '../runs/catalogue.js';
import type { FileBytes } from '../runs/run-cursor.js';
import { doubtfulOffsets } from './doubtful.js';
import type { HeldRange, RangeRule } from '../model/held-range.js';
import { heldRanges } from './held-ranges.js';
import type { Stretch } from '../common/offset-ranges.js';

/** What one copy holds, as far as it can be told without its bytes. */
export interface Digests {
  /** In the order of the offsets. */
  readonly ranges: readonly HeldRange[];
  /** Offsets in them whose frames may be none of the log's. */
  readonly doubtful: readonly Stretch[];
  /** Offsets whose records stand in their places; absent where all do that a node reads, and in inventories of earlier builds. */
  readonly inPlace?: readonly Stretch[];
  /** Offsets in the ranges that this copy alone cannot verify. Absent if every frame is in a valid prefix, and in older inventories. */
  readonly unverified?: readonly Stretch[];
  /** The timestamp of the first intact frame. Absent if there is none, and in older inventories. */
  readonly firstTimestamp?: bigint;
  /** Absent where the last file ends with its last record, and in inventories of earlier builds. */
  readonly tail?: LogTail;
}

/** Of the last file of a copy. */
export interface LogTail {
  readonly sealed: boolean;
  /** Written behind its last whole record. */
  readonly damagedBytes: number;
  /** They are a write that did not finish. */
  readonly unfinished: boolean;
}

export const NO_DIGESTS: Digests = { ranges: [], doubtful: [] };

/** Digests what is whole in one copy. Yields the bytes that were read, now and then. */
export function* digestRuns(
  runs: readonly Run[],
  bytesOf: FileBytes,
  rule: RangeRule,
): Steps<Digests> {
  const ranges = yield* heldRanges(runs, bytesOf, rule);
  return { ranges, doubtful: doubtfulOffsets(runs, (file) => bytesOf(file).size) };
}
