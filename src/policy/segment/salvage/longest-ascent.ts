import { smaller } from '../../../basics/bigints.js';
import { itemAt } from '../../../basics/lists.js';
import { partitionPoint } from '../../../basics/search.js';

/** An inclusive part of a run of consecutive numbers. */
export interface AscentPart {
  /** Index of the run. */
  readonly run: number;
  readonly first: bigint;
  readonly last: bigint;
}

/*
 * Longest increasing subsequence over runs of consecutive numbers.
 *
 * Some optimal sequence uses only prefixes of runs. Skipping a number inside a run gains nothing.
 * Entering a run late gains nothing either, because the run itself has every number that earlier
 * runs could supply in between. So for each run it suffices to find the best earlier sequence that
 * ends below the run's first number. That sequence ends either at the end of a run, or inside the
 * latest run that contains the number.
 */

/**
 * Finds the longest strictly ascending sequence in O(n log n) for n runs. Ties go to the sequence
 * that skips the fewest numbers, then to the one that takes more from earlier runs.
 *
 * @param firsts the first number of each run, in input order. `lasts` has the last numbers.
 * @param floor numbers between `floor` and the start of the sequence also count as skipped.
 */
export function longestAscent(
  firsts: BigUint64Array,
  lasts: BigUint64Array,
  floor: bigint | null,
): AscentPart[] {
  const runs = firsts.length;
  const search = new AscentSearch(firsts, lasts, floor);
  for (let run = 0; run < runs; run++) search.add(run);
  const pieces: AscentPart[] = [];
  for (let run = search.best(); run >= 0; run = search.before(run)) {
    const [first, last] = [itemAt(firsts, run), itemAt(lasts, run)];
    const next = pieces.at(-1);
    pieces.push({ run, first, last: next ? smaller(last, next.first - 1n) : last });
  }
  return preferEarlier(pieces.reverse(), lasts);
}

class AscentSearch {
  readonly #firsts: BigUint64Array;
  readonly #lasts: BigUint64Array;
  readonly #floor: bigint | null;
  /** The sorted run endpoints, split into 32-bit halves because bigint comparisons are slow. */
  readonly #high: Uint32Array;
  readonly #low: Uint32Array;
  /** Per run, for the best sequence that ends there: its length, previous run and first number. */
  readonly #totals: Float64Array;
  readonly #before: Int32Array;
  readonly #starts: BigUint64Array;
  /** Fenwick tree: the best run that ends at or before each point. Stores run index + 1. */
  readonly #bestUpTo: Int32Array;
  /** Segment tree: the latest run that covers each point. */
  readonly #latestOver: Int32Array;

  constructor(firsts: BigUint64Array, lasts: BigUint64Array, floor: bigint | null) {
    this.#firsts = firsts;
    this.#lasts = lasts;
    this.#floor = floor;
    const points = new BigUint64Array(firsts.length * 2);
    points.set(firsts);
    points.set(lasts, firsts.length);
    points.sort();
    this.#high = Uint32Array.from(points, highHalf);
    this.#low = Uint32Array.from(points, lowHalf);
    this.#totals = new Float64Array(firsts.length);
    this.#before = new Int32Array(firsts.length);
    this.#starts = new BigUint64Array(firsts.length);
    this.#bestUpTo = new Int32Array(points.length + 1);
    this.#latestOver = new Int32Array(points.length * 2);
  }

