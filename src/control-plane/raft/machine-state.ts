import { larger, smaller } from '../../basics/bigints.js';
import {
  asList,
  asNode,
  asPairs,
  asText,
  asUnsigned,
  elementsOf,
  fieldOf,
  keyOf,
  pairsOf,
  unsignedOf,
  type MaybeTerm,
} from '../../format/raft/term-access.js';
import { RaftFormatError } from '../../format/raft/term.js';
import { segmentName } from '../../format/layout/names.js';
import type { DeletedSegment } from '../listed-segment.js';
import { arcContains, arcKey, arcOf, type Arc } from './ceded-arcs.js';
import { NO_LOSSES, expiryOf, lossesOf } from './seal-terms.js';
import type { LostStretch } from '../lost-offsets.js';

export interface TopicState {
  readonly name: string;
  nextRangeSeq: bigint;
  isHeld: boolean;
  /** The index of the last entry that released a legal hold, or 0. */
  releasedAt: number;
  /** The server may have decided a command of this topic differently from the replay. */
  isDisputed: boolean;
  /** A command was accepted that only the earliest releases accept. */
  usedEarlyRules: boolean;
  readonly ranges: Map<string, RangeState>;
}

/** An offset of a range, and the index of the entry that set it. */
export interface LoggedOffset {
  readonly offset: bigint;
  readonly index: number;
}

export interface RangeState {
  readonly key: string;
  readonly topic: TopicState;
  readonly seq: bigint | null;
  readonly keyStart: bigint;
  readonly keyEnd: bigint;
  readonly parents: readonly string[];
  isActive: boolean;
  /** Records below `offset` are purged. */
  purges: LoggedOffset[];
  /** Where the range began, and began again. See `new-beginnings.ts`. */
  readonly beginnings: LoggedOffset[];
  /** The highest end of a segment that has expired since the last beginning. */
  expiredEnd: bigint;
  readonly segments: Set<SegmentState>;
  /** Maintained with `segments`, so that a command takes constant time. */
  activeSegments: number;
  sealedEnd: bigint | null;
}

interface SealState {
  /** The span of offsets, including the lost ones. */
  readonly length: bigint;
  readonly byteSize: bigint;
  readonly at: bigint | null;
  readonly lost: readonly LostStretch[];
  /** Every record has a TTL, so the segment can be deleted before older ones. */
  readonly canExpire: boolean;
}

export interface SegmentState {
  readonly key: string;
  readonly range: RangeState;
  readonly seq: bigint | null;
  readonly startOffset: bigint;
  readonly openedAt: bigint | null;
  readonly isBatch: boolean;
  replicas: readonly string[];
  seal: SealState | null;
  /** The indexes of the entry that registered it, and of the last one that changed it. */
  readonly registeredAt: number;
  changedAt: number;
}

export interface Deletion extends DeletedSegment {
  readonly index: number;
}

/** The next offset to read. `source` indexes the range's parents, followed by the range itself. */
export interface Cursor {
  readonly source: number;
  readonly offset: number | bigint;
}

interface Position {
  /** `null` at the start of the range. */
  cursor: Cursor | null;
  generation: number | bigint;
  isInherited: boolean;
  /** The value of `lastChange` when the cursor last moved. */
  movedAt: number;
}

/** One group's state in one topic. */
export interface GroupState {
  /** Fences the commits of earlier coordinators. `null` until the first opening or fenced commit. */
  epoch: number | null;
  /** By range key. */
  readonly positions: Map<string, Position>;
  /** The value of `lastChange` when the positions in inactive ranges were last dropped. */
  prunedAt: number | null;
}

/** The part of the server's metadata state machine that describes segments and consumer groups. */
export class MachineState {
  readonly topics = new Map<string, TopicState>();
  readonly ranges = new Map<string, RangeState>();
  readonly segments = new Map<string, SegmentState>();
  readonly migrating = new Set<string>();
  /** By topic, then by group. The topic may have been deleted. */
  readonly consumers = new Map<string, Map<string, GroupState>>();
  readonly replicaSets = new Map<string, readonly string[]>();
  readonly deleted: Deletion[] = [];
  /** The number of a new topic's first range. It rises past each retired topic, so no directory name is reused. */
  rangeSeqFloor = 0n;
  /** The epoch at which a new consumer group starts. It fences the coordinators of retired topics. */
  groupEpochFloor = 0;
  /** By `arcKey`. */
  readonly cededArcs = new Map<string, Arc>();
  /** The keys of the segments whose last registration only the earliest releases accept. */
  readonly earlySegments = new Set<string>();
  /** A command uses a range or a segment that the strict rules did not create. */
  contradictsStrictRules = false;

