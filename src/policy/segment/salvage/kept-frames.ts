import { MAX_U64 } from '../../../basics/bigints.js';
import { itemAt } from '../../../basics/lists.js';
import type { FrameKind, FrameRuns } from './frame-runs.js';
import { longestAscent, type AscentPart } from './longest-ascent.js';

/**
 * Selects the frames that are the log's records: the longest sequence with ascending offsets. Ties
 * go to the sequence with the fewest missing offsets, then to the earliest version of a record.
 * `chain` frames take precedence, `found` frames only fill gaps between them, and `inside` frames
 * are never selected.
 *
 * @param base the expected first offset, if known.
 * @returns the selected parts of the runs, in order.
 */
export function keptFrames(runs: FrameRuns, base: bigint | null): AscentPart[] {
  const parts: AscentPart[] = [];
  let from = 0;
  let low = 0n;
  let floor = base;
  const fillUpTo = (run: number, high: bigint): void => {
    const foundRuns = runsOf(runs, 'found', from, run);
    for (const piece of ascentOf(runs, foundRuns, low, high, floor)) parts.push(piece);
  };
  const chain = runsOf(runs, 'chain', 0, runs.length);
  for (const piece of ascentOf(runs, chain, 0n, MAX_U64, base)) {
    fillUpTo(piece.run, piece.first - 1n);
    parts.push(piece);
    from = piece.run + 1;
    low = piece.last + 1n;
    floor = low;
  }
  fillUpTo(runs.length, MAX_U64);
  return parts;
}

function runsOf(runs: FrameRuns, kind: FrameKind, from: number, to: number): number[] {
  const numbers: number[] = [];
  for (let run = from; run < to; run++) if (runs.kindAt(run) === kind) numbers.push(run);
  return numbers;
}

/** The longest ascending sequence in the given runs, clipped to `[low, high]`. */
function ascentOf(
  runs: FrameRuns,
  numbers: readonly number[],
  low: bigint,
  high: bigint,
  floor: bigint | null,
): AscentPart[] {
  const candidates = numbers.filter((run) => {
    const { first, last } = runs.at(run);
    return first <= high && last >= low;
  });
  const firsts = new BigUint64Array(candidates.length);
  const lasts = new BigUint64Array(candidates.length);
  candidates.forEach((run, at) => {
    const { first, last } = runs.at(run);
    firsts[at] = first < low ? low : first;
    lasts[at] = last > high ? high : last;
  });
  return longestAscent(firsts, lasts, floor).map((piece) => ({
    ...piece,
    run: itemAt(candidates, piece.run),
  }));
}
