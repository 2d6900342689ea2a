/*
 * Finds the splits and merges that a topic's log has lost. Range numbers are implicit, so after a lost split
 * the next one is accepted with the wrong numbers. The whole history must therefore be chosen in advance.
 */
import { itemAt } from '../../basics/lists.js';

/** A split of one range, or a merge of two. */
export interface RangeChange {
  /** The index of the surviving command, or of the gap in which the change was lost. */
  readonly index: number;
  readonly parents: readonly number[];
  readonly isLost: boolean;
}

export interface RangeFacts {
  /** The index of the first command that names one of its segments; `Infinity` if none does. */
  readonly firstUse: number;
  /** The index of its last proven registration, or 0. */
  readonly lastWrite: number;
  readonly keys: { readonly lowest: number; readonly highest: number } | null;
}

export interface TopicFacts {
  readonly keyBits: number;
  /** Ascending. The last one is the end of the log. */
  readonly gaps: readonly number[];
  /** `isDoubtful`: a parent had an active segment, so the server may have refused the change. */
  readonly changes: readonly (Omit<RangeChange, 'isLost'> & { readonly isDoubtful: boolean })[];
  /** By number, the ranges that have a proven segment. */
  readonly ranges: ReadonlyMap<number, RangeFacts>;
}

export interface RangeHistory {
  /** The fitting history with the fewest insertions. It lacks the surviving changes that it refuses. */
  readonly changes: readonly RangeChange[];
  /** Whether a consumer position means the same in every fitting history. */
  isUnambiguous(range: number, source: number): boolean;
}

interface Block {
  readonly start: number;
  readonly end: number;
  /** The ranges that a consumer reads before this one, in order. */
  readonly ancestors: readonly number[];
}

/** Bounds the search. If it is cut short, no consumer position in a new range is trusted. */
export const MAX_SEARCH_STEPS = 200_000;

/** Returns `null` if no history fits. */
export function findRangeHistory(
  facts: TopicFacts,
  maxSteps = MAX_SEARCH_STEPS,
): RangeHistory | null {
  const search = new Search(facts, maxSteps);
  search.visit(0, 0, 0);
  const { best, variants, isComplete } = search;
  if (!best) return null;
  const isUnambiguous = (range: number, source: number): boolean => {
    const views = [...(variants[range]?.values() ?? [])].map(({ start, end, ancestors }) => {
      const earlier = ancestors.slice(0, source).sort((a, b) => a - b);
      return [start, end, [...ancestors, range][source], ...earlier].join();
    });
    return isComplete && new Set(views).size === 1;
  };
  return { changes: best.changes, isUnambiguous };
}

/** A depth-first search. `#blocks`, `#active` and `#path` describe the current history. */
class Search {
  best: { readonly cost: number; readonly changes: readonly RangeChange[] } | null = null;
  /** For each range up to the highest proven one, what it is in the fitting histories. */
  readonly variants: Map<string, Block>[] = [];
  readonly #facts: TopicFacts;
  readonly #highest: number;
  /** The changes before this index are known to have had their usual effect. */
  readonly #firstDoubt: number;
  readonly #blocks: Block[];
  readonly #active = new Set([0]);
  readonly #path: RangeChange[] = [];
  readonly #recorded = new WeakSet<Block>();
  #steps: number;

  constructor(facts: TopicFacts, maxSteps: number) {
    this.#facts = facts;
    this.#steps = maxSteps;
    this.#highest = [...facts.ranges.keys()].reduce((a, b) => Math.max(a, b), 0);
    const doubtful = facts.changes.find(({ isDoubtful }) => isDoubtful);
    this.#firstDoubt = Math.min(itemAt(facts.gaps, 0), doubtful?.index ?? Infinity);
    this.#blocks = [{ start: 0, end: 2 ** facts.keyBits, ancestors: [] }];
  }

  get isComplete(): boolean {
    return this.#steps >= 0;
  }