  add(run: number): void {
    const first = itemAt(this.#firsts, run);
    const last = itemAt(this.#lasts, run);
    const [from, to] = [this.#rank(first), this.#rank(last)];
    const endedRun = this.#bestEnded(from);
    const within = this.#latest(from);
    const sum = (at: number): number => (at === within ? this.#upTo(at, first) : this.#total(at));
    const isWithin =
      within >= 0 &&
      (endedRun < 0 || this.#compare(within, sum(within), endedRun, sum(endedRun)) > 0);
    const predecessor = isWithin ? within : endedRun;
    this.#before[run] = predecessor;
    this.#totals[run] = (predecessor < 0 ? 0 : sum(predecessor)) + Number(last - first) + 1;
    this.#starts[run] = predecessor < 0 ? first : itemAt(this.#starts, predecessor);
    this.#noteEnd(run, to);
    this.#noteOver(run, from + 1, to + 1);
  }

  before(run: number): number {
    return itemAt(this.#before, run);
  }

  /** The run with which the best sequence ends; -1 if there is none. */
  best(): number {
    let best = -1;
    for (let run = 0; run < this.#totals.length; run++) {
      if (best < 0 || this.#isBetterEnd(run, best)) best = run;
    }
    return best;
  }

  #isBetterEnd(run: number, than: number): boolean {
    const longer = this.#total(run) - this.#total(than);
    if (longer !== 0) return longer > 0;
    return this.#span(run) < this.#span(than);
  }

  #span(run: number): bigint {
    return itemAt(this.#lasts, run) - this.#start(run);
  }

  #total(run: number): number {
    return numberAt(this.#totals, run);
  }

  /** Length of the best sequence that ends in this run at `next - 1`. */
  #upTo(run: number, next: bigint): number {
    return this.#total(run) - Number(itemAt(this.#lasts, run) - next) - 1;
  }

  /** The number from which skipped numbers are counted. */
  #start(run: number): bigint {
    const start = itemAt(this.#starts, run);
    return this.#floor !== null && this.#floor < start ? this.#floor : start;
  }

  /** Positive if sequence `a` is the better one to extend. */
  #compare(a: number, sumA: number, b: number, sumB: number): number {
    if (sumA !== sumB) return sumA - sumB;
    const [startA, startB] = [this.#start(a), this.#start(b)];
    if (startA !== startB) return startA > startB ? 1 : -1;
    return b - a;
  }

  #rank(number: bigint): number {
    const [numberHigh, numberLow] = [highHalf(number), lowHalf(number)];
    return partitionPoint(this.#high.length, (at) => {
      const above = numberAt(this.#high, at) - numberHigh;
      return above < 0 || (above === 0 && numberAt(this.#low, at) < numberLow);
    });
  }

  /** The best of the runs that end before the point `rank`. */
  #bestEnded(rank: number): number {
    let best = -1;
    for (let node = rank; node > 0; node -= node & -node) {
      best = this.#better(best, numberAt(this.#bestUpTo, node) - 1);
    }
    return best;
  }

  #noteEnd(run: number, rank: number): void {
    for (let node = rank + 1; node < this.#bestUpTo.length; node += node & -node) {
      this.#bestUpTo[node] = this.#better(numberAt(this.#bestUpTo, node) - 1, run) + 1;
    }
  }

  #better(a: number, b: number): number {
    if (a < 0 || b < 0) return Math.max(a, b);
    return this.#compare(a, this.#total(a), b, this.#total(b)) >= 0 ? a : b;
  }

  #latest(rank: number): number {
    let latest = 0;
    for (let node = rank + this.#high.length; node > 0; node >>= 1) {
      latest = Math.max(latest, numberAt(this.#latestOver, node));
    }
    return latest - 1;
  }

  #noteOver(run: number, from: number, to: number): void {
    let low = from + this.#high.length;
    let high = to + this.#high.length;
    for (; low < high; low >>= 1, high >>= 1) {
      if ((low & 1) === 1) this.#latestOver[low++] = run + 1;
      if ((high & 1) === 1) this.#latestOver[--high] = run + 1;
    }
  }
}

/** `itemAt` for hot loops. The shared function sees too many array types to be optimized. */
function numberAt(column: Int32Array | Uint32Array | Float64Array, index: number): number {
  return column[index] ?? itemAt(column, index);
}

function highHalf(number: bigint): number {
  return Number(number >> 32n);
}

function lowHalf(number: bigint): number {
  return Number(number & 0xffff_ffffn);
}

/** Assigns numbers that two runs share to the earlier run. */
function preferEarlier(pieces: readonly AscentPart[], lasts: BigUint64Array): AscentPart[] {
  const parts: AscentPart[] = [];
  for (const piece of pieces) {
    const predecessor = parts.at(-1);
    if (predecessor === undefined || itemAt(lasts, predecessor.run) < piece.first) {
      parts.push(piece);
      continue;
    }
    const last = smaller(itemAt(lasts, predecessor.run), piece.last);
    parts[parts.length - 1] = { ...predecessor, last };
    if (last < piece.last) parts.push({ ...piece, first: last + 1n });
  }
  return parts;
}
