/*
 * Finds the overruns that the files show although the metadata has no seal for them. Example: a snapshot from before
 * a failover lists s3 as active. n1 and n2 have it up to offset 73, where an unlisted s4 starts, and n3 has it up to 76.
 * Only the seal can justify a truncation, so such a copy is reported, but never planned.
 * The search covers only segments whose copies differ. It misses an overrun that is equal on all replicas.
 */
import { compareBigints, larger, smaller } from '../../basics/bigints.js';
import type { Interruptible } from '../../basics/interruptible.js';
import { itemAt } from '../../basics/lists.js';
import { isMajority } from '../../basics/majority.js';
import { partitionPoint } from '../../basics/search.js';
import type { NodeCopies } from '../../documents/inventory.js';
import { parseSegmentName, rangeKey, type SegmentId } from '../../format/layout/names.js';
import type { CopyName } from '../overruns/orphaned-fence.js';
import type { SealEvidence } from './authorize.js';
import { MetadataCheck } from './check-metadata.js';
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
  if (!check?.isOutdated()) return [];

  // A Raft majority has the seals themselves, which `hiddenBySnapshot` compares. But it can be as old as a snapshot,
  // for example if every ra/ was restored from last week's backup.
  const raft = own.kind === 'majority' ? own.snapshot : null;
  if (raft && raft !== snapshot && !new MetadataCheck(raft, files).isOutdated()) return [];

  // The kind `topic` means that the whole topic is unlisted. An excerpt omits topics on purpose, but any other
  // outdated snapshot may predate the topic.
  const isNewer = (segment: string): boolean => {
    const kind = check.classify(segment);
    return kind === 'newer' || (kind === 'topic' && !snapshot?.isExcerpt);
  };
  const newerNames = new Set([...new Set(files.segments)].filter(isNewer));
  const newer = new NewerSegments([...newerNames], files);

  // An expired segment may happen to start where a lagging copy ends, so `--trust-metadata` skips this check.
  const isListed = (name: string): boolean => check.classify(name) === null;
  const candidates = unsealed
    .filter((name) => !trusted.includes(name))
    .filter((name) => raft?.byName.get(name)?.state !== 'sealed')
    .filter((name) => newerNames.has(name) || isListed(name))
    .flatMap(withId)
    .filter((id) => newer.hasAnyAfter(id));

  const found: HiddenOverrun[] = [];
  for (const [position, { name, ...id }] of candidates.entries()) {
    yield position;
    const copies = files.copiesOf(name);
    const sizeOf = (copy: CopyProbe) =>
      measured.get(copy.node)?.get(name)?.storedBytes ?? copy.logicalBytes();
    if (!mayDiffer(copies, sizeOf)) continue;

    const next = newer.firstWrittenAfter(id);
    if (next === null) continue;

    for (const overrun of findOverrunCopies(copies, files.copiesOf(next)))
      found.push({ ...overrun, segment: name, next });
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
    this.#all = Map.groupBy(sorted, rangeKey);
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
    const hasStart = ({ name }: NamedSegment) =>
      baseOffsetsOf(this.#files.copiesOf(name)).length > 0;
    const written = this.#written.get(range) ?? this.#all.get(range)?.filter(hasStart) ?? [];
    this.#written.set(range, written);
    return firstAfter(id, written);
  }
}

function firstAfter({ segment }: SegmentId, sorted: readonly NamedSegment[]): string | null {
  const at = partitionPoint(sorted.length, (index) => itemAt(sorted, index).segment <= segment);
  return sorted[at]?.name ?? null;
}

function baseOffsetsOf(copies: readonly CopyProbe[]): bigint[] {
  return copies.flatMap((copy) => copy.baseOffset() ?? []);
}

function withId(name: string): NamedSegment[] {
  const id = parseSegmentName(name);
  return id ? [{ ...id, name }] : [];
}

