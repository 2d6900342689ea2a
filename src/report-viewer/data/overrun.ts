import { number } from '../../basics/counting.js';
import type { CopyCell, SegmentRow } from './model.js';

/** The records beyond the sealed length, as they follow a copy's state: ` +3`. Empty if none. */
export function overrunText({ records }: CopyCell, { length }: SegmentRow): string {
  if (records === null || length === null) return '';
  const overrun = BigInt(records) - BigInt(length);
  return overrun > 0n ? ` +${number(overrun)}` : '';
}
