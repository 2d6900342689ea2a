/** An inclusive offset range in which copies differ. */
export interface DifferingRun {
  readonly first: bigint;
  readonly last: bigint;
  /** The nodes that disagree, in copy order: the minority, or all nodes on a tie. */
  readonly nodes: readonly string[];
}

/** Merges adjacent ranges in which the same nodes disagree. Add ranges in ascending order. */
export class DifferingRuns {
  readonly runs: DifferingRun[] = [];

  add(first: bigint, last: bigint, nodes: readonly string[]): void {
    if (nodes.length === 0) return;
    const lastRun = this.runs.at(-1);
    const extendsLastRun =
      lastRun?.last === first - 1n &&
      lastRun.nodes.length === nodes.length &&
      lastRun.nodes.every((node, at) => node === nodes[at]);
    if (extendsLastRun) this.runs[this.runs.length - 1] = { ...lastRun, last };
    else this.runs.push({ first, last, nodes });
  }
}
