/* Answers the inference's questions about the copies of a segment. */
import { larger, smaller } from '../../../basics/bigints.js';
import { addTo, itemAt } from '../../../basics/lists.js';
import { MIN_FRAME_BYTES } from '../../../format/frame/frame.js';
import type { Term } from '../../../format/raft/term.js';
import { countOffsets, intersectRanges, mergeRanges } from '../../../basics/offset-ranges.js';
import {
  groupByHistory,
  startsAnotherHistory,
  type FirstRecord,
} from '../../segment/proof/first-records.js';
import { UNKNOWN_FACTS, type ClusterFiles } from '../../metadata/cluster-files.js';
import type { HistoryChoice } from '../../advice/plan/plan.js';
import { DONOR, type ByNode, type CopyEvidence, type Extent } from './evidence.js';
import type { RangeFacts } from './range-history.js';
import { measurableExtent, type SealExtent } from './seals.js';
import type { TiedHistory } from './ties.js';
import type { RangeTrace, SegmentTrace, TopicTrace } from './segment-trace.js';
import { isMajority, overlapsEveryMajority } from '../../../basics/majority.js';

const REPLICA_SERVER = 'Elixir.Malachi.LogReplication';
/** The server's default replication factor. */
const USUAL_REPLICAS = 3;

export const replicaOf = (node: string): Term => ({ tuple: [REPLICA_SERVER, node] });

type NodeCopy = CopyEvidence & { readonly node: string; readonly first: FirstRecord | null };

function firstRecordOf({ start, firstTimestamp }: CopyEvidence): FirstRecord | null {
  return firstTimestamp === null ? null : { offset: start, identity: firstTimestamp };
}

const isUnidentified = ({ first, start, end }: NodeCopy): boolean => first === null && end > start;

function withMostCopies(histories: readonly NodeCopy[][]): NodeCopy[][] {
  return histories.filter(({ length }) => length === histories[0]?.length);
}

function heldBy(histories: readonly NodeCopy[][], nodes: readonly string[]): NodeCopy[][] {
  return histories.filter((history) => history.some(({ node }) => nodes.includes(node)));
}

function furthestExtent(copies: readonly NodeCopy[], start: bigint, end: bigint): Extent {
  const isFurther = (a: Extent, b: Extent): boolean =>
    a.end === b.end ? a.bytes > b.bytes : a.end > b.end;
  return copies
    .filter((copy) => copy.start === start)
    .flatMap(({ extents }) => extents)
    .reduce((best, extent) => (extent.end <= end && isFurther(extent, best) ? extent : best), {
      end: start,
      bytes: 0n,
    });
}

export class Copies {
  readonly lostVolumes: number;
  readonly #bySegment = new Map<string, NodeCopy[]>();
  readonly #nodes: readonly string[];
  readonly #stocked: readonly string[];
  readonly #usualReplicas: number;
  readonly #prefer: readonly HistoryChoice[];

