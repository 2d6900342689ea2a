/*
 * The one decision on a segment that is on disk but not in the metadata. A node deletes such a segment
 * after it starts. That is right for a leftover, and loses records if the metadata is old.
 *
 * Example: the metadata lists only s4, from offset 400, and records the deletion of s0 with 100 records.
 * If s0 is on n3 alone, that node was down when s0 expired, and a finding would be a false alarm. If n1,
 * n2 and n3 all have an s0 of 15 records and none has s4, the range has expired and begun again since the
 * metadata was saved. Calling that s0 a leftover would advise a start that deletes 15 live records.
 */
import { larger } from '../../basics/bigints.js';
import { addTo } from '../../basics/lists.js';
import { endOffset, type ListedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { parseSegmentName, rangeKey, type SegmentId } from '../../format/layout/names.js';
import { mayEndAt, NO_FILES, type ClusterFiles, type CopyFact } from './cluster-files.js';
import { isMajority } from '../../basics/majority.js';
import { countOtherExtents, startsWithin } from './deleted-copies.js';
import { futureNames } from './future-names.js';
import { deletedTopicTest } from './deleted-topics.js';

/**
 * - `leftover`: the segment or its topic was deleted, and a node has not removed its copy yet. See also `dangerous-leftovers.ts`.
 * - `older`: it has probably expired, but nothing confirms that
 * - `newer`: it may have been opened after the metadata was saved
 * - `topic`: its topic is not listed
 */
export type Unlisted = 'leftover' | 'older' | 'newer' | 'topic';

export class UnlistedSegments {
  readonly #snapshot: Snapshot;
  readonly #files: ClusterFiles;
  /** The segments of every listed range, oldest first. */
  readonly #ranges: Map<string, ListedSegment[]>;
  readonly #newestRanges = new Map<string, bigint>();
  /** By range, the segments on disk that come after every listed one, and the other unlisted ones. */
  readonly #later = new Map<string, string[]>();
  readonly #older = new Map<string, string[]>();
  readonly #mayHaveBegunAgain = new Map<string, boolean>();
  readonly #mayHaveAdvanced = new Map<string, boolean>();
  /** The nodes that have no segment, and should have none. */
  readonly #idleNodes: readonly string[];
  /** No node has any listed segment, so the empty volumes may be lost ones. */
  readonly #mayLackVolumes: boolean;
  #fewestReplicas = Infinity;
  readonly #newestSealTime: bigint;
  readonly #isFuture: (segment: string) => boolean;
  readonly #isOfDeletedTopic: (segment: string) => boolean;

  constructor(snapshot: Snapshot, files = NO_FILES) {
    const { segments, byName, emptyRanges = [] } = snapshot;
    this.#snapshot = snapshot;
    this.#files = files;
    this.#isFuture = futureNames(snapshot);
    this.#isOfDeletedTopic = deletedTopicTest(snapshot);
    this.#ranges = Map.groupBy(segments, rangeKey);
    for (const range of emptyRanges.map(rangeKey))
      if (!this.#ranges.has(range)) this.#ranges.set(range, []);
    for (const { topic, range } of [...segments, ...emptyRanges])
      this.#newestRanges.set(topic, larger(this.#newestRanges.get(topic) ?? range, range));
    for (const { replicaSet } of segments)
      this.#fewestReplicas = Math.min(this.#fewestReplicas, replicaSet.length);
    this.#newestSealTime = segments
      .flatMap((entry) => (entry.state === 'sealed' ? (entry.sealedAt ?? []) : []))
      .reduce(larger, 0n);
    const isWritten = (entry: ListedSegment): boolean =>
      entry.state === 'sealed' ? entry.length > 0n : files.copiesOf(entry.name).length > 0;
    this.#idleNodes = files.emptyNodes.filter(
      (node) => !segments.some((entry) => entry.replicaSet.includes(node) && isWritten(entry)),
    );
    this.#mayLackVolumes =
      files.emptyNodes.length > 0 &&
      segments.every(({ name }) => files.copiesOf(name).length === 0);
    for (const name of new Set(files.segments.filter((segment) => !byName.has(segment)))) {
      const id = parseSegmentName(name);
      if (id) addTo(this.#isOlder(id) ? this.#older : this.#later, rangeKey(id), name);
    }
  }

  /** `undefined` if the range is not listed. */
  listedIn(range: string): readonly ListedSegment[] | undefined {
    return this.#ranges.get(range);
  }

  /** Returns `null` for a listed segment and for an invalid name. */
  classify(segment: string): Unlisted | null {
    const id = this.#snapshot.byName.has(segment) ? null : parseSegmentName(segment);
    if (!id) return null;
    if (this.#isOfDeletedTopic(segment)) return 'leftover';
    // The result for the range is cached, whereas the one for the segment lists each copy.
    if (this.#hasBegunAgain(rangeKey(id)) && this.#isOnMostReplicas(segment, rangeKey(id)))
      return 'newer';
    if (this.fitsDeletion(segment)) {
      if (this.#snapshot.deleted?.get(segment)?.at(-1)?.isUncommitted) return 'older';
      return this.#mayBeWrittenAgain(segment) ? 'newer' : 'leftover';
    }
    if (this.#isLeftover(segment, id)) return 'leftover';
    if (!this.#newestRanges.has(id.topic)) return 'topic';
    return this.#isOlder(id) ? 'older' : 'newer';
  }

  #isOnMostReplicas(segment: string, range: string): boolean {
    const newest = this.#ranges.get(range)?.at(-1);
    const written = this.#files.copiesOf(segment).filter((copy) => copy.baseOffset() !== null);
    return newest !== undefined && isMajority(written.length, newest.replicaSet.length);
  }

  /**
   * Whether the Raft state is older than a restart of the range at segment 0. The order of the names
   * then says nothing. Most replicas must have a segment that fits no recorded deletion. Two nodes that
   * were down can leave such copies too, but they cannot also make the listed segments disappear.
   */
  #hasBegunAgain(range: string): boolean {
    const { deleted, retiredRanges } = this.#snapshot;
    if (!deleted || retiredRanges?.has(range)) return false;
    const isNew = (segment: string): boolean =>
      this.#isOnMostReplicas(segment, range) && !this.fitsDeletion(segment);
    const result =
      this.#mayHaveBegunAgain.get(range) ??
      (this.#ranges.get(range)?.every((entry) => this.#isGone(entry)) === true &&
        this.#older.get(range)?.some(isNew) === true);
    this.#mayHaveBegunAgain.set(range, result);
    return result;
  }

  /** Whether most replicas lack a listed segment, or have one of that name that starts elsewhere. */
  #isGone({ name, replicaSet, startOffset }: ListedSegment): boolean {
    const others = this.#files
      .copiesOf(name)
      .filter((copy) => (copy.baseOffset() ?? startOffset) !== startOffset);
    const nodes = [...this.#files.missingOn(name), ...others.map(({ node }) => node)];
    return isMajority(nodes.filter((node) => replicaSet.includes(node)).length, replicaSet.length);
  }

  #isOlder(id: SegmentId): boolean {
    if (this.#snapshot.retiredRanges?.has(rangeKey(id))) return true;
    const listed = this.#ranges.get(rangeKey(id));
    if (!listed) return id.range < (this.#newestRanges.get(id.topic) ?? id.range);
    return id.segment < (listed.at(-1) ?? id).segment;
  }

  /** The rules for a segment whose deletion is not recorded. They need a complete list. */
  #isLeftover(segment: string, id: SegmentId): boolean {
    const { retiredRanges, isCurrent, isExcerpt } = this.#snapshot;
    if (isCurrent === false || isExcerpt) return false;
    // A retired range gets no new segment.
    if (retiredRanges?.has(rangeKey(id))) return true;
    const listed = this.#ranges.get(rangeKey(id));
    if (!listed) return false;
    if (this.#outlivedDeletion(segment)) return false;
    const [oldest] = listed;
    if (oldest && id.segment < oldest.segment && this.#isStillStored(oldest))
      return isCurrent === true || !this.#mayHideFault(segment, listed);
    if (this.#fitsGap(segment, id, listed)) return true;
    // Raft state would have recorded the deletion.
    if (isCurrent) return false;
    if (!this.#isOlder(id)) return !this.#hasAdvanced(rangeKey(id));
    if (oldest && this.#mayLackVolumes) return false;
    // Retention can delete a segment before its predecessor. One that every replica has was not deleted.
    const isInGap = oldest && oldest.segment < id.segment;
    return isInGap
      ? this.#mostCopiesOf(segment) < oldest.replicaSet.length
      : this.isOnMinority(segment);
  }

  /**
   * For a segment before the oldest listed one: whether every replica has it, and a copy is faulty. A deletion would
   * have reached some replica, so only the order of the names suggests an expiry. That hint must not hide a fault.
   *
   * Example: the snapshot omits s0, and the copy on n2 is corrupt. If all three copies were sound, nothing would be
   * hidden, and a snapshot that was saved just after the inventories or the backup would explain them.
   */
  #mayHideFault(segment: string, listed: readonly ListedSegment[]): boolean {
    const copies = this.#files.copiesOf(segment);
    // A single copy can be that of a node that was down.
    const isOnEveryReplica =
      copies.length > 1 && listed.every(({ replicaSet }) => replicaSet.length <= copies.length);
    if (!isOnEveryReplica) return false;

    const differIn = (fact: CopyFact): boolean =>
      new Set(copies.flatMap((copy) => copy[fact]() ?? [])).size > 1;
    // Sizes also differ by blank tails, but they spare equal copies the read of their ends.
    return (
      this.#files.hasCorruptCopy?.(segment) === true ||
      (differIn('logicalBytes') && differIn('endOffset'))
    );
  }

  /**
   * Whether the segment fits between two listed ones, of which the later is still stored. A TTL deletes such a segment
   * while older ones stay. Old metadata would instead lack the newest segments.
   *
   * Example: s0 ends at offset 5, s3 starts at 15, and the unlisted s1 starts at 5. An s1 that started at offset 20
   * would belong to a range that has begun again.
   */
  #fitsGap(segment: string, id: SegmentId, listed: readonly ListedSegment[]): boolean {
    // The copies contradict a recorded deletion, or `fitsDeletion` would have accepted them.
    if (this.#snapshot.deleted?.has(segment)) return false;
    const previous = listed.findLast((entry) => entry.segment < id.segment);
    const next = listed.find((entry) => entry.segment > id.segment);
    const gap = previous && this.#snapshot.unowned?.get(previous.name);
    if (!gap || !next || !this.#isStillStored(next)) return false;
    return this.#files.copiesOf(segment).every((copy) => {
      const start = copy.baseOffset() ?? gap.first;
      return gap.first <= start && start <= gap.last;
    });
  }

  /**
   * Whether all replicas of the deleted entry have a copy. Unless they all crashed first, the deletion has reached
   * one of them, so the name may be in use again.
   */
  #outlivedDeletion(segment: string): boolean {
    const holders = this.#files.copiesOf(segment).map(({ node }) => node);
    const deletion = this.#snapshot.deleted?.get(segment)?.at(-1);
    return deletion?.replicaSet.every((node) => holders.includes(node)) === true;
  }

  /** A node that was down may have a short or overrun copy. If most replicas do, the name is in use again. */
  fitsDeletion(segment: string): boolean {
    const deletions = this.#snapshot.deleted?.get(segment);
    if (!deletions || this.#isWrittenLater(segment)) return false;
    const copies = this.#files.copiesOf(segment);
    const replicas = Math.min(
      this.#witnessesOf(segment).length,
      ...deletions.map(({ replicaSet }) => replicaSet.length),
    );
    return (
      copies.every((copy) => deletions.some((deletion) => startsWithin(copy, deletion))) &&
      // The ends take a full read, which a minority of copies does not need.
      (!isMajority(copies.length, replicas) ||
        !isMajority(countOtherExtents(copies, deletions), replicas))
    );
  }

  /**
   * Whether a write quorum has records from after the metadata, under a name that the range can reuse.
   * Example: an old ra/ ends with the deletion of s0, and a daily job has since written a new s0 of the same size,
   * perhaps on other nodes. Only the timestamps question the deletion then, and the copies must not be removed.
   *
   * @param unknownCopies the number of further nodes that may have such records.
   */
  #isWrittenLater(segment: string, unknownCopies = 0): boolean {
    const { changedAt = null, deleted } = this.#snapshot;
    const deletion = deleted?.get(segment)?.at(-1);
    if (!deletion || changedAt === null || !this.#isFuture(segment)) return false;
    const later = this.#files
      .copiesOf(segment)
      .filter((copy) => (copy.firstIntactTimestamp() ?? changedAt) > changedAt);
    // A fast clock also makes leftovers look new. Copies with different first records form no quorum.
    const times = later.map((copy) => copy.firstTimestamp());
    return times.some((time) => {
      const { length } = times.filter((other) => (other ?? time) === time);
      return isMajority(length + unknownCopies, deletion.replicaSet.length);
    });
  }

  /**
   * For copies that fit a committed deletion: whether an old ra/ and a new segment of that name explain them too. Only
   * a producer's clock could then tell them apart, so the operator decides.
   *
   * Example: 20 records were deleted, n1 has 50, and n2 is lost. Either n1 was down with an overrun, or the range has
   * begun again and n1 has the last copy of 50 acknowledged records. If every replica has 20 records, either all nodes
   * crashed before they deleted them, or a periodic job has written 20 new ones.
   */
  #mayBeWrittenAgain(segment: string): boolean {
    const { nodes, deleted, isFromMinority } = this.#snapshot;
    const deletions = deleted?.get(segment) ?? [];
    const replicas = deletions.at(-1)?.replicaSet.length;
    // No copy is removed on the word of a minority.
    if (replicas === undefined || isFromMinority || !this.#isFuture(segment)) return false;

    const unknownCopies = nodes.difference(new Set(this.#witnessesOf(segment))).size;
    if (this.#isWrittenLater(segment, unknownCopies)) return true;
    const isOnEveryReplica = this.#outlivedDeletion(segment);
    if (!isOnEveryReplica && unknownCopies === 0) return false;
    if (!this.#mayBeNext(segment)) return false;
    if (isOnEveryReplica) return true;

    const newCopies = countOtherExtents(this.#files.copiesOf(segment), deletions);
    return newCopies > 0 && isMajority(newCopies + unknownCopies, replicas);
  }

  /** Whether a copy has records from where its range would continue. An empty range begins again with s0, at offset 0. */
  #mayBeNext(segment: string): boolean {
    if (this.#startTimesOf(segment).length === 0) return false;
    const newest = this.#newestListedBeside(segment);
    if (newest) return this.#continues(newest, segment);
    const copies = this.#files.copiesOf(segment);
    return (
      parseSegmentName(segment)?.segment === 0n && copies.some((copy) => copy.baseOffset() === 0n)
    );
  }

  /** If a later listed segment is gone too, its range may have expired and begun again at segment 0. */
  #isStillStored(entry: ListedSegment): boolean {
    const hasCopy = this.#files.copiesOf(entry.name).length > 0;
    const isActive = entry.state === 'active';
    if (this.#snapshot.isCurrent) return hasCopy || isActive;
    return hasCopy && (isActive || !isMostlyMissing(entry, this.#files));
  }

  /** The nodes whose volumes show whether they had the segment. A lost volume does not. */
  #witnessesOf(segment: string): string[] {
    const holders = this.#files.copiesOf(segment).map(({ node }) => node);
    return [...holders, ...this.#files.missingOn(segment), ...this.#idleNodes];
  }

  /** The number of copies; `Infinity` if a node is not given or has lost its volume. */
  #mostCopiesOf(segment: string): number {
    const witnesses = this.#witnessesOf(segment);
    const isKnown = [...this.#snapshot.nodes].every((node) => witnesses.includes(node));
    return isKnown && witnesses.length > 0 ? this.#files.copiesOf(segment).length : Infinity;
  }

  /** Whether too few nodes have the segment for a write to have been acknowledged. */
  isOnMinority(segment: string): boolean {
    const replicas = Math.min(this.#fewestReplicas, this.#witnessesOf(segment).length);
    return !isMajority(this.#mostCopiesOf(segment), replicas);
  }

  /** Whether enough of the given nodes have the segment for a write to have been acknowledged. */
  isOnMajority(segment: string): boolean {
    const replicas = this.#newestListedBeside(segment)?.replicaSet.length;
    return isMajority(this.#files.copiesOf(segment).length, replicas ?? this.#fewestReplicas);
  }

  /**
   * Like `isOnMajority`, but the nodes that were not read may complete the quorum. A segment that continues the newest
   * listed one may be live, whatever its producer's clock says. Otherwise only the age of the records tells a live
   * segment from a leftover.
   */
  mayBeOnMajority(segment: string): boolean {
    if (this.isOnMajority(segment)) return true;
    if (this.isOnMinority(segment)) return false;

    if (this.#newestListedBeside(segment) && this.#mayBeNext(segment)) return true;

    const earliest = this.#earliestLiveStart(segment);
    return this.#startTimesOf(segment).some((time) => time >= earliest);
  }

  /**
   * The earliest time at which an unlisted segment can start if it is live; 0 if nothing limits that time.
   * A live segment starts no earlier than the newest listed segment of its range.
   *
   * An empty range has no record to compare with, so the newest seal is used, although it comes from another clock.
   * Example: a range has expired completely, n3 still has its s0, and n1 is lost. That s0 predates the newest seal.
   */
  #earliestLiveStart(segment: string): bigint {
    const id = parseSegmentName(segment);
    const listed = id && this.#ranges.get(rangeKey(id));
    if (!listed) return 0n;
    const newest = listed.at(-1);
    if (!newest) return this.#newestSealTime;
    return this.#startTimesOf(newest.name).reduce(larger, 0n);
  }

  /** The newest listed segment of the same range. */
  #newestListedBeside(segment: string): ListedSegment | undefined {
    const id = parseSegmentName(segment);
    return id ? this.#ranges.get(rangeKey(id))?.at(-1) : undefined;
  }

  /** The time of the first intact record of each copy. */
  #startTimesOf(segment: string): bigint[] {
    return this.#files.copiesOf(segment).flatMap((copy) => copy.firstIntactTimestamp() ?? []);
  }

  /** Whether any segment after the listed ones may be live. All of them then stay findings. */
  #hasAdvanced(range: string): boolean {
    const result =
      this.#mayHaveAdvanced.get(range) ??
      this.#later.get(range)?.some((segment) => this.mayBeLive(segment)) ??
      true;
    this.#mayHaveAdvanced.set(range, result);
    return result;
  }

  /** Whether the files suggest that the cluster wrote a segment: a write quorum may have it, or it continues a listed topic. */
  mayBeLive(segment: string): boolean {
    if (!this.isOnMinority(segment)) return true;

    const id = parseSegmentName(segment);
    if (!id || !this.#newestRanges.has(id.topic)) return false;

    const newest = this.#newestListedBeside(segment);
    return newest ? this.#continues(newest, segment) : this.#beginsRange(segment);
  }

  /** Whether this may be the first write to an empty range. An expired segment predates the newest listed seal. */
  #beginsRange(segment: string): boolean {
    if (parseSegmentName(segment)?.segment !== 0n) return false;
    return this.#files.copiesOf(segment).some((copy) => {
      const time = copy.baseOffset() === 0n ? copy.firstIntactTimestamp() : null;
      return time !== null && time >= this.#newestSealTime;
    });
  }

  /** A backup of running nodes can have the next segment on one node only. */
  #continues(newest: ListedSegment, segment: string): boolean {
    const starts = this.#files.copiesOf(segment).flatMap((copy) => copy.baseOffset() ?? []);
    if (newest.state === 'sealed') return starts.includes(endOffset(newest));
    // A copy whose first record is not the primary's may itself be a leftover.
    const copies = this.#files.copiesOf(newest.name);
    const first = copies.find(({ node }) => node === newest.primary)?.firstTimestamp() ?? null;
    const related = copies.filter(
      (copy) => first === null || (copy.firstTimestamp() ?? first) === first,
    );
    return starts.some(
      (start) => start === newest.startOffset || related.some((copy) => mayEndAt(copy, start)),
    );
  }
}

export function isMostlyMissing({ name, replicaSet }: ListedSegment, files: ClusterFiles): boolean {
  const missing = files.missingOn(name).filter((node) => replicaSet.includes(node));
  return isMajority(missing.length, replicaSet.length);
}
