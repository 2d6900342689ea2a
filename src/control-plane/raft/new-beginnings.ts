/*
 * A node keeps a range's next offset in memory, and derives it from the listed segments when it starts. Once the
 * newest segment has expired, a restart therefore assigns its offsets again. Example: s0 had offsets 0 to 19, group
 * "billing" committed 20, and s0 expired. The new s0 has offsets 0 to 7. Taking that commit for proof of
 * offsets 8 to 19 would report the loss of 12 records that never existed.
 */
import type { LoggedOffset, RangeState } from './machine-state.js';

/** Call this before the segment that starts at `start.offset` is added. */
export function recordBeginning(range: RangeState, start: LoggedOffset): void {
  // A topic that has moved between groups has no record of its deletions.
  const startsFromZero = range.segments.size === 0 && start.offset === 0n;
  if (!startsFromZero && start.offset >= range.expiredEnd) return;
  range.beginnings.push(start);
  range.expiredEnd = start.offset;
}

/** Whether the range has begun again below a committed or purged offset, after that offset was logged. */
export function predatesBeginning(
  { index, offset }: LoggedOffset,
  { beginnings }: Pick<RangeState, 'beginnings'>,
): boolean {
  return beginnings.some((start) => index < start.index && start.offset < offset);
}
