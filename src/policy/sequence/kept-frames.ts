import { MAX_U64 } from '../../basics/bigints.js';
import { itemAt } from '../../basics/lists.js';
import type { FrameKind, FrameRuns } from './frame-runs.js';
import { longestAscent, type AscentPart } from './longest-ascent.js';

/**
 * Which frames of a log are its records: the longest run of them with offsets that ascend, of equals the one
 * that leaves the fewest offsets missing, of versions of one record the first. The chain that a walk reads is
 * certain: frames that are only found may fill the places it leaves, and take none from it. What lies in a
 * damaged record is never one.
 *
 * @param base the offset that the first record is to carry, if that is known.
 * @returns parts of the runs, in their order.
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

/** The longest ascent of some of the runs, of what of them lies from `low` to `high`. */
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
