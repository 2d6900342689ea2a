/*
 * Constructs one history of splits and merges by undoing changes, from the highest range number down. The evidence
 * is densest at the end, and every undone change frees keys in which the numbers of expired ranges can be spent.
 * Only the most promising drafts are continued at each number, so the time is linear in the highest number.
 *
 * A block of keys is a node of a binary tree: 1 is the key space, and the halves of `n` are `2n` and `2n + 1`.
 */
import { addTo, itemAt, sumOf } from '../../../basics/lists.js';
import type { RangeChange, TopicFacts } from './range-facts.js';

/** The ranges after the changes that are certain. */
export interface Origin {
  readonly rangeCount: number;
  /** By number, the block of each active range. */
  readonly active: ReadonlyMap<number, number>;
}

/** A range that an undone change retires. Only a surviving change gives its number. */
interface Parent {
  readonly retiredAt: number;
  readonly range: number | undefined;
}

/** A change that is undone, with the changes that follow it. */
interface Undo {
  readonly block: number;
  readonly isSplit: boolean;
  readonly index: number;
  /** The numbers of the parents, lower block first. Empty for a lost change. */
  readonly named: readonly number[];
  /** How many surviving changes precede it. */
  readonly survivors: number;
  readonly later: Undo | null;
}

/** The end of a history. Keys outside `parents` have not changed since its first change. */
interface Draft {
  readonly first: Undo | null;
  /** By block. */
  readonly parents: ReadonlyMap<number, Parent>;
  /** The blocks that strictly contain a parent. */
  readonly divided: ReadonlySet<number>;
  /** Counts the omitted surviving changes, and the ranges that are retired although no newer range has their keys. */
  readonly flaws: number;
}

interface Move {
  readonly draft: Draft;
  readonly undo: Undo;
  readonly flaws: number;
  /** Lower is better. */
  readonly score: number;
  /** Drafts of different kinds fail for different reasons, so some of each are continued. */
  readonly kind: number;
}

/** `weight` is the score of a flaw. These numbers decide which history is found, but never whether it fits. */
const ATTEMPTS = [
  { width: 12, weight: 100 },
  { width: 60, weight: 100 },
  { width: 30, weight: 1 },
  { width: 30, weight: 0 },
  { width: 240, weight: 1 },
];
/** Bounds the time of all attempts together. */
const MAX_STEPS = 6_000_000;
const MAX_RANGES = 20_000;
/** How many of the next ranges with keys influence a score. */
const LOOKAHEAD = 16;
/** How many consecutive surviving changes are tried as refused. */
const MAX_REFUSED = 3;

const halvesOf = (block: number): number[] => [2 * block, 2 * block + 1];
const above = (block: number): number => Math.floor(block / 2);

function contains(outer: number, inner: number): boolean {
  while (inner > outer) inner = above(inner);
  return inner === outer;
}

const overlap = (a: number, b: number): boolean => contains(a, b) || contains(b, a);

function ancestorsOf(block: number): number[] {
  return block > 1 ? [above(block), ...ancestorsOf(above(block))] : [];
}

/** The smallest block that has both keys. */
export function blockOf(lowest: number, highest: number, keyBits: number): number {
  let [a, b] = [2 ** keyBits + lowest, 2 ** keyBits + highest];
  while (a !== b) [a, b] = [above(a), above(b)];
  return a;
}

function memoized<T>(compute: (key: number) => T): (key: number) => T {
  const values = new Map<number, T>();
  return (key) => values.get(key) ?? (values.set(key, compute(key)).get(key) as T);
}

/**
 * Returns the changes that follow `origin`, or `null` if none were found.
 *
 * @param facts has only the surviving changes that follow `origin`.
 */
export function constructHistory(facts: TopicFacts, origin: Origin): RangeChange[] | null {
  const construction = new Construction(facts, origin);
  let best: Draft | null = null;
  for (const [n, { width, weight }] of ATTEMPTS.entries()) {
    const draft = construction.attempt(width, weight);
    if (draft && draft.flaws < (best?.flaws ?? Infinity)) best = draft;
    if (best && (best.flaws === 0 || n > 0)) break;
  }
  return best && changesOf(best, facts, origin);
}

