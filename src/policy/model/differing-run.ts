/** Offsets, ends included, at which copies do not hold the same. */
export interface DifferingRun {
  readonly first: bigint;
  readonly last: bigint;
  /** Those that disagree, in the copies' order: the minority, or all on a tie. */
  readonly nodes: readonly string[];
}

/** Joins stretches, as they come in order, where the same nodes disagree. */
export class DifferingRuns {
  readonly runs: DifferingRun[] = [];

  add(first: bigint, last: bigint, nodes: readonly string[]): void {
    if (nodes.length === 0) return;
    const lastRun = this.runs.at(-1);
    const goesOn =
      lastRun?.last === first - 1n &&
      lastRun.nodes.length === nodes.length &&
      lastRun.nodes.every((node, at) => node === nodes[at]);
    if (goesOn) this.runs[this.runs.length - 1] = { ...lastRun, last };
    else this.runs.push({ first, last, nodes });
  }
}
