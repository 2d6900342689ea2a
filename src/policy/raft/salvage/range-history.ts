/*
 * Finds the splits and merges that a topic's log has lost. Range numbers are implicit, so after a lost split
 * the next one is accepted with the wrong numbers. The whole history must therefore be chosen in advance.
 */
import { itemAt } from '../../../basics/lists.js';
import { blockOf, constructHistory } from './construct-history.js';
import type { RangeChange, TopicFacts } from './range-facts.js';

export type { RangeChange, RangeFacts, TopicFacts } from './range-facts.js';

export interface RangeHistory {
  /** A fitting history; if the search completes, the one with the fewest insertions. It lacks the surviving changes that it refuses. */
  readonly changes: readonly RangeChange[];
  /** Whether a consumer position means the same in every fitting history. */
  isUnambiguous(range: number, source: number): boolean;
}

interface Block {
  readonly start: number;
  readonly end: number;
  readonly parents: readonly number[];
  /** The ranges that a consumer reads before this one, in order. Set when a fitting history is recorded. */
  ancestors?: readonly number[];
}

/** Bounds the search. Beyond these limits a history is constructed, and no position in a new range is trusted. */
const MAX_SEARCH_STEPS = 500_000;
const MAX_SEARCH_DEPTH = 500;

/** Returns `null` if no fitting history was found. */
export function findRangeHistory(
  facts: TopicFacts,
  maxSteps = MAX_SEARCH_STEPS,
): RangeHistory | null {
  const search = new Search(facts, maxSteps);
  const changes = search.run();
  const { variants, isComplete } = search;
  if (!changes) return null;
  const isUnambiguous = (range: number, source: number): boolean => {
    if (!isComplete) return false;
    const views = [...(variants[range]?.values() ?? [])].map(({ start, end, ancestors = [] }) => {
      const earlier = ancestors.slice(0, source).sort((a, b) => a - b);
      return [start, end, [...ancestors, range][source], ...earlier].join();
    });
    return new Set(views).size === 1;
  };
  return { changes, isUnambiguous };
}

/** Enumerates the fitting histories depth first. `#blocks`, `#active` and `#path` describe the current history. */
class Search {
  #best: { readonly cost: number; readonly changes: readonly RangeChange[] } | null = null;
  /** For each range up to the highest proven one, what it is in the fitting histories. */
  readonly variants: Map<string, Block>[] = [];
  readonly #facts: TopicFacts;
  readonly #highest: number;
  /** The changes before this index are known to have had their usual effect. */
  readonly #firstDoubt: number;
  readonly #blocks: Block[];
  readonly #active = new Set([0]);
  readonly #path: RangeChange[] = [];
  #steps: number;

  constructor(facts: TopicFacts, maxSteps: number) {
    this.#facts = facts;
    this.#steps = maxSteps;
    this.#highest = [...facts.ranges.keys()].reduce((a, b) => Math.max(a, b), 0);
    const doubtful = facts.changes.find(({ isDoubtful }) => isDoubtful);
    this.#firstDoubt = Math.min(itemAt(facts.gaps, 0), doubtful?.index ?? Infinity);
    this.#blocks = [{ start: 0, end: 2 ** facts.keyBits, parents: [] }];
  }

  get isComplete(): boolean {
    return this.#steps >= 0;
  }

  run(): readonly RangeChange[] | null {
    const { changes, keyBits } = this.#facts;
    const certain = changes.filter(({ index }) => index < this.#firstDoubt);
    for (const { index, parents } of certain) this.#apply({ index, parents, isLost: false });
    this.#visit(certain.length, 0, 0, 0);
    const searched = this.#best?.changes ?? null;
    if (this.isComplete) return searched;
    const active = [...this.#active].map((range) => {
      const { start, end } = itemAt(this.#blocks, range);
      return [range, blockOf(start, end - 1, keyBits)] as const;
    });
    const constructed = constructHistory(
      { ...this.#facts, changes: changes.slice(certain.length) },
      { rangeCount: this.#blocks.length, active: new Map(active) },
    );
    if (!constructed?.every((change) => this.#apply(change))) return searched;
    const survivors = (some: readonly RangeChange[]) => some.filter(({ isLost }) => !isLost).length;
    return searched && survivors(searched) > survivors(this.#path)
      ? searched
      : this.#earliestPath();
  }

  /**
   * @param next the position of the next surviving change.
   * @param after the index of the last change.
   */
  #visit(next: number, after: number, cost: number, depth: number): void {
    if (depth > MAX_SEARCH_DEPTH) this.#steps = 0;
    if (--this.#steps < 0) return;
    const change = this.#facts.changes[next];
    const lacksRanges = this.#blocks.length <= this.#highest;
    if (!change && !lacksRanges) return this.#record(cost);
    if (change) {
      const { index, parents, isDoubtful } = change;
      const isValid = this.#try({ index, parents, isLost: false }, () =>
        this.#visit(next + 1, index, cost + Number(isDoubtful), depth + 1),
      );
      if (!isValid || isDoubtful) this.#visit(next + 1, index, cost, depth + 1);
    }
    const gaps = this.#facts.gaps.filter(
      (gap) => gap >= after && gap < (change?.index ?? Infinity),
    );
    if (!lacksRanges || gaps.length === 0) return;
    const possible = this.#possibleChanges();
    this.#steps -= possible.length - 1;
    for (const parents of possible) {
      const index = this.#firstPossible(gaps, parents);
      if (index !== undefined && this.isComplete)
        this.#try({ index, parents, isLost: true }, () =>
          this.#visit(next, index, cost + 1, depth + 1),
        );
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
    const first = this.#blocks.length;
    if (!this.#apply(change)) return false;
    visit();
    this.#path.pop();
    while (this.#blocks.length > first) {
      this.#blocks.pop();
      this.#active.delete(this.#blocks.length);
    }
    for (const range of change.parents) this.#active.add(range);
    return true;
  }

  #apply(change: RangeChange): boolean {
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
    if (!this.#best || cost < this.#best.cost) this.#best = { cost, changes: this.#earliestPath() };
    for (const [range, block] of this.#blocks.slice(0, this.#highest + 1).entries()) {
      if (block.ancestors) continue;
      const inherited = block.parents.flatMap((one) => itemAt(this.#blocks, one).ancestors ?? []);
      block.ancestors = [...new Set([...inherited, ...block.parents])];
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
  const size = a.end - a.start;
  if (b)
    return b.end - b.start === size && b.start === buddyStart(a)
      ? [{ start: Math.min(a.start, b.start), end: Math.max(a.end, b.end), parents }]
      : [];
  const middle = a.start + size / 2;
  return size < 2
    ? []
    : [
        { start: a.start, end: middle, parents },
        { start: middle, end: a.end, parents },
      ];
}