  /** Returns a deep copy. Every field must therefore be public, plain data. */
  clone(): MachineState {
    return Object.assign(new MachineState(), structuredClone<MachineState>(this));
  }

  /** Whether the topic belongs to another group since a reshard. A topic that is still here has yet to move. */
  isCeded(topic: string): boolean {
    if (this.cededArcs.size === 0 || this.topics.has(topic)) return false;
    return this.cededArcs.values().some((arc) => arcContains(arc, topic));
  }

  raiseFloors(rangeSeq: bigint, groupEpoch: number): void {
    this.rangeSeqFloor = larger(this.rangeSeqFloor, rangeSeq);
    this.groupEpochFloor = Math.max(this.groupEpochFloor, groupEpoch);
  }

  addTopic(name: string): TopicState {
    const topic = this.topics.get(name) ?? {
      name,
      nextRangeSeq: 0n,
      isHeld: false,
      releasedAt: 0,
      isDisputed: false,
      usedEarlyRules: false,
      ranges: new Map(),
    };
    this.topics.set(name, topic);
    return topic;
  }

  removeTopic({ name, ranges }: TopicState): void {
    for (const range of ranges.values()) {
      for (const { key } of range.segments) this.segments.delete(key);
      this.ranges.delete(range.key);
    }
    this.topics.delete(name);
    this.migrating.delete(name);
  }

  addRange(
    topic: TopicState,
    keyStart: bigint,
    keyEnd: bigint,
    parents: readonly string[],
    id: MaybeTerm = { tuple: [{ text: topic.name }, topic.nextRangeSeq++] },
  ): RangeState {
    const key = keyOf(id);
    const seq = unsignedOf(elementsOf(id)[1]);
    const range = this.ranges.get(key) ?? {
      key,
      topic,
      seq,
      keyStart,
      keyEnd,
      parents,
      isActive: true,
      purges: [],
      beginnings: [],
      expiredEnd: 0n,
      segments: new Set(),
      activeSegments: 0,
      sealedEnd: null,
    };
    this.ranges.set(key, range);
    topic.ranges.set(key, range);
    return range;
  }

  /** Adds a segment, or replaces the one with the same id. */
  putSegment(segment: SegmentState): void {
    const { key, range, seal, startOffset } = segment;
    const previous = this.segments.get(key);
    if (previous) this.removeSegment(previous);
    this.segments.set(key, segment);
    range.segments.add(segment);
    if (seal) range.sealedEnd = larger(range.sealedEnd ?? startOffset, startOffset + seal.length);
    else range.activeSegments++;
  }

  removeSegment(segment: SegmentState): void {
    const { key, range, seal, startOffset } = segment;
    this.segments.delete(key);
    range.segments.delete(segment);
    if (!seal) range.activeSegments--;
    else if (startOffset + seal.length === range.sealedEnd) {
      const ends = [...range.segments].flatMap((one) =>
        one.seal ? one.startOffset + one.seal.length : [],
      );
      range.sealedEnd = ends.length > 0 ? ends.reduce(larger) : null;
    }
  }

  recordDeletion(
    { range, seq, startOffset, replicas, seal }: SegmentState,
    index: number,
    isRetired = false,
  ): void {
    if (range.seq === null || seq === null) return;
    const name = segmentName({ topic: range.topic.name, range: range.seq, segment: seq });
    const purge = range.purges.at(-1);
    this.deleted.push({
      name,
      startOffset,
      replicaSet: replicas,
      byteSize: seal && seal.byteSize,
      ...(seal && { endOffset: startOffset + seal.length }),
      ...(seal && seal.at !== null && { sealedAt: seal.at }),
      ...(purge && { logicalStart: purge.offset }),
      ...(isRetired && { isRetired }),
      index,
    });
  }

