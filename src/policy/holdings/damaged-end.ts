import type { ScannedLogFile } from '../seal-decision.js';
import type { CopyHolding } from './copy-holding.js';
import type { CopyToFill } from './pieces.js';
import { without } from './stretches.js';

/**
 * How many records stood in the damage at the end of a copy whose end no metadata tells, as far as another copy has them for
 * sure: what was written there is not to be cut off. The sizes of the other one's records tell how many fit.
 *
 * @param copy as it stands, with the end that its own records have.
 * @param lastFile is damaged.
 */
export function recordsInDamagedEnd(
  copy: CopyToFill,
  { nextOffset, trailing }: CopyHolding,
  lastFile: ScannedLogFile | undefined,
  others: readonly CopyToFill[],
): bigint {
  const { end } = copy;
  const written = trailing ?? 0;
  if (!lastFile || written === 0 || nextOffset !== end) return 0n;
  const [goesOn] = others
    .filter((other) => other !== copy)
    .flatMap(({ ranges, doubtful }) => {
      const range = ranges.find(({ first, last }) => first <= end && end <= last);
      const [sure] = range ? without({ first: end, last: range.last }, doubtful) : [];
      return range && sure?.first === end ? { ...range, last: sure.last } : [];
    });
  if (!goesOn) return 0n;
  const recordBytes = goesOn.bytes / goesOn.records;
  const damaged = lastFile.sizeBytes - lastFile.validBytes;
  // Zeros behind what was written are no records; where there are none, all of it is.
  const bytes = damaged < 2 * written ? damaged : written;
  const room = BigInt(Math.max(1, Math.round(bytes / recordBytes)));
  const held = goesOn.last - end + 1n;
  return held < room ? held : room;
}