/** The copies that have records at the offsets of the next segment, if that segment continues their history. */
function findOverrunCopies(
  copies: readonly CopyProbe[],
  nextCopies: readonly CopyProbe[],
): Pick<HiddenOverrun, 'replica' | 'offset'>[] {
  const nextBaseOffsets = baseOffsetsOf(nextCopies);
  // A running node may have deleted the next segment since it was found.
  if (nextBaseOffsets.length === 0) return [];

  return copies.flatMap((copy) => {
    const baseOffset = copy.baseOffset();
    const history = historyOf(copy, copies);
    const seal = presumeSeal(history, nextBaseOffsets);

    // A segment cannot be sealed before its own start. If the start is unknown, no seal can be presumed.
    if (baseOffset === null || baseOffset > seal.endOffset) return [];
    if (!mayExceed(copy, seal.endOffset)) return [];

    // Names are reused, so the next segment must continue the copy's history. Either the offsets or the timestamps
    // must show that. Example: a range has begun again, and its active s0 has 60 records on n1 and n2. n3 lags, and
    // still has last month's s1 from offset 10. Nothing is overrun.
    const overrun = { replica: copy.node, offset: seal.endOffset };
    const longerCount = history.copies.filter((other) => mayExceed(other, seal.endOffset)).length;

    // A seal is at the end of some replica. A seal at the base offset may come from a replica without a log file.
    const mayBeReplicaEnd = seal.isEndOfCopy || seal.endOffset === baseOffset;
    // The offsets fit a failover, which keeps every record that a majority has.
    if (mayBeReplicaEnd && !isMajority(longerCount, history.copies.length)) return overrun;

    if (!nextCopies.every((next) => isKnownToBeNoOlder(next, history))) return [];

    // If every copy of this history is longer, the next segment may continue another history. Example: n1 and n2 have
    // s0 up to offset 60, n3 has another s0 up to offset 10, and s1 starts at 10.
    const hasOtherHistory = history.copies.length < copies.length;
    if (hasOtherHistory && longerCount === history.copies.length) return [];

    return overrun;
  });
}

/** The copies of a segment that may start with the same record. */
interface History {
  /** `null` if unknown, for example because the first record is corrupt. */
  readonly firstTimestamp: bigint | null;
  readonly copies: readonly CopyProbe[];
}

/** A copy whose first timestamp is unknown may belong to any history. */
function historyOf(copy: CopyProbe, copies: readonly CopyProbe[]): History {
  const firstTimestamp = copy.firstTimestamp();
  if (firstTimestamp === null) return { firstTimestamp, copies };

  const mayMatch = (other: CopyProbe): boolean => {
    const otherTimestamp = other.firstTimestamp();
    return otherTimestamp === null || otherTimestamp === firstTimestamp;
  };
  return { firstTimestamp, copies: copies.filter(mayMatch) };
}

interface PresumedSeal {
  readonly endOffset: bigint;
  /** Whether a copy of the history ends there, or may have before its tail became corrupt. */
  readonly isEndOfCopy: boolean;
}

/**
 * A segment is sealed where the next one starts. The copies of the next segment disagree about that offset if one is a
 * leftover, or has lost its first file. An offset at which a copy ends is then preferred, and otherwise the highest.
 * Example: the copies of s1 start at 10 and 13. If those of s0 end at 10 and 14, the seal is at 10.
 */
function presumeSeal({ copies }: History, nextBaseOffsets: readonly bigint[]): PresumedSeal {
  const matching = nextBaseOffsets.filter((offset) =>
    copies.some((copy) => mayEndAt(copy, offset)),
  );
  if (matching.length > 0) return { endOffset: matching.reduce(larger), isEndOfCopy: true };
  return { endOffset: nextBaseOffsets.reduce(larger), isEndOfCopy: false };
}

/** Whether a copy of the next segment is no older than the history, apart from clock skew. */
function isKnownToBeNoOlder(next: CopyProbe, { firstTimestamp }: History): boolean {
  const nextTimestamp = next.firstIntactTimestamp();
  if (firstTimestamp === null || nextTimestamp === null) return false;
  return nextTimestamp + CLOCK_SKEW_MS >= firstTimestamp;
}

/**
 * Whether the copies may have different records, judged by their sizes and a sample of each. This saves a full read
 * of the usual copies, which differ at most in preallocated space.
 *
 * A sample is `null` until its host supplies it. It then counts as equal, so that no full read is requested. The
 * check runs again when the sample arrives.
 */
function mayDiffer(
  copies: readonly CopyProbe[],
  sizeOf: (copy: CopyProbe) => bigint | null,
): boolean {
  const sizes = copies.flatMap((copy) => sizeOf(copy) ?? []);
  if (sizes.length < 2) return false;

  const smallestSize = sizes.reduce(smaller);
  return copies.some((copy) => {
    // If even the smallest copy ends in blank space, the sizes say nothing about the records.
    if (sizeOf(copy) === smallestSize) return copy.looksPreallocated?.() === true;

    // Without the files there is no sample, so the further bytes may be records.
    if (!copy.looksBlankFrom) return true;

    return copy.looksBlankFrom(smallestSize) === false;
  });
}

export function hiddenOverrunText({ segment, replica, next, offset }: HiddenOverrun): string {
  return `${segment} may have been sealed since the metadata was saved: its copy on ${replica} has records from offset ${offset}, where ${next} starts`;
}
