/* Generates histories of splits and merges, and the evidence that remains of them. */
import type {
  RangeChange,
  RangeFacts,
  TopicFacts,
} from '../../../src/policy/raft/salvage/range-history.js';

export interface Scenario {
  readonly changes: number;
  /** Which retired ranges have no records. */
  readonly expired: 'all' | 'oldest' | 'random';
  /** Which part of the log survives. */
  readonly log: 'none' | 'head' | 'tail' | 'holes';
  readonly keysPerRange: number;
}

interface Range {
  readonly start: number;
  readonly end: number;
  readonly createdAt: number;
  retiredAt: number;
}

const KEY_BITS = 8;
const root = (): Range => ({ start: 0, end: 2 ** KEY_BITS, createdAt: 0, retiredAt: Infinity });

const areBuddies = (a: Range, b: Range): boolean =>
  a.end - a.start === b.end - b.start && (a.start ^ b.start) === a.end - a.start;

/** @throws if the server would refuse the change. */
function apply(ranges: Range[], { index, parents }: Omit<RangeChange, 'isLost'>): void {
  const retired = parents.map((range) => ranges[range]);
  const [a, b] = retired;
  if (!a || retired.some((one) => one?.retiredAt !== Infinity)) throw new Error('not active');
  if (b ? !areBuddies(a, b) : a.end - a.start < 2) throw new Error('invalid change');
  const add = (start: number, end: number) =>
    ranges.push({ start, end, createdAt: index, retiredAt: Infinity });
  a.retiredAt = (b ?? a).retiredAt = index;
  if (b) add(Math.min(a.start, b.start), Math.max(a.end, b.end));
  else {
    add(a.start, (a.start + a.end) / 2);
    add((a.start + a.end) / 2, a.end);
  }
}

export function replay(changes: readonly RangeChange[]): Range[] {
  const ranges = [root()];
  for (const change of changes) apply(ranges, change);
  return ranges;
}

/** Change `n` has the index `10n`, and its ranges register a segment at `10n + 1`. */
export function generate(scenario: Scenario, seed: number) {
  let state = Math.imul(seed, 0x9e3779b1);
  const below = (limit: number): number => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * limit);
  };
  const [ranges, mergePercent] = [[root()], 30 + below(25)];
  const changes = Array.from({ length: scenario.changes }, (_, n) => {
    const active = [...ranges.entries()].filter(([, one]) => one.retiredAt === Infinity);
    const merges = active.flatMap(([a, one]) =>
      active.flatMap(([b, other]) => (areBuddies(one, other) ? [[a, b]] : [])),
    );
    const splits = active.flatMap(([a, { start, end }]) => (end - start > 1 ? [[a]] : []));
    const choices = merges.length > 0 && below(100) < mergePercent ? merges : splits;
    const parents = choices[below(choices.length)] ?? [];
    const change = { index: 10 * (n + 1), parents, isDoubtful: false };
    apply(ranges, change);
    return change;
  });
  const [end, cut] = [10 * scenario.changes + 5, 10 * below(scenario.changes) + 5];
  const holes = [0, 1, 2].map(() => 10 * below(scenario.changes) + 5);
  const lost = {
    none: [[5, end]],
    head: [[cut, end]],
    tail: [[5, cut]],
    holes: holes.map((from) => [from, from + 30]),
  }[scenario.log];
  const survives = (index: number) =>
    !lost.some(([from = 0, to = 0]) => from < index && index < to);
  const horizon = below(end);
  const known = [...ranges.entries()].flatMap(([range, { start, end, createdAt, retiredAt }]) => {
    const isKept = { all: false, oldest: retiredAt > horizon, random: below(2) === 0 };
    if (retiredAt !== Infinity && !isKept[scenario.expired]) return [];
    const keys = Array.from({ length: scenario.keysPerRange }, () => start + below(end - start));
    const write = createdAt > 0 && survives(createdAt + 1) ? createdAt + 1 : null;
    const facts: RangeFacts = {
      firstUse: write ?? Infinity,
      lastWrite: write ?? 0,
      keys: { lowest: Math.min(...keys), highest: Math.max(...keys) },
    };
    return [[range, facts] as const];
  });
  const facts: TopicFacts = {
    keyBits: KEY_BITS,
    gaps: [...new Set([...lost.map(([from = 0]) => from), end])].sort((a, b) => a - b),
    changes: changes.filter(({ index }) => survives(index)),
    ranges: new Map(known),
  };
  return { facts, ranges };
}
