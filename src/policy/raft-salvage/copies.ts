/* Answers the inference's questions about the copies of a segment. */
import { larger, smaller } from '../../basics/bigints.js';
import { addTo } from '../../basics/lists.js';
import { MIN_FRAME_BYTES } from '../../format/frame/frame.js';
import type { Term } from '../../format/raft/term.js';
import { countOffsets, intersectRanges, mergeRanges } from '../common/offset-ranges.js';
import { UNKNOWN_FACTS, type ClusterFiles } from '../metadata/cluster-files.js';
import { DONOR, type ByNode, type CopyEvidence, type Extent } from './evidence.js';
import type { RangeFacts } from './range-history.js';
import type { RangeTrace, SegmentTrace } from './traces.js';
import { isMajority, overlapsEveryMajority } from '../../basics/majority.js';

const REPLICA_SERVER = 'Elixir.Malachi.LogReplication';
/** The server's default replication factor. */
const USUAL_REPLICAS = 3;

const replicaOf = (node: string): Term => ({ tuple: [REPLICA_SERVER, node] });

type NodeCopy = CopyEvidence & { readonly node: string };

export class Copies {
  readonly lostVolumes: number;
  readonly #bySegment = new Map<string, NodeCopy[]>();
  readonly #nodes: readonly string[];
  readonly #stocked: readonly string[];
  readonly #usualReplicas: number;

  /** @param evidence has an entry for every node whose volume was read. */
  constructor(evidence: ByNode<CopyEvidence>) {
    this.#nodes = [...evidence.keys()].filter((node) => node !== DONOR).sort();
    this.#stocked = this.#nodes.filter((node) => evidence.get(node)?.length);
    this.lostVolumes = this.#nodes.length - this.#stocked.length;
    for (const node of [...this.#nodes, DONOR])
      for (const copy of evidence.get(node) ?? [])
        addTo(this.#bySegment, copy.segment, { ...copy, node });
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

  isBatch(segment: SegmentTrace): boolean {
    return this.#of(segment).some(({ isBatch }) => isBatch);
  }

  /** The lack of a directory proves nothing on a volume that was lost. */
  haveVolumes(nodes: readonly string[]): boolean {
    return nodes.every((node) => this.#stocked.includes(node));
  }

  longestEnd(segment: SegmentTrace): bigint | null {
    const ends = this.#of(segment).map(({ end }) => end);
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
    return new Set(this.#of(segment).flatMap(({ earliest }) => earliest ?? [])).size > 1;
  }

  /** Whether a copy that reaches the offset has that size there, or no copy reaches it. */
  sizeFits(segment: SegmentTrace, { end, bytes }: Extent): boolean {
    const sizes = this.#of(segment)
      .filter(({ start }) => start === segment.diskStart)
      .flatMap(({ extents }) => extents.filter((extent) => extent.end === end));
    return sizes.length === 0 || sizes.some((extent) => extent.bytes === bytes);
  }

  /** The furthest that any copy gets without passing `end`. */
  extentBelow(segment: SegmentTrace, start: bigint, end: bigint): Extent {
    const isFurther = (a: Extent, b: Extent): boolean =>
      a.end === b.end ? a.bytes > b.bytes : a.end > b.end;
    return this.#of(segment)
      .flatMap((copy) => (copy.start === start ? copy.extents : []))
      .reduce((best, one) => (one.end <= end && isFurther(one, best) ? one : best), {
        end: start,
        bytes: 0n,
      });
  }

  /**
   * The size of the offsets from `start` to `end`. A copy that starts after the others have ended adds its
   * own size. A missing record counts as a placeholder, so that `--fill-lost` reaches this size exactly.
   */
  sizeOf(segment: SegmentTrace, start: bigint, end: bigint): bigint {
    const extent = this.extentBelow(segment, start, end);
    const next = this.#of(segment)
      .map((copy) => copy.start)
      .filter((later) => later > start && later >= extent.end)
      .reduce(smaller, end);
    const bytes = extent.bytes + BigInt(MIN_FRAME_BYTES) * (next - extent.end);
    return next < end ? bytes + this.sizeOf(segment, next, end) : bytes;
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
    return this.#ranked(segment, this.#nodes, size ?? this.#usualReplicas);
  }

  /** Returns `null` if the members have every record below `end` that any node has. */
  betterReplicas(segment: SegmentTrace, members: readonly string[], end: bigint): Term[] | null {
    const copies = this.#of(segment).filter(({ node }) => node !== DONOR);
    const countOn = (some: readonly NodeCopy[]): bigint => {
      const offsets = mergeRanges(some.flatMap((copy) => copy.offsets));
      return countOffsets(intersectRanges(offsets, { first: 0n, last: end - 1n }));
    };
    const own = copies.filter(({ node }) => members.includes(node));
    if (own.length === copies.length || countOn(own) === countOn(copies)) return null;
    return this.#ranked(segment, members, members.length);
  }

  /** Every node with a log file, the fullest first. Nodes with a directory, and then others, fill the set to `size`. */
  #ranked(segment: SegmentTrace, others: readonly string[], size: number): Term[] {
    const holders = this.#of(segment)
      .filter(({ node }) => node !== DONOR)
      .toSorted((a, b) => Number(countOffsets(b.offsets) - countOffsets(a.offsets)))
      .map(({ node }) => node);
    return [...new Set([...holders, ...segment.holders, ...others])]
      .slice(0, Math.max(size, holders.length))
      .map(replicaOf);
  }
}