  /** @param evidence has an entry for every node whose volume was read. */
  constructor(evidence: ByNode<CopyEvidence>, prefer: readonly HistoryChoice[] = []) {
    this.#prefer = prefer;
    this.#nodes = [...evidence.keys()].filter((node) => node !== DONOR).sort();
    this.#stocked = this.#nodes.filter((node) => evidence.get(node)?.length);
    this.lostVolumes = this.#nodes.length - this.#stocked.length;
    for (const node of [...this.#nodes, DONOR])
      for (const copy of evidence.get(node) ?? [])
        addTo(this.#bySegment, copy.segment, { ...copy, node, first: firstRecordOf(copy) });
    const most = [...this.#bySegment.values()].reduce(
      (max, { length }) => Math.max(max, length),
      0,
    );
    this.#usualReplicas = most > 0 ? Math.min(most, USUAL_REPLICAS) : USUAL_REPLICAS;
  }

  /** A donor's copy counts only while the segment's trace includes it. */
  #of({ name, diskStart }: SegmentTrace): readonly NodeCopy[] {
    return diskStart === null ? [] : (this.#bySegment.get(name) ?? []);
  }

  /**
   * The copies that define a segment's seal and primary. Omits those that contradict the history that the
   * operator prefers, or else the one that most copies share. Example: n1 and n2 have three records, and n3
   * has six of an expired segment of that name. A seal from the longest copy would rule out the live records.
   *
   * @param members the listed replicas, which decide a tie.
   */
  #live(segment: SegmentTrace, members: readonly string[] = []): readonly NodeCopy[] {
    const chosen = this.#candidates(segment, members).flat();
    const firstRecords = chosen.flatMap(({ first }) => first ?? []);
    return this.#of(segment)
      .filter(({ node }) => !segment.rejectedOn?.includes(node))
      .filter(({ first }) => !first || !startsAnotherHistory(first, firstRecords));
  }

  /** The histories at the segment's start, the one with the most copies first. */
  #histories(segment: SegmentTrace): NodeCopy[][] {
    return groupByHistory(this.#of(segment).filter(({ start }) => start === segment.diskStart));
  }

  /** The histories that may be live. Several are a tie. */
  #candidates(segment: SegmentTrace, members: readonly string[]): NodeCopy[][] {
    const histories = this.#histories(segment);
    const largest = withMostCopies(histories);
    const choices = [heldBy(histories, this.#preferred(segment)), heldBy(largest, members)];
    return choices.find(({ length }) => length > 0) ?? largest;
  }

  /** The tied histories, if a seal at `end` cannot fit them all and the operator has not chosen. */
  tiedAt(segment: SegmentTrace, end: bigint, members: readonly string[]): TiedHistory[] {
    const histories = this.#candidates(segment, members);
    if (this.#preferred(segment).length > 0) return [];
    const seals = histories.map((history) =>
      furthestExtent(history, itemAt(history, 0).start, end),
    );
    if (new Set(seals.map((seal) => `${seal.end} ${seal.bytes}`)).size < 2) return [];
    return histories.map((history) => ({
      nodes: history.map(({ node }) => node),
      records: history.map(({ offsets }) => countOffsets(offsets)).reduce(larger),
    }));
  }

  /** The copies that lose a tie by the operator's choice, or that continue such a copy. */
  #rejected(segment: SegmentTrace): readonly NodeCopy[] {
    const tied = withMostCopies(this.#histories(segment));
    const [chosen] = heldBy(tied, this.#preferred(segment));
    const losers = chosen ? tied.filter((history) => history !== chosen).flat() : [];
    return this.#of(segment).filter(
      (copy) => losers.includes(copy) || segment.rejectedOn?.includes(copy.node),
    );
  }

  /** The nodes whose copy continues a rejected copy of `previous`, at an offset where no other copy starts or ends. */
  continuingRejected(segment: SegmentTrace, previous: SegmentTrace): string[] {
    if (this.#prefer.length === 0) return [];
    const rejected = this.#rejected(previous);
    const continues = ({ node, start }: NodeCopy): boolean =>
      rejected.some((copy) => copy.node === node && copy.end === start) &&
      !this.#preferred(segment).includes(node);
    const isConfirmed = (offset: bigint): boolean =>
      this.#live(previous).some(({ end }) => end === offset) ||
      this.#of(segment).some((copy) => copy.start === offset && !continues(copy));
    return this.#of(segment)
      .filter(({ start }) => !isConfirmed(start))
      .map(({ node }) => node);
  }

  /** The lowest start of the copies that may be live; `null` if there are none. */
  liveStart(segment: SegmentTrace): bigint | null {
    const starts = this.#live(segment).map(({ start }) => start);
    return starts.length > 0 ? starts.reduce(smaller) : null;
  }

  /** The history that a majority of a segment's copies share, if any. */
  #shared(segment: SegmentTrace): readonly NodeCopy[] {
    const copies = this.#of(segment);
    const [largest = []] = groupByHistory(copies);
    return isMajority(largest.length, copies.length) ? largest : [];
  }

  sharedStart(segment: SegmentTrace): bigint | null {
    return this.#shared(segment)[0]?.start ?? null;
  }

  /** Also omits a minority's copies that start before the segment, or beyond the majority's end. */
  #continuous(segment: SegmentTrace, members: readonly string[] = []): readonly NodeCopy[] {
    const [shared, preferred] = [this.#shared(segment), this.#preferred(segment)];
    const continues = ({ start }: NodeCopy): boolean =>
      start >= (segment.diskStart ?? start) && shared.some(({ end }) => start <= end);
    return this.#live(segment, members).filter(
      (copy) => shared.length === 0 || preferred.includes(copy.node) || continues(copy),
    );
  }

  #preferred({ name }: SegmentTrace): string[] {
    return this.#prefer.flatMap(({ segment, node }) => (segment === name ? node : []));
  }

  isBatch(segment: SegmentTrace): boolean {
    return this.#of(segment).some(({ isBatch }) => isBatch);
  }

  /** The lack of a directory proves nothing on a volume that was lost. */
  haveVolumes(nodes: readonly string[]): boolean {
    return nodes.every((node) => this.#stocked.includes(node));
  }

  longestEnd(segment: SegmentTrace, members: readonly string[] = []): bigint | null {
    const ends = this.#continuous(segment, members).map(({ end }) => end);
    return ends.length > 0 ? ends.reduce(larger) : null;
  }

  countLonger(segment: SegmentTrace, end: bigint): number {
    return this.#of(segment).filter((copy) => copy.end > end).length;
  }

  /**
   * Whether most copies have records from this offset on. Such records may have been acknowledged.
   * A directory without a log file is a copy too. If n1 fails during a segment's first write, the
   * failover leaves only `SEALED` on n2 and n3, and the records on n1 are a minority's overrun.
   */
  mostlyExceed(segment: SegmentTrace, end: bigint): boolean {
    const copies = Math.max(this.#of(segment).length, segment.holders.length);
    return isMajority(this.countLonger(segment, end), copies);
  }

  /** Whether the copies may be those of different segments of one name. Times are only compared for equality. */
  mayDiverge(segment: SegmentTrace): boolean {
    // If the first record is corrupt, the next intact one stands for it.
    const copies = this.#of(segment).map(({ first, start, earliest }) => ({
      first: first ?? (earliest === null ? null : { offset: start, identity: earliest }),
    }));
    return groupByHistory(copies).length > 1;
  }

  /** Whether a copy that reaches the offset has that size there, or no copy reaches it. */
  sizeFits(segment: SegmentTrace, seal: SealExtent): boolean {
    const measurable = measurableExtent(seal);
    if (!measurable) return true;

    const { end, bytes } = measurable;
    const sizes = this.#of(segment)
      .filter(({ start }) => start === segment.diskStart)
      .flatMap(({ extents }) => extents.filter((extent) => extent.end === end));
    return sizes.length === 0 || sizes.some((extent) => extent.bytes === bytes);
  }

  /** The furthest that any copy gets without passing `end`. */
  extentBelow(
    segment: SegmentTrace,
    start: bigint,
    end: bigint,
    members: readonly string[] = [],
  ): Extent {
    const live = this.#live(segment, members);
    const furthest = furthestExtent(live, start, end);
    // A copy with missing records can understate the size.
    const gapless = this.#trusted(segment, live).filter(({ offsets }) => offsets.length === 1);
    const trusted = furthestExtent(gapless, start, end);
    const hasUnidentified = live.some(isUnidentified);
    return hasUnidentified && trusted.end === furthest.end ? trusted : furthest;
  }

  /**
   * A placeholder or a corrupt first record identifies no history. Such copies yield to at least as many identified
   * ones, unless the operator prefers one. Example: n1 and n2 have three records in 172 bytes. An expired copy on n3
   * has a corrupt first record, and 175 bytes at that offset. A seal of 175 bytes would rule out the live records.
   */
  #trusted(segment: SegmentTrace, live: readonly NodeCopy[]): readonly NodeCopy[] {
    const unidentified = live.filter(isUnidentified);
    if (unidentified.length === 0) return live;
    const preferred = live.filter(({ node }) => this.#preferred(segment).includes(node));
    if (preferred.length > 0) return preferred;
    const identified = live.filter(({ first }) => first?.offset === segment.diskStart);
    return identified.length >= unidentified.length ? identified : live;
  }

  /**
   * The size of the offsets from `start` to `end`. A copy that starts after the others have ended adds its
   * own size. A missing record counts as a placeholder, so that `--fill-lost` reaches this size exactly.
   */
  sizeOf(
    segment: SegmentTrace,
    start: bigint,
    end: bigint,
    members: readonly string[] = [],
  ): bigint {
    const extent = this.extentBelow(segment, start, end, members);
    const next = this.#of(segment)
      .map((copy) => copy.start)
      .filter((later) => later > start && later >= extent.end)
      .reduce(smaller, end);
    const bytes = extent.bytes + BigInt(MIN_FRAME_BYTES) * (next - extent.end);
    return next < end ? bytes + this.sizeOf(segment, next, end) : bytes;
  }

  /** The seal that the manifests of a live copy declare; `null` unless they declare holes. */
  declaredSeal(segment: SegmentTrace, members: readonly string[]) {
    for (const { start, end, extents, declared } of this.#live(segment, members)) {
      const extent = extents.findLast((one) => one.end === end);
      if (declared && extent && start === segment.diskStart) return { ...extent, ...declared };
    }
    return null;
  }

  /** Whether some record of the topic is known to have had a TTL. */
  haveTtls({ ranges }: TopicTrace): boolean {
    const segments = ranges.values().flatMap(({ proven }) => proven);
    return segments.some((segment) => this.#of(segment).some(({ hasTtls }) => hasTtls));
  }

  isOnEveryReplica({ holders }: SegmentTrace): boolean {
    return this.lostVolumes === 0 && holders.length >= this.#usualReplicas;
  }

  /**
   * Whether two ranges cannot both be active in one topic, whatever its number of key bits. The keys of two active ranges
   * differ in a bit that is constant within each. Range 0 has all keys.
   */
  shareKeys(earlier: RangeTrace, later: RangeTrace): boolean {
    const [a, b] = [this.#constantBits(earlier), this.#constantBits(later)];
    if (!b) return false;
    if (!a) return earlier.seq === 0 || this.hasAllKeys(later);
    return ((a.ones & b.zeros) | (a.zeros & b.ones)) === 0;
  }

  /** Whether the range is no half of another, whatever the number of key bits. */
  hasAllKeys(range: RangeTrace): boolean {
    const bits = this.#constantBits(range);
    return bits !== null && (bits.ones | bits.zeros) === 0;
  }

  /** `null` if no key of the range was read. */
  #constantBits({ proven }: RangeTrace): { ones: number; zeros: number } | null {
    const bits = proven.flatMap((one) => this.#of(one).flatMap(({ hashBits }) => hashBits ?? []));
    if (bits.length === 0) return null;
    return {
      ones: bits.reduce((ones, { every }) => ones & every, ~0),
      zeros: bits.reduce((zeros, { any }) => zeros & ~any, ~0),
    };
  }

  hasRecords(segment: SegmentTrace): boolean {
    return this.#of(segment).some(({ start, end }) => end > start);
  }

  /**
   * Whether most replicas lack the directory, which confirms a deletion. A lost volume may have had it, and
   * an empty seal leaves a directory only on the primary.
   */
  isMostlyGone(segment: SegmentTrace): boolean {
    const { length } = segment.holders;
    return (
      length === 0 ||
      (this.hasRecords(segment) &&
        !overlapsEveryMajority(length + this.lostVolumes, this.#usualReplicas))
    );
  }

  /**
   * Whether a majority may have written a segment, if it had as many replicas as its predecessor. Example: all nodes
   * have s0, and n1 and n2 acknowledged s1 while n3 was down. A lost volume may have had a copy. Former replicas
   * keep their copies, so a fourth copy of s0 does not raise the majority.
   */
  mayBeAcknowledged(segment: SegmentTrace, previous: SegmentTrace): boolean {
    const replicas = Math.min(previous.holders.length, USUAL_REPLICAS);
    return isMajority(segment.holders.length + this.lostVolumes, replicas);
  }

  /** The nodes' copies, in the form in which they are compared with saved metadata. */
  asFiles(): ClusterFiles {
    const onNodes = (name: string) =>
      (this.#bySegment.get(name) ?? []).filter(({ node }) => node !== DONOR);
    return {
      segments: [...this.#bySegment.keys()].filter((name) => onNodes(name).length > 0),
      copiesOf: (name) =>
        onNodes(name).map(({ node, start, end }) => ({
          ...UNKNOWN_FACTS,
          node,
          baseOffset: () => start,
          endOffset: () => end,
        })),
      missingOn: (name) =>
        this.#stocked.filter((node) => onNodes(name).every((copy) => copy.node !== node)),
      emptyNodes: this.#nodes.filter((node) => !this.#stocked.includes(node)),
    };
  }

  earliestDonatedOf(segment: SegmentTrace): bigint | null {
    return this.#of(segment).find(({ node }) => node === DONOR)?.earliest ?? null;
  }

  keysOf({ proven }: RangeTrace): RangeFacts['keys'] {
    return proven
      .flatMap((segment) => this.#of(segment).flatMap(({ keys }) => keys ?? []))
      .reduce<RangeFacts['keys']>(
        (all, { lowest, highest }) => ({
          lowest: Math.min(all?.lowest ?? lowest, lowest),
          highest: Math.max(all?.highest ?? highest, highest),
        }),
        null,
      );
  }

  /** @param size that of the neighboring replica sets; `null` if there are none. */
  replicasOf(segment: SegmentTrace, size: number | null): Term[] {
    const saved = segment.saved?.replicaSet;
    if (saved?.every((node) => this.#nodes.includes(node))) return saved.map(replicaOf);
    return this.#ranked(segment, null, size ?? this.#usualReplicas);
  }

  /** Returns `null` if the members have every record below `end` that any node has. */
  betterReplicas(segment: SegmentTrace, members: readonly string[], end: bigint): Term[] | null {
    const copies = this.#live(segment, members).filter(({ node }) => node !== DONOR);
    const countOn = (some: readonly NodeCopy[]): bigint => {
      const offsets = mergeRanges(some.flatMap((copy) => copy.offsets));
      return countOffsets(intersectRanges(offsets, { first: 0n, last: end - 1n }));
    };
    const own = copies.filter(({ node }) => members.includes(node));
    if (own.length === copies.length || countOn(own) === countOn(copies)) return null;
    return this.#ranked(segment, members, members.length);
  }

  /** The nodes that have a log file, as a replica set. */
  holdingReplicas(segment: SegmentTrace, members: readonly string[]): Term[] {
    return this.#ranked(segment, members, 0);
  }

  /** Every node with a log file, the fullest live copy first. Nodes with a directory, and then others, fill the set to `size`. */
  #ranked(segment: SegmentTrace, members: readonly string[] | null, size: number): Term[] {
    const live = this.#trusted(segment, this.#continuous(segment, members ?? []));
    const holders = this.#of(segment)
      .filter(({ node }) => node !== DONOR)
      .toSorted((a, b) => Number(countOffsets(b.offsets) - countOffsets(a.offsets)))
      .toSorted((a, b) => Number(live.includes(b)) - Number(live.includes(a)))
      .map(({ node }) => node);
    return [...new Set([...holders, ...segment.holders, ...(members ?? this.#nodes)])]
      .slice(0, Math.max(size, holders.length))
      .map(replicaOf);
  }
}