function changesOf({ first }: Draft, facts: TopicFacts, origin: Origin): RangeChange[] {
  const numbers = new Map([...origin.active].map(([range, block]) => [block, range]));
  const changes: RangeChange[] = [];
  let count = origin.rangeCount;
  for (let undo = first; undo; undo = undo.later) {
    const { index, named, survivors } = undo;
    const isLost = named.length === 0;
    const parents = isLost
      ? retiredBy(undo).map((block) => Number(numbers.get(block)))
      : itemAt(facts.changes, survivors).parents;
    changes.push({ index, parents, isLost });
    for (const block of createdBy(undo)) numbers.set(block, count++);
  }
  return changes;
}

type Shape = Pick<Undo, 'block' | 'isSplit'>;
const createdBy = ({ block, isSplit }: Shape): number[] => (isSplit ? halvesOf(block) : [block]);
const retiredBy = ({ block, isSplit }: Shape): number[] => (isSplit ? [block] : halvesOf(block));

class Construction {
  readonly #facts: TopicFacts;
  readonly #origin: Origin;
  readonly #highest: number;
  /** By descending range number, the smallest block that the range can have. */
  readonly #keyBlocks: ReadonlyMap<number, number>;
  /** The ranges that have the newest records of their keys, and that no surviving change retires. Ascending. */
  readonly #newest: number[] = [];
  /** The blocks that are divided in the origin. */
  readonly #divided: ReadonlySet<number>;
  /** For each surviving change, its highest parent. */
  readonly #newestParents: readonly number[];
  #steps = MAX_STEPS;

  constructor(facts: TopicFacts, origin: Origin) {
    [this.#facts, this.#origin] = [facts, origin];
    const ranges = [...facts.ranges].sort(([a], [b]) => b - a);
    this.#highest = Math.max(origin.rangeCount - 1, ...ranges.slice(0, 1).map(([range]) => range));
    this.#keyBlocks = new Map(
      ranges.flatMap(([range, { keys }]) => {
        const block =
          range < origin.rangeCount
            ? origin.active.get(range)
            : keys && blockOf(keys.lowest, keys.highest, facts.keyBits);
        return block ? [[range, block]] : [];
      }),
    );
    this.#divided = new Set([...origin.active.values()].flatMap(ancestorsOf));
    this.#newestParents = facts.changes.map(({ parents }) => Math.max(...parents));
    const retired = new Set(facts.changes.flatMap(({ parents }) => parents));
    const newer = new Set<number>();
    for (const [range, block] of this.#keyBlocks) {
      if (!retired.has(range) && ![...newer].some((other) => overlap(block, other)))
        this.#newest.unshift(range);
      newer.add(block);
    }
  }

