/*
 * Chooses the first range of a topic, and finds the deletions of topics whose entries are lost. A topic starts at the
 * floor of its group, which rises past the ranges of every deleted topic, whatever its name.
 */
import { itemAt } from '../../../basics/lists.js';
import { FEATURE_VERSIONS } from '../../../control-plane/raft/command-shapes.js';
import type { RangeHistory } from './range-history.js';
import { refuseTopic } from './refusal.js';
import {
  firstUseOf,
  hasDirectory,
  hasGapBetween,
  hasSealBefore,
  isHeldAt,
  rangeTraceOf,
  type Lifetime,
  type RangeTrace,
  type TopicTrace,
} from './segment-trace.js';
import { seqOf } from './survivors.js';
import { historyOf, type Sources } from './topic-history.js';
import type { Copies } from './copies.js';

/** What the files show of the release. */
export interface ReleaseFacts {
  /** The highest machine version of a surviving election of any group; `null` if none survives. */
  readonly machineVersion: number | null;
  /** Some node has run a release that deletes topics, and segments by their TTL. It may be pinned, or rolled back. */
  readonly hasNewRelease: boolean;
}

export interface RootSources extends Sources, ReleaseFacts {
  /** The first range of each topic that exists at the first gap, and the group's floor there. */
  readonly certain: { readonly roots: ReadonlyMap<string, number>; readonly floor: number };
  /** See `showsEveryFence`. */
  readonly hasEveryFence: boolean;
}

export interface RootedHistory extends RangeHistory {
  /** `null` if nothing names a range, so that any number fits. */
  readonly root: number | null;
  /** `false` if the range may have had parents, which the positions of its consumers would count. */
  readonly isRootCertain: boolean;
  /** The first range of a later topic of this name, if the files suggest one, but do not prove it. */
  readonly possibleRoot?: number;
}

/** The salvage must start again, with this end of an earlier topic. */
export class LostDeletion extends Error {
  constructor(
    readonly topic: string,
    readonly lifetime: Lifetime,
  ) {
    super(`the deletion of topic ${topic} is lost`);
  }
}

/** Bounds the searches for the ranges that a later topic of the same name may have. */
const MAX_LATER_RANGES = 16;

/** Whether the group can have reached a machine version. Without a surviving election, only the files can suggest it. */
export function mayHaveVersion(
  { machineVersion, hasNewRelease }: ReleaseFacts,
  version: number,
): boolean {
  return machineVersion === null ? hasNewRelease : machineVersion >= version;
}

/** @throws LostDeletion; RefusedError `ERAFT` if no history fits. */
export function rootedHistoryOf(topic: TopicTrace, sources: RootSources): RootedHistory {
  const mayRetire = mayHaveVersion(sources, FEATURE_VERSIONS.retirement);
  const deletionAfter = (test: (range: RangeTrace, sources: RootSources) => boolean) =>
    mayRetire ? deletionAfterOpenRange(topic, test, sources) : null;
  const shown = deletionAfter(isOpen);
  if (shown) throw new LostDeletion(topic.name, shown);

  const roots = rootsOf(topic, sources, mayRetire);
  const history = firstFitting(topic, roots, sources);
  if (history) {
    const possible = deletionAfter(looksOpen);
    return possible ? { ...history, possibleRoot: possible.floor } : history;
  }

  const highestRoot = Math.max(...roots.map(({ seq }) => Number(seq)));
  const candidates = usedRanges(topic).filter(({ seq }) => seq > highestRoot);
  const later = mayRetire ? laterTopic(topic, candidates, sources) : null;
  if (later && isEvident(topic, later, sources)) throw new LostDeletion(topic.name, later);
  throw refuseTopic(
    topic.name,
    `no history of splits and merges was found that fits the keys of topic ${topic.name}`,
    later?.floor,
  );
}

/**
 * Whether ranges that fit no single topic are evidently those of two. Otherwise the topic may just have other key bits than
 * assumed, and the operator decides. Example: with 4 key bits, r1 and r2 both seem to have all 256 positions.
 */
