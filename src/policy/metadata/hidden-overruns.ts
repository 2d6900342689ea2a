/*
 * Finds the overruns that the files show although the metadata has no seal for them. Example: a snapshot from before
 * a failover lists s3 as active. n1 and n2 have it up to offset 73, where an unlisted s4 starts, and n3 has it up to 76.
 * Only the seal can justify a truncation, so such a copy is reported, but never planned.
 */
import { compareBigints, larger, smaller } from '../../basics/bigints.js';
import type { Interruptible } from '../../basics/interruptible.js';
import { groupBy, itemAt } from '../../basics/lists.js';
import { isMajority } from '../../basics/majority.js';
import { partitionPoint } from '../../basics/search.js';
import type { NodeCopies } from '../../control-plane/inventory.js';
import { parseSegmentName, rangeKey, type SegmentId } from '../../format/layout/names.js';
import type { CopyName } from '../seal/orphaned-fence.js';
import type { SealEvidence } from './authorize.js';
import { CLOCK_SKEW_MS, mayExceed } from './check-seal.js';
import { mayEndAt, type ClusterFiles, type CopyProbe } from './cluster-files.js';

export interface HiddenOverrun extends CopyName {
  /** The next segment on disk, and its first offset. */
  readonly next: string;
  readonly offset: bigint;
}

/** By node, the copies whose logical size the command has already measured. */
export type MeasuredSizes = ReadonlyMap<string, NodeCopies['copies']>;

/**
 * Yields before each segment, because copies that differ are read in full.
 *
 * @param unsealed the segments to check, which the metadata lists as active or not at all.
 * @param measured saves a second full read of each batch file that has no manifest.
 */
export function* findHiddenOverruns(
  { snapshot, own, check, files, trusted }: SealEvidence,
  unsealed: readonly string[],
  measured: MeasuredSizes = new Map(),
): Interruptible<HiddenOverrun[]> {
  // A Raft majority has the seals themselves, which `hiddenBySnapshot` compares.
  if (own.kind === 'majority' || !check?.isOutdated()) return [];
  // A current snapshot or an excerpt omits a topic on purpose. An outdated snapshot may predate it.
  const isNewer = (segment: string): boolean => {
    const kind = check.classify(segment);
    return kind === 'newer' || (kind === 'topic' && !snapshot?.isExcerpt);
  };
  const newerNames = new Set([...new Set(files.segments)].filter(isNewer));
  const newer = new NewerSegments([...newerNames], files);
  // A leftover can fit a lagging copy by chance, so the operator can overrule this check.
  const candidates = unsealed
    .filter((name) => !trusted.includes(name))
    .filter((name) => newerNames.has(name) || check.classify(name) === null)
    .flatMap(withId)
    .filter((id) => newer.hasAnyAfter(id));
  const found: HiddenOverrun[] = [];
  for (const [position, { name, ...id }] of candidates.entries()) {
    yield position;
    const copies = files.copiesOf(name);
    const sizeOf = (copy: CopyProbe) =>
      measured.get(copy.node)?.get(name)?.storedBytes ?? copy.logicalBytes();
    const next = mayDiffer(copies, sizeOf) ? newer.firstWrittenAfter(id) : null;
    if (next === null) continue;
    for (const copy of overlapping(copies, files.copiesOf(next)))
      found.push({ ...copy, segment: name, next });
  }
  return found;
}

type NamedSegment = SegmentId & { readonly name: string };

/** The segments on disk that are newer than the metadata, by range and in order. */
class NewerSegments {
  readonly #files: ClusterFiles;
  readonly #all: ReadonlyMap<string, readonly NamedSegment[]>;
  readonly #written = new Map<string, readonly NamedSegment[]>();

  constructor(names: readonly string[], files: ClusterFiles) {
    const sorted = names.flatMap(withId).sort((a, b) => compareBigints(a.segment, b.segment));
    this.#all = groupBy(sorted, rangeKey);
    this.#files = files;
  }

