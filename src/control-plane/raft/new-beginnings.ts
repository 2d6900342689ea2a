/*
 * A node keeps a range's next offset in memory, and derives it from the listed segments when it starts. Once the
 * newest segment has expired, a restart therefore assigns its offsets again. Example: s0 had offsets 0 to 19, group
 * "billing" committed 20, and s0 expired. The new s0 has offsets 0 to 7. Taking that commit for proof of
 * offsets 8 to 19 would report the loss of 12 records that never existed.
 *
 * The replay therefore records each new beginning, and each deletion. A Raft snapshot and the export of a moved topic
 * show neither. These rules would otherwise assume that names are used once, and that offsets only grow:
 *
 * - The server can reuse an unlisted name, so a plan removes a leftover of that name (dangerous-leftovers.ts).
 *   The plan keeps the leftover if the Raft state also lacks a live segment.
 * - A consumer position from before the new beginning proves no record. The position is marked `expired`, even if
 *   the group commits it again.
 * - A purge from before the new beginning exempts no record from the checks, and is marked `purge_expired`.
 * - The primary that a snapshot lists may have an older history than the majority (`hasOutdatedPrimary`).
 *   `diagnose` then offers `--prefer` for the majority first, and keeps the majority's intact copies even outside
 *   the listed replica set.
 * - A higher segment number need not mean newer metadata (compare-age.ts).
 * - A seal or a backup may describe an earlier segment of the same name. Newer record timestamps raise a doubt
 *   about the seal (check-seal.ts), and exclude the backup.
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