function isEvident(
  topic: TopicTrace,
  { floor, deletedAt }: Lifetime,
  sources: RootSources,
): boolean {
  const earlier = usedRanges(topic).filter(({ seq }) => seq < floor);
  // Once the sweep has removed the earlier topic, its deletion costs no record.
  if (!earlier.some(({ proven }) => proven.some(hasDirectory))) return true;
  if (topic.createdBits === null && !sources.copies.hasAllKeys(rangeTraceOf(topic, floor)))
    return false;

  const ranges = new Map(earlier.map((range) => [range.seq, range]));
  const changes = topic.changes.filter(({ index }) => index < deletedAt);
  const predecessor = { ...topic, ranges, changes };
  return firstFitting(predecessor, rootsOf(predecessor, sources, true), sources) !== null;
}

/** The ranges that have a directory, a saved entry or a segment command. Ascending. */
function usedRanges({ ranges }: TopicTrace): RangeTrace[] {
  const isUsed = ({ proven, segments }: RangeTrace): boolean =>
    proven.length > 0 || segments.values().some(({ commands }) => commands.length > 0);
  return [...ranges.values()].filter(isUsed).sort((a, b) => a.seq - b.seq);
}

interface Root {
  readonly seq: number | null;
  readonly isCertain: boolean;
  /** It is chosen only if it needs no lost split or merge. */
  readonly mustExplainAll?: true;
}

/**
 * The numbers that the first range may have, best first. The lowest one needs no newer release, and fits most topics:
 * if range 0 has expired after a split, the topic has only ranges 1 and 2. A split and a merge spend three numbers, so
 * one of the three lowest fits whenever any does.
 */
function rootsOf(topic: TopicTrace, sources: RootSources, mayRetire: boolean): Root[] {
  const { certain, gaps, machineVersion } = sources;
  const { name, lifetime, createdAt, changes } = topic;
  const known = lifetime.deletedAt < itemAt(gaps, 0) ? certain.roots.get(name) : undefined;
  if (known !== undefined) return [{ seq: known, isCertain: true }];

  const used = usedRanges(topic);
  // A topic that was copied back after an earlier salvage can be below the floor.
  const least = used.some(({ seq }) => seq < certain.floor)
    ? lifetime.floor
    : Math.max(certain.floor, lifetime.floor);
  const parents = changes.flatMap((change) => change.parents.flatMap((id) => seqOf(id) ?? []));
  const named = [...used.map(({ seq }) => seq), ...parents.filter((seq) => seq >= least)];
  if (named.length === 0) return [{ seq: null, isCertain: true }];

  const lowest = named.reduce((a, b) => Math.min(a, b));
  const usedAt = Math.min(createdAt ?? Infinity, ...used.slice(0, 1).map(firstUseOf));
  const usual = { seq: least, isCertain: true };
  if (!mayRetire || predatesRetirement(usedAt, sources)) return [usual];

  const firstUse = used[0]?.seq === lowest ? firstUseOf(used[0]) : Infinity;
  const followsCreation = createdAt !== null && !hasGapBetween(gaps, createdAt, firstUse);
  const own = { seq: lowest, isCertain: lowest === least || followsCreation };
  const others = [lowest - 1, least + 1, least + 2].map((seq) => ({ seq, isCertain: false }));
  const roots = [usual, own, ...others].filter(
    ({ seq }, at, all) =>
      seq >= least && seq <= lowest && all.findIndex((one) => one.seq === seq) === at,
  );
  // With a surviving election, a higher first range raises no machine version.
  const isFree = machineVersion !== null && lowest > least;
  return isFree ? [{ ...own, mustExplainAll: true }, ...roots] : roots;
}

/** Whether the group could not yet delete topics at this entry. */
function predatesRetirement(index: number, { versions, machineVersion }: RootSources): boolean {
  if (index === Infinity || machineVersion === null) return false;
  return !versions.some(
    (step) => step.index <= index && step.version >= FEATURE_VERSIONS.retirement,
  );
}

function firstFitting(
  topic: TopicTrace,
  roots: readonly Root[],
  sources: Sources,
): RootedHistory | null {
  for (const { seq, isCertain, mustExplainAll } of roots) {
    const history = historyOf(topic, sources, seq ?? topic.lifetime.floor);
    if (history && !(mustExplainAll && history.changes.some(({ isLost }) => isLost)))
      return { ...history, root: seq, isRootCertain: isCertain };
  }
  return null;
}