  /** Decides by the names alone. */
  hasAnyAfter(id: SegmentId): boolean {
    return firstAfter(id, this.#all.get(rangeKey(id)) ?? []) !== null;
  }

  /**
   * A segment that was sealed without records has no log file, and so no start. Each range is filtered once:
   * until the hosts respond, no start is known, and a search from each segment would visit all later ones.
   */
  firstWrittenAfter(id: SegmentId): string | null {
    const range = rangeKey(id);
    const hasStart = ({ name }: NamedSegment) => startsOf(this.#files.copiesOf(name)).length > 0;
    const written = this.#written.get(range) ?? this.#all.get(range)?.filter(hasStart) ?? [];
    this.#written.set(range, written);
    return firstAfter(id, written);
  }
}

function firstAfter({ segment }: SegmentId, sorted: readonly NamedSegment[]): string | null {
  const at = partitionPoint(sorted.length, (index) => itemAt(sorted, index).segment <= segment);
  return sorted[at]?.name ?? null;
}

function startsOf(copies: readonly CopyProbe[]): bigint[] {
  return copies.flatMap((copy) => copy.baseOffset() ?? []);
}

function withId(name: string): NamedSegment[] {
  const id = parseSegmentName(name);
  return id ? [{ ...id, name }] : [];
}

/**
 * Names are reused, so the next segment must continue the copy's history. Either it is no older, or the offsets fit
 * a failover: a copy ends at its start, and no majority is longer. Example: a range has begun again, and its active
 * s0 has 60 records on n1 and n2. n3 lags, and still has last month's s1 from offset 10. Nothing is overrun.
 */
function overlapping(copies: readonly CopyProbe[], next: readonly CopyProbe[]) {
  // The starts differ if a copy is a leftover, or has lost its first file.
  const starts = startsOf(next);
  // A running node may have deleted the next segment since it was found.
  if (starts.length === 0) return [];
  return copies.flatMap((copy) => {
    const [base, time] = [copy.baseOffset(), copy.firstTimestamp()];
    const related = copies.filter(
      (other) => time === null || (other.firstTimestamp() ?? time) === time,
    );
    const exact = starts.filter((start) => related.some((other) => mayEndAt(other, start)));
    const offset = (exact.length > 0 ? exact : starts).reduce(larger);
    const exceeds = (other: CopyProbe): boolean => mayExceed(other, { endOffset: offset });
    if (base === null || base > offset || !exceeds(copy)) return [];
    const isLater = (other: CopyProbe): boolean => {
      const nextTime = other.firstIntactTimestamp();
      return time !== null && nextTime !== null && nextTime + CLOCK_SKEW_MS >= time;
    };
    const longer = related.filter(exceeds).length;
    const fitsFailover =
      (exact.length > 0 || base === offset) && !isMajority(longer, related.length);
    const mayFollowOtherHistory = longer === related.length && related.length < copies.length;
    const isContinued = fitsFailover || (next.every(isLater) && !mayFollowOtherHistory);
    return isContinued ? { replica: copy.node, offset } : [];
  });
}

/**
 * Saves a full read of the usual copies, which differ at most in preallocated space. A sample that a host has yet to
 * supply is no difference: the check is repeated with it, and by then a full read would have been requested.
 */
function mayDiffer(
  copies: readonly CopyProbe[],
  sizeOf: (copy: CopyProbe) => bigint | null,
): boolean {
  const sizes = copies.flatMap((copy) => sizeOf(copy) ?? []);
  if (sizes.length < 2) return false;
  const size = sizes.reduce(smaller);
  return copies.some((copy) => {
    // If even the smallest copy ends in blank space, the sizes say nothing about the records.
    if (sizeOf(copy) === size) return copy.looksPreallocated?.() === true;
    return !copy.looksBlankFrom || copy.looksBlankFrom(size) === false;
  });
}

export function hiddenOverrunText({ segment, replica, next, offset }: HiddenOverrun): string {
  return `${segment} may have been sealed since the metadata was saved: its copy on ${replica} has records from offset ${offset}, where ${next} starts`;
}
