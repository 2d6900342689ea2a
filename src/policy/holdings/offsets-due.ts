import { sumOf } from '../../basics/lists.js';
import { MIN_FRAME_BYTES } from '../../format/frame/frame.js';
import type { Seal } from '../seal-decision.js';
import type { HeldAndDue } from './apart.js';
import type { CopyHolding } from './copy-holding.js';
import type { Holdings } from './holdings.js';
import { joined, without } from './stretches.js';

/**
 * The offsets that a copy should hold, the end excluded: those of the seal; without one, from its first file up to its
 * own last record, for those behind it may never have been acknowledged.
 */
export function offsetsDue(
  { firstOffset, nextOffset, files }: CopyHolding,
  { ranges, doubtful }: Holdings,
  seal: Seal | null,
): Pick<HeldAndDue, 'start' | 'end' | 'guessed'> {
  if (seal) return { start: seal.startOffset, end: seal.endOffset, guessed: 0n };
  const start = firstOffset ?? 0n;
  let end = nextOffset ?? start;
  // What was found at a higher offset than the copy ever had room for was part of a value.
  const bytes = sumOf(files, ({ size }) => size);
  const most = start + BigInt(Math.ceil((2 * bytes) / MIN_FRAME_BYTES));
  for (const { last } of ranges) if (last >= end && last < most) end = last + 1n;
  const sure = joined(ranges).flatMap((stretch) => without(stretch, doubtful));
  let sureEnd = nextOffset ?? start;
  for (const { last } of sure) if (last >= sureEnd && last < end) sureEnd = last + 1n;
  // The index of a sealed file may tell of records that the file has lost.
  const { namedEnd = start } = files.at(-1) ?? {};
  return namedEnd > end
    ? { start, end: namedEnd, guessed: 0n }
    : { start, end, guessed: end - sureEnd };
}