  /** Equal replica sets share one array. */
  replicaSet(term: MaybeTerm): readonly string[] {
    const nodes = asList(term).map(asNode);
    const shared = this.replicaSets.get(nodes.join()) ?? nodes;
    this.replicaSets.set(nodes.join(), shared);
    return shared;
  }

  /** Merges a snapshot, or the export of one topic. */
  load(state: MaybeTerm, index: number): void {
    const valuesOf = (name: string): readonly MaybeTerm[] => {
      const items = fieldOf(state, name);
      return Array.isArray(items) ? items : asPairs(items).map(([, value]) => value);
    };
    const exported = fieldOf(state, 'topic');
    for (const item of exported ? [exported] : valuesOf('topics')) {
      const topic = this.addTopic(asText(fieldOf(item, 'name')));
      topic.nextRangeSeq = asUnsigned(fieldOf(item, 'next_range_seq'));
      topic.isHeld = pairsOf(fieldOf(item, 'legal_hold')) !== null;
    }
    for (const item of valuesOf('ranges')) this.#loadRange((name) => fieldOf(item, name), index);
    for (const item of valuesOf('segments'))
      this.#loadSegment((name) => fieldOf(item, name), index);
    if (!exported) this.#loadGroupFields(state);
  }

  /** Snapshots of earlier releases lack some of these fields. */
  #loadGroupFields(state: MaybeTerm): void {
    this.raiseFloors(
      unsignedOf(fieldOf(state, 'range_seq_floor')) ?? this.rangeSeqFloor,
      Number(unsignedOf(fieldOf(state, 'group_epoch_floor')) ?? this.groupEpochFloor),
    );
    for (const arc of asList(fieldOf(state, 'ceded_arcs') ?? []).map(arcOf))
      if (arc) this.cededArcs.set(arcKey(arc), arc);

    const migrating = fieldOf(state, 'migrating');
    // An Elixir MapSet wraps its members in the field `map`.
    if (migrating)
      for (const [name] of asPairs(fieldOf(migrating, 'map') ?? migrating))
        this.migrating.add(asText(name));
  }

  #loadRange(field: (name: string) => MaybeTerm, index: number): void {
    const range = this.addRange(
      this.addTopic(asText(field('topic'))),
      asUnsigned(field('key_start')),
      asUnsigned(field('key_end')),
      asList(field('parents')).map(keyOf),
      field('id'),
    );
    const offset = unsignedOf(field('logical_start'));
    range.isActive = field('state') === 'active';
    range.purges = offset === null ? [] : [{ offset, index }];
  }

  #loadSegment(field: (name: string) => MaybeTerm, index: number): void {
    const range = this.ranges.get(keyOf(field('range_id')));
    if (!range) throw new RaftFormatError('a stored segment belongs to no range');
    this.putSegment({
      key: keyOf(field('id')),
      range,
      seq: segmentSeq(field('id'), range),
      startOffset: asUnsigned(field('start_offset')),
      openedAt: unsignedOf(field('opened_at')),
      isBatch: field('format') === 'batch',
      replicas: this.replicaSet(field('replica_set')),
      seal:
        field('state') === 'active'
          ? null
          : {
              length: asUnsigned(field('length')),
              byteSize: asUnsigned(field('byte_size')),
              at: unsignedOf(field('sealed_at')),
              lost: lossesOf(field('lost')) ?? NO_LOSSES,
              canExpire: expiryOf(field('expiry')) === 'all',
            },
      registeredAt: index,
      changedAt: index,
    });
  }
}

/** The lowest range number of a topic. All lower numbers belong to retired topics, or were never used. */
export function firstRangeOf({ ranges, nextRangeSeq }: TopicState): bigint {
  return ranges.values().reduce((first, { seq }) => smaller(first, seq ?? first), nextRangeSeq);
}

/** Returns `null` for an id that is not `{range id, number}`, because it names no directory. */
export function segmentSeq(id: MaybeTerm, range: RangeState): bigint | null {
  const [rangeId, seq, ...rest] = elementsOf(id);
  return rest.length === 0 && keyOf(rangeId) === range.key ? unsignedOf(seq) : null;
}