  /**
   * @param next the position of the next surviving change.
   * @param after the index of the last change.
   */
  visit(next: number, after: number, cost: number): void {
    if (--this.#steps < 0) return;
    const change = this.#facts.changes[next];
    const lacksRanges = this.#blocks.length <= this.#highest;
    if (!change && !lacksRanges) return this.#record(cost);
    if (change) {
      const { index, parents, isDoubtful } = change;
      const isValid = this.#try({ index, parents, isLost: false }, () =>
        this.visit(next + 1, index, cost + Number(isDoubtful)),
      );
      if (!isValid || isDoubtful) this.visit(next + 1, index, cost);
    }
    const gaps = this.#facts.gaps.filter(
      (gap) => gap >= after && gap < (change?.index ?? Infinity),
    );
    if (!lacksRanges || gaps.length === 0) return;
    for (const parents of this.#possibleChanges()) {
      const index = this.#firstPossible(gaps, parents);
      if (index !== undefined)
        this.#try({ index, parents, isLost: true }, () => this.visit(next, index, cost + 1));
    }
  }

  /** Splits first. The order of a merge's arguments is unknowable, so both are tried. */
  #possibleChanges(): number[][] {
    const active = [...this.#active].sort((a, b) => a - b);
    const byStart = new Map(active.map((range) => [itemAt(this.#blocks, range).start, range]));
    const merges = active.flatMap((range) => {
      const buddy = byStart.get(buddyStart(itemAt(this.#blocks, range)));
      return buddy === undefined ? [] : [[range, buddy]];
    });
    return [...active.map((range) => [range]), ...merges];
  }

  #firstPossible(gaps: readonly number[], parents: readonly number[]): number | undefined {
    return gaps.find((gap) => parents.every((range) => !this.#isWrittenAfter(range, gap)));
  }

  /** A refused change does not show that a lost one came later, and commands in between may name the new ranges. */
  #earliestPath(): RangeChange[] {
    let after = 0;
    return this.#path.map((change) => {
      const gaps = change.isLost ? this.#facts.gaps.filter((gap) => gap >= after) : [];
      after = this.#firstPossible(gaps, change.parents) ?? change.index;
      return { ...change, index: after };
    });
  }

  #isWrittenAfter(range: number, index: number): boolean {
    return Number(this.#facts.ranges.get(range)?.lastWrite) > index;
  }

  /** Runs `visit` with the change applied. Returns `false` if the change is impossible here. */
  #try(change: RangeChange, visit: () => void): boolean {
    const { index, parents } = change;
    if (parents.some((range) => !this.#active.has(range) || this.#isWrittenAfter(range, index)))
      return false;
    const first = this.#blocks.length;
    const children = childrenOf(parents, this.#blocks);
    if (children.length === 0 || !children.every((block, n) => this.#fits(first + n, block, index)))
      return false;
    for (const range of parents) this.#active.delete(range);
    for (const block of children) this.#active.add(this.#blocks.push(block) - 1);
    this.#path.push(change);
    visit();
    this.#path.pop();
    while (this.#blocks.length > first) {
      this.#blocks.pop();
      this.#active.delete(this.#blocks.length);
    }
    for (const range of parents) this.#active.add(range);
    return true;
  }

  #fits(range: number, { start, end }: Block, index: number): boolean {
    const facts = this.#facts.ranges.get(range);
    if (!facts) return true;
    const { firstUse, keys } = facts;
    const isCertain = index < this.#firstDoubt;
    return firstUse > index && (isCertain || !keys || (keys.lowest >= start && keys.highest < end));
  }

  #record(cost: number): void {
    if (!this.best || cost < this.best.cost) this.best = { cost, changes: this.#earliestPath() };
    for (const [range, block] of this.#blocks.slice(0, this.#highest + 1).entries()) {
      if (this.#recorded.has(block)) continue;
      this.#recorded.add(block);
      const key = [block.start, block.end, ...block.ancestors].join();
      (this.variants[range] ??= new Map()).set(key, block);
    }
  }
}

/** Where the other half of a block's parent starts. */
function buddyStart({ start, end }: Block): number {
  const size = end - start;
  return (start / size) % 2 === 0 ? end : start - size;
}

/** Returns none if the server would refuse the change. */
function childrenOf(parents: readonly number[], blocks: readonly Block[]): Block[] {
  const [a, b] = parents.map((range) => itemAt(blocks, range));
  if (!a) return [];
  const ancestors = [...new Set([...a.ancestors, ...(b?.ancestors ?? []), ...parents])];
  const size = a.end - a.start;
  if (b)
    return b.end - b.start === size && b.start === buddyStart(a)
      ? [{ start: Math.min(a.start, b.start), end: Math.max(a.end, b.end), ancestors }]
      : [];
  const middle = a.start + size / 2;
  return size < 2
    ? []
    : [
        { start: a.start, end: middle, ancestors },
        { start: middle, end: a.end, ancestors },
      ];
}
