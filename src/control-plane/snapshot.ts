/*
 * A snapshot is the control plane's record of which segments exist, where their replicas are, and
 * at what length they were sealed. This module merges and validates saved `/topic` responses. It
 * performs no I/O.
 */
import { smaller } from '../basics/bigints.js';
import { InvalidInputError } from '../errors.js';
import { positionsBySegment, type PlacedPosition } from './consumer-positions.js';
import { compareSegmentIds } from './copy-key.js';
import { isSameLoss } from './lost-offsets.js';
import { mergeSegments } from './merge-segments.js';
import { refuseOverlaps, unownedOffsets } from './offset-ranges.js';
import type { ForeignSegment, ListedSegment, DeletedSegment, RangeId } from './listed-segment.js';
import { readTopics, type PlacedSegment, type ReplicaSets } from './topic-response.js';
import { topicsOf } from './topic-texts.js';
import { rangeKey } from '../format/layout/names.js';
import type { ServerRules } from '../format/server-rules.js';

/** The control plane's segment metadata at one point in time. */
export interface Snapshot {
  /** Sorted by segment ID. */
  readonly segments: readonly ListedSegment[];
  readonly byName: ReadonlyMap<string, ListedSegment>;
  readonly foreign: readonly ForeignSegment[];
  /** Every node in any replica set, including the replica sets of omitted segments. */
  readonly nodes: ReadonlySet<string>;
  /** Offset gaps between segments, keyed by the preceding segment. Absent if there are no gaps. */
  readonly unowned?: ReturnType<typeof unownedOffsets>;
  /** Consumer positions, keyed by the last segment of their range, or segment 0 of an empty one. Only Raft state records them. */
  readonly positions?: ReadonlyMap<string, readonly PlacedPosition[]>;
  /** Set for the output of `compare`, which lists only some segments of a topic. */
  readonly isExcerpt?: boolean;
  /**
   * Set only for Raft state. `true`: complete and committed on a majority, so it cannot be stale.
   * `false`: an unlisted segment may still exist in the control plane.
   */
  readonly isCurrent?: boolean;
  /** Read or saved from too few Raft members to include every committed seal. */
  readonly isFromMinority?: true;
  /** The keys of the ranges that a split or merge has replaced. Absent if there are none. */
  readonly retiredRanges?: ReadonlySet<string>;
  /** By range key, the purge points from before their ranges began again. No segment has them. Absent if there are none. */
  readonly expiredPurges?: ReadonlyMap<string, bigint>;
  /** The listed ranges that have no segment. Absent if there are none. */
  readonly emptyRanges?: readonly RangeId[];
  /** The first range of each topic that did not start at range 0. Absent if there are none. */
  readonly firstRanges?: ReadonlyMap<string, bigint>;
  /** The deleted segments of each name, oldest first. Only Raft state records them. */
  readonly deleted?: ReadonlyMap<string, readonly DeletedSegment[]>;
  /** Set only for Raft state: the time of its last change, in epoch milliseconds; `null` if unknown. */
  readonly changedAt?: bigint | null;
  /** Read it with `assuredRules`. Only the volumes can prove it, so no metadata file has it. */
  readonly assuredRules?: ServerRules;
  /** The earliest fetch time of a topic in the first source, in epoch milliseconds. Absent if any is unknown. */
  readonly takenAt?: bigint;
  /** For each source, one message if a `sealed_at` is unreadable, and one for each misspelling of that key. Absent if there is none. */
  readonly warnings?: readonly string[];
}

export interface SourceText<Text = string> {
  /** The file's name, for messages. */
  readonly name: string;
  readonly text: Text;
}

/**
 * Builds a snapshot from the dashboard's `/topic` responses. Each source contains one response, an
 * array of responses, or `{"topics": […]}`, as a string or UTF-8 bytes. Entries for the same
 * segment are merged, and unknown keys are ignored. With a lazy iterable, only one source is in
 * memory at a time.
 * @throws {InvalidInputError} naming the JSON pointer, what was expected and what was found.
 */