/**
 * A range that still has its active segment was never split or merged, so no later range of its topic has one of its keys.
 * Example: no replica of the last segment of r0 is fenced, and r1 has records. Then r0 belongs to a deleted topic.
 */
function deletionAfterOpenRange(
  topic: TopicTrace,
  test: (range: RangeTrace, sources: RootSources) => boolean,
  sources: RootSources,
): Lifetime | null {
  const used = usedRanges(topic);
  for (const range of used.filter((one) => test(one, sources)).reverse()) {
    const later = used.filter(({ seq }) => seq > range.seq);
    const rival = later.findIndex((other) => sources.copies.shareKeys(range, other));
    if (rival >= 0) return laterTopic(topic, later.slice(0, rival + 1), sources);
  }
  return null;
}

/** Whether nothing shows that the last segment of a range was sealed. */
function looksOpen({ proven }: RangeTrace, { copies }: RootSources): boolean {
  const last = proven.at(-1);
  if (!last || last.isFenced || last.saved?.state === 'sealed') return false;
  return !hasSealBefore(last, Infinity) && copies.hasRecords(last);
}

/** Every seal fences a replica, so all of them must be present. */
function isOpen(range: RangeTrace, sources: RootSources): boolean {
  const last = range.proven.at(-1);
  if (!last || !looksOpen(range, sources)) return false;
  return sources.hasEveryFence && sources.copies.isOnEveryReplica(last);
}

/**
 * Whether each stored segment that has a successor is fenced on some volume. If not, a primary's volume is missing, and
 * the lack of a fence proves nothing. Example: the disk of n1 was refilled with a copy of its follower n3.
 */
export function showsEveryFence(ranges: readonly RangeTrace[], copies: Copies): boolean {
  return ranges
    .flatMap(({ proven }) => proven.slice(0, -1))
    .every((segment) => segment.isFenced || !copies.hasRecords(segment));
}

/** Finds the lowest of these ranges that can be the first one of a later topic. Returns the end of the earlier topic. */
function laterTopic(
  topic: TopicTrace,
  candidates: readonly RangeTrace[],
  sources: RootSources,
): Lifetime | null {
  for (const { seq: floor } of candidates.slice(-MAX_LATER_RANGES)) {
    const lifetime = lifetimeBelow(topic, floor, sources.gaps);
    if (!lifetime) continue;

    const ranges = new Map([...topic.ranges].filter(([seq]) => seq >= floor));
    const changes = topic.changes.filter(({ index }) => index > lifetime.deletedAt);
    const history = historyOf({ ...topic, ranges, changes }, sources, floor);
    const retired = history?.changes.flatMap(({ parents }) => parents) ?? [];
    const retiresOpen = ranges
      .values()
      .some((range) => retired.includes(range.seq) && isOpen(range, sources));
    if (history && !retiresOpen) return lifetime;
  }
  return null;
}

/**
 * Places a lost deletion in the first gap after the commands of the ranges below `floor`.
 *
 * @returns `null` if the log has no room for it, or if a legal hold would have refused it.
 */
export function lifetimeBelow(
  topic: TopicTrace,
  floor: number,
  gaps: readonly number[],
): Lifetime | null {
  const used = usedRanges(topic);
  const indexesIn = (ranges: readonly RangeTrace[]): number[] =>
    ranges
      .flatMap(({ segments }) => [...segments.values()])
      .flatMap(({ commands }) => commands.map(({ index }) => index));
  const firstLater = indexesIn(used.filter(({ seq }) => seq >= floor)).reduce(
    (a, b) => Math.min(a, b),
    Infinity,
  );
  // A broker with an old cache can name a deleted range at any time.
  const lastEarlier = indexesIn(used.filter(({ seq }) => seq < floor))
    .filter((index) => index < firstLater)
    .reduce((a, b) => Math.max(a, b), topic.lifetime.deletedAt);

  const deletedAt = gaps.find((gap) => lastEarlier < gap && gap < firstLater);
  return deletedAt === undefined || isHeldAt(topic, deletedAt) ? null : { deletedAt, floor };
}