  readonly #newestIn = memoized((block) =>
    this.#newest.filter((range) => overlap(block, Number(this.#keyBlocks.get(range)))),
  );

  /** The merges that lead from the origin to a block. */
  readonly #mergesFor = memoized(
    (block) => [...this.#divided].filter((one) => contains(block, one)).length,
  );

  /** @param width how many drafts are continued at each number. */
  attempt(width: number, weight: number): Draft | null {
    if (this.#highest > MAX_RANGES) return null;
    const { rangeCount } = this.#origin;
    const empty: Draft = { first: null, parents: new Map(), divided: new Set(), flaws: 0 };
    // The last changes may have created ranges without segments.
    const top = this.#highest + 2 + 2 * Math.min(this.#facts.changes.length, MAX_REFUSED);
    const moves = new Map<number, Move[]>();
    for (let count = top; this.#steps > 0; count--) {
      const isComplete = ({ draft, undo }: Move) => this.#followsOrigin(undone(draft, undo));
      const arrived = moves.get(count) ?? [];
      moves.delete(count);
      const drafts = bestOf(count > rangeCount ? arrived : arrived.filter(isComplete), width);
      if (count > this.#highest) drafts.push(empty);
      if (count === rangeCount) return drafts[0] ?? null;
      for (const isSplit of [true, false]) {
        const first = count - (isSplit ? 2 : 1);
        if (first < rangeCount) continue;
        const urgency = this.#urgencyAt(first);
        for (const draft of drafts)
          for (const move of this.#movesOf(draft, first, isSplit, urgency, weight))
            addTo(moves, first, move);
      }
    }
    return null;
  }

  #followsOrigin({ parents }: Pick<Draft, 'parents'>): boolean {
    const active = [...this.#origin.active].filter(([, block]) => parents.has(block));
    return (
      active.length === parents.size &&
      active.every(([range, block]) => this.#canBe(range, block, parents.get(block)))
    );
  }

  /** Scores a divided block higher if one of the next ranges needs it undivided, and lower if one needs it divided. */
  #urgencyAt(count: number): (block: number) => number {
    const next = [...this.#keyBlocks].filter(([range]) => range < count).slice(0, LOOKAHEAD);
    return memoized((block) =>
      sumOf(next, ([range, keys]) => {
        const nearness = 1 / Math.sqrt(count - range + 1);
        if (contains(keys, block)) return 4 * nearness;
        if (contains(block, keys)) return -3 * nearness;
        return contains(above(keys), block) ? nearness : 0;
      }),
    );
  }

  /** Lists the changes that can create the range `first`, and so precede the draft. */
  #movesOf(
    draft: Draft,
    first: number,
    isSplit: boolean,
    urgency: (block: number) => number,
    weight: number,
  ): Move[] {
    const { parents, divided } = draft;
    const timings = this.#timingsOf(draft, first, isSplit);
    if (timings.length === 0) return [];
    // A split that separates two of the newest ranges is due in every draft.
    const splitCost = (block: number): number =>
      this.#divided.has(block) || Number(this.#newestIn(block)[1]) < first ? 0 : 2;
    const debt = sumOf([...divided], splitCost) + sumOf([...parents.keys()], this.#mergesFor);
    const hasteOf = (block: number): number => Math.max(urgency(block), -splitCost(block));
    const haste = sumOf([...divided], hasteOf);
    const named = new Set([...parents.values()].map(({ range }) => range));
    const overdue = memoized(
      (survivors) => this.#newestParents.filter((one, n) => n < survivors && one >= first).length,
    );
    const moves: Move[] = [];
    this.#steps -= parents.size;
    for (const block of this.#blocksFor(draft, first, isSplit)) {
      this.#steps--;
      const created = createdBy({ block, isSplit });
      const fits = (child: number, n: number): boolean =>
        !divided.has(child) &&
        this.#canBe(first + n, child, parents.get(child)) &&
        (!named.has(first + n) || parents.get(child)?.range === first + n);
      const hasHalves = block < 2 ** this.#facts.keyBits;
      if (!hasHalves || (isSplit && parents.has(block)) || !created.every(fits)) continue;
      const retired = retiredBy({ block, isSplit });
      const added = isSplit ? [] : [block];
      for (let one = above(block); one > 0 && !divided.has(one); one = above(one)) added.push(one);
      const change = (cost: (block: number) => number): number =>
        sumOf(added, cost) - (isSplit && divided.has(block) ? cost(block) : 0);
      const owed =
        debt +
        change(splitCost) +
        sumOf(retired, this.#mergesFor) -
        sumOf(created, (child) => (parents.has(child) ? this.#mergesFor(child) : 0));
      // The numbers that remain after the changes that the draft still needs.
      const spare = first - this.#origin.rangeCount - owed;
      if (spare < 0) continue;
      const displaced = sumOf(created, (child) =>
        parents.has(child) ? 0 : this.#newestIn(child).filter((range) => range < first).length,
      );
      for (const { omitted, ...timing } of timings) {
        if (!timing.named.every((range, n) => this.#canBe(range, itemAt(retired, n)))) continue;
        const unplaced = first === this.#origin.rangeCount ? timing.survivors : 0;
        const flaws = draft.flaws + displaced + omitted + unplaced;
        const doomed = unplaced > 0 ? 0 : overdue(timing.survivors);
        moves.push({
          draft,
          undo: { block, isSplit, later: draft.first, ...timing },
          flaws,
          score: weight * (flaws + doomed) + owed + haste + change(hasteOf) + 2 * timing.survivors,
          // A split and the merge that reverts it spend three numbers.
          kind: 3 * timing.survivors + (spare % 3),
        });
      }
    }
    this.#steps -= 4 * moves.length;
    return moves;
  }

  /** When the change can have happened: in the latest gap, or as one of the latest surviving changes. */
  #timingsOf({ first: later, parents }: Draft, first: number, isSplit: boolean) {
    const { changes, gaps, ranges } = this.#facts;
    const firstUse = (range: number): number => ranges.get(range)?.firstUse ?? Infinity;
    const usedAt = Math.min(firstUse(first), firstUse(first + Number(isSplit)));
    const left = later?.survivors ?? changes.length;
    const before = (index: number): number =>
      changes.findLastIndex((change) => change.index < index) + 1;
    const gap = gaps.findLast((one) => one <= (later?.index ?? Infinity) && one < usedAt);
    const timings = gap === undefined ? [] : [{ index: gap, named: [] as readonly number[] }];
    const isFree = (range: number, index: number): boolean =>
      range < first &&
      !this.#isWrittenAfter(range, index) &&
      ![...parents.values()].some((parent) => parent.range === range);
    const end = Math.min(left, before(usedAt));
    for (const { index, parents: named } of changes.slice(Math.max(0, end - MAX_REFUSED), end)) {
      const size = isSplit ? 1 : 2;
      if (named.length !== size || new Set(named).size !== size) continue;
      if (!named.every((range) => isFree(range, index))) continue;
      timings.push({ index, named }, ...(isSplit ? [] : [{ index, named: named.toReversed() }]));
    }
    return timings.map(({ index, named }) => {
      const survivors = before(index);
      return { index, named, survivors, omitted: left - survivors - Math.sign(named.length) };
    });
  }

  /** The blocks that are worth splitting or merging. None is strictly inside a parent. */
  #blocksFor({ parents, divided }: Draft, first: number, isSplit: boolean): number[] {
    const keys = this.#keyBlocks.get(first) ?? this.#keyBlocks.get(first + Number(isSplit));
    const blocks = [1];
    for (const block of blocks) {
      if (parents.has(block) || block === keys) continue;
      if (keys) blocks.push(...halvesOf(block).filter((half) => contains(half, keys)));
      else if (divided.has(block) || this.#divided.has(block) || this.#hasNewestBelow(block, first))
        blocks.push(...halvesOf(block));
    }
    return blocks;
  }

  #hasNewestBelow(block: number, count: number): boolean {
    const [range = count] = this.#newestIn(block);
    return range < count && Number(this.#keyBlocks.get(range)) > block;
  }

  #isWrittenAfter(range: number, index: number): boolean {
    return Number(this.#facts.ranges.get(range)?.lastWrite) > index;
  }

  /** Whether a range can have this block, and be this parent. */
  #canBe(range: number, block: number, parent?: Parent): boolean {
    const { rangeCount, active } = this.#origin;
    if (
      parent &&
      ((parent.range ?? range) !== range || this.#isWrittenAfter(range, parent.retiredAt))
    )
      return false;
    return range < rangeCount
      ? active.get(range) === block
      : contains(block, this.#keyBlocks.get(range) ?? block);
  }
}

function undone(draft: Draft, undo: Undo): Omit<Draft, 'flaws'> {
  const parents = new Map(draft.parents);
  const divided = new Set(draft.divided);
  for (const block of createdBy(undo)) parents.delete(block);
  divided.delete(undo.block);
  for (const [n, block] of retiredBy(undo).entries()) {
    parents.set(block, { retiredAt: undo.index, range: undo.named[n] });
    for (const ancestor of ancestorsOf(block)) divided.add(ancestor);
  }
  return { first: undo, parents, divided };
}

/** Makes the best distinct drafts. A kind gets at most a third of them. */
function bestOf(moves: Move[], width: number): Draft[] {
  const drafts = new Map<number, Draft>();
  const taken = new Map<number, Draft[]>();
  for (const { draft, undo, flaws, kind } of moves.sort((a, b) => a.score - b.score)) {
    if (drafts.size === width) break;
    if (3 * Number(taken.get(kind)?.length) >= width) continue;
    const next = { ...undone(draft, undo), flaws };
    // A collision of this hash only drops a draft.
    const hash = sumOf([...next.parents], ([block, { range = -1 }]) =>
      Math.round(2 ** 40 * Math.sin(block * Math.E + range)),
    );
    if (drafts.has(hash + kind)) continue;
    drafts.set(hash + kind, next);
    addTo(taken, kind, next);
  }
  return [...drafts.values()];
}