export function readSnapshot(sources: Iterable<SourceText<string | Uint8Array>>): Snapshot {
  const replicaSets: ReplicaSets = new Map();
  const entries = new Map<string, PlacedSegment>();
  const foreign = new Map<string, ForeignSegment>();
  const nodes = new Set<string>();
  const positions: PlacedPosition[] = [];
  const retiredRanges = new Set<string>();
  const expiredPurges = new Map<string, bigint>();
  const emptyRanges: RangeId[] = [];
  const firstRanges: RangeId[] = [];
  const heldTopics = new Set<string>();
  const warnings: string[] = [];
  let fetchTimes: readonly (bigint | null)[] | undefined;
  let isExcerpt = false;
  let isIncomplete = false;
  let isFromMinority = false;
  for (const { name, text } of sources) {
    const parsed = readTopics(
      topicsOf(name, typeof text === 'string' ? Buffer.from(text) : text),
      replicaSets,
    );
    warnings.push(...parsed.warnings.texts);
    fetchTimes ??= parsed.fetchTimes;
    isIncomplete ||= parsed.isIncomplete === true;
    isFromMinority ||= parsed.isFromMinority === true;
    isExcerpt ||= parsed.nodes.length > 0;
    for (const node of parsed.nodes) nodes.add(node);
    for (const position of parsed.positions) positions.push(position);
    for (const range of parsed.retiredRanges) retiredRanges.add(rangeKey(range));
    for (const range of parsed.expiredPurges) expiredPurges.set(rangeKey(range), range.purgePoint);
    for (const range of parsed.emptyRanges) emptyRanges.push(range);
    for (const range of parsed.firstRanges) firstRanges.push(range);
    for (const topic of parsed.heldTopics) heldTopics.add(topic);
    for (const segment of parsed.foreign) {
      foreign.set(segment.label, segment);
      for (const node of segment.replicaSet) nodes.add(node);
    }
    for (const segment of parsed.segments) {
      merge(entries, segment);
      for (const node of segment.entry.replicaSet) nodes.add(node);
    }
  }
  const placedSegments = [...entries.values()];
  refuseOverlaps(placedSegments);
  const segments = placedSegments
    .map(({ entry }) => withLegalHold(entry, heldTopics))
    .sort(compareSegmentIds);
  const byName = new Map<string, ListedSegment>();
  for (const segment of segments) byName.set(segment.name, segment);
  const gaps = unownedOffsets(segments);
  return {
    segments,
    byName,
    foreign: [...foreign.values()],
    nodes,
    ...(warnings.length > 0 && { warnings }),
    ...takenAtOf(fetchTimes),
    ...(isIncomplete && { isCurrent: false }),
    ...(isFromMinority && { isFromMinority }),
    ...(isExcerpt && { isExcerpt }),
    ...(retiredRanges.size > 0 && { retiredRanges }),
    ...(expiredPurges.size > 0 && { expiredPurges }),
    ...(emptyRanges.length > 0 && { emptyRanges }),
    ...firstRangesOf(firstRanges),
    ...(gaps.size > 0 && { unowned: gaps }),
    ...(positions.length > 0 && {
      positions: positionsBySegment(positions, segments, emptyRanges),
    }),
  };
}

function takenAtOf(times: readonly (bigint | null)[] = []): Pick<Snapshot, 'takenAt'> {
  return times.length > 0 && times.every((time) => time !== null)
    ? { takenAt: times.reduce(smaller) }
    : {};
}

/** If snapshots disagree about a topic, the lowest range counts, so that no listed range is below it. */
function firstRangesOf(ranges: readonly RangeId[]): Pick<Snapshot, 'firstRanges'> {
  const lowest = new Map<string, bigint>();
  for (const { topic, range } of ranges)
    lowest.set(topic, smaller(lowest.get(topic) ?? range, range));
  const firstRanges = new Map([...lowest].filter(([, range]) => range > 0n));
  return firstRanges.size > 0 ? { firstRanges } : {};
}

/** A hold in one snapshot also covers the segments of that topic that only another snapshot lists. */
export function withLegalHold(
  entry: ListedSegment,
  heldTopics: ReadonlySet<string>,
): ListedSegment {
  return heldTopics.has(entry.topic) ? { ...entry, legalHold: true } : entry;
}

function merge(entries: Map<string, PlacedSegment>, segment: PlacedSegment): void {
  const { name } = segment.entry;
  const existing = entries.get(name);
  if (!existing) {
    entries.set(name, segment);
  } else if (isSameSegment(existing.entry, segment.entry)) {
    entries.set(name, { ...existing, entry: mergeSegments(existing.entry, segment.entry) });
  } else {
    throw new InvalidInputError(
      `${segment.place.toString()}: expected consistent metadata for ${name}, found a conflict with ${existing.place.toString()}`,
    );
  }
}

export function isSameSegment(a: ListedSegment, b: ListedSegment): boolean {
  if (a.startOffset !== b.startOffset || a.replicaSet.join('/') !== b.replicaSet.join('/')) {
    return false;
  }
  if (a.state === 'active' || b.state === 'active') return a.state === b.state;

  // A snapshot that was saved by an earlier malachi can omit the lost offsets.
  const agreeOnLoss = !a.lost || !b.lost || isSameLoss(a.lost, b.lost);
  return a.length === b.length && a.byteSize === b.byteSize && agreeOnLoss;
}
