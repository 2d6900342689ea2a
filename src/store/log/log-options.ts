import { DEFAULT_SEGMENT_AGE_MS, NODE_SEGMENT_BYTES } from '../defaults.js';
import { atLeast, type SegmentStoreOptions } from '../settings.js';

export interface LogOptions extends SegmentStoreOptions {
  /** Offset of the first record of a new log. Default 0. */
  readonly startOffset?: bigint;
  /** Total frame size at which the log rolls to a new file, at least 1. Default 64 MiB. */
  readonly segmentBytes?: number;
  /** Milliseconds after opening a file at which the log rolls to a new file. Default 1 hour. */
  readonly segmentAgeMs?: number;
  /** Returns the time in milliseconds and must be monotonic. Default `Date.now`. */
  readonly clock?: () => number;
}

/** When a log rolls to a new file. */
export interface RollRule {
  readonly segmentBytes: number;
  readonly segmentAgeMs: number;
  readonly clock: () => number;
}

/** @throws RangeError if a number is out of its range. */
export function rollRule(options: LogOptions): RollRule {
  return {
    segmentBytes: atLeast(1, 'segmentBytes', options.segmentBytes ?? NODE_SEGMENT_BYTES),
    segmentAgeMs: atLeast(1, 'segmentAgeMs', options.segmentAgeMs ?? DEFAULT_SEGMENT_AGE_MS),
    clock: options.clock ?? Date.now,
  };
}
