import type { Snapshot } from '../../control-plane/snapshot.js';
import {
  parseSegmentName,
  rangeKey,
  segmentName,
  type SegmentId,
} from '../../format/layout/names.js';
import type { ComparedFacts } from '../segment/assess/copy-state.js';
import {
  explainByWrites,
  endOfCopies,
  isFenced,
  type RunningVerdict,
  type SegmentReading,
} from '../segment/assess/running-copies.js';
import { smaller } from '../../basics/bigints.js';
import { compareSegmentIds } from '../../control-plane/copy-key.js';
import { endOffset, type ListedSegment } from '../../control-plane/listed-segment.js';

/** Replicas of a segment that was sealed this recently may still be catching up. Covers clock skew. */
const RECENT_SEAL_MS = 300_000n;

const NO_ROLLS: Rolls = { opened: new Map(), sealed: new Map() };

export interface SuspectInputs {
  /** The metadata of the first reading. */
  readonly snapshot: Snapshot;
  /** The metadata is Raft state, which can be replayed again. A file cannot be refreshed. */
  readonly usesRaft: boolean;
  /** The supplied nodes. */
  readonly nodes: readonly string[];
  readonly wasReread: (node: string) => boolean;
  /** When the first reading began, in epoch milliseconds. */
  readonly startedAt: bigint;
}

export type SuspectVerdict = RunningVerdict & {
  /** How the segment changed after the metadata was read, if it did. */
  readonly change: 'opened' | 'sealed' | 'deleted' | null;
};

/** Rules for segments that look unhealthy while their nodes run. */
export class SuspectRules {
  readonly #inputs: SuspectInputs;
  readonly #heads: RangeHeads;

  constructor(inputs: SuspectInputs) {
    this.#inputs = inputs;
    this.#heads = new RangeHeads(inputs.snapshot);
  }

  /** Whether the activity of running nodes could explain the first reading. */
  isSuspect(facts: ComparedFacts): boolean {
    const { snapshot, usesRaft, startedAt } = this.#inputs;
    const entry = snapshot.byName.get(facts.segment);
    if (!entry) return usesRaft ? facts.unlisted : this.#heads.isNewer(facts.segment);
    if (facts.notSupplied.length > 0) return false;
    if (entry.state === 'active') return true;
    const { sealedAt = null } = entry;
    return sealedAt === null || sealedAt > startedAt - RECENT_SEAL_MS;
  }

  /** Chooses what to read in order to confirm the suspects. `snapshot` replaces a metadata file in that reading. */
  nextReading(suspects: readonly ComparedFacts[], isRetry: boolean) {
    const { usesRaft, nodes } = this.#inputs;
    const segments = suspects.map(({ segment }) => segment);
    if (usesRaft)
      return {
        segments,
        snapshot: null,
        readsRaft: suspects.some((facts) => isRetry || mayHaveChangedState(facts)),
      };
    const witnesses = suspects.flatMap((facts) => this.#heads.witnessesOf(facts));
    const unlisted = suspects.filter((facts) => facts.unlisted);
    return {
      segments: [...new Set([...segments, ...witnesses])],
      snapshot: this.#heads.withProvisional(unlisted, nodes),
      readsRaft: false,
    };
  }

  /** @param latest the latest reading of every segment that was read again, by name. */
  findRolls(latest: ReadonlyMap<string, ComparedFacts>): Rolls {
    return this.#inputs.usesRaft ? NO_ROLLS : this.#heads.findRolls(latest);
  }

  /** @param current the metadata of the later reading. */
  verdictOf(
    first: ComparedFacts,
    later: SegmentReading,
    current: Snapshot,
    rolls: Rolls,
  ): SuspectVerdict {
    const { snapshot, usesRaft, nodes, wasReread } = this.#inputs;
    const { segment } = first;
    const entry = current.byName.get(segment);
    const replicas = rolls.opened.get(segment);
    const isOpened = first.unlisted && (usesRaft ? entry !== undefined : replicas !== undefined);
    if (first.unlisted && !isOpened) return { kind: 'unexplained', change: null };
    // Only a directory without log files has no entry. It has no records to check.
    if (isOpened && !entry) return { kind: 'explained', notKnown: [], change: 'opened' };

    const sealedEnd = rolls.sealed.get(segment) ?? null;
    const isSealed =
      first.control?.state === 'active' && (sealedEnd !== null || entry?.state === 'sealed');
    const unseenNodes = [...snapshot.nodes].filter((node) => !nodes.includes(node)).length;
    const nonReplicas =
      replicas === undefined ? 0 : nodes.length - Math.max(1, replicas - unseenNodes);
    const reading =
      replicas === undefined ? later : { ...later, facts: { ...later.facts, primary: null } };
    return {
      ...explainByWrites(first, reading, { sealedEnd, nonReplicas, wasReread }),
      change: isOpened ? 'opened' : isSealed ? 'sealed' : null,
    };
  }
}

/** Plain replication lag needs no new metadata, and a replay can take seconds. */
function mayHaveChangedState({ control, copies }: ComparedFacts): boolean {
  return control?.state !== 'active' || [...copies.values()].some(({ fenced }) => fenced);
}

/*
 * Infers from the copies how running nodes have rolled segments since a metadata file was saved. A
 * roll seals the newest segment of a range and opens the next one at its end offset. An unlisted
 * segment that does not continue its range in this way is a stray.
 */

interface Rolls {
  /** The unlisted segments that a roll opened, each with the replication factor of its topic. */
  readonly opened: ReadonlyMap<string, number>;
  /** The end offsets of the segments that a roll sealed. */
  readonly sealed: ReadonlyMap<string, bigint>;
}

/** The newest listed segment of every range, against which unlisted segments are checked. */
class RangeHeads {
  readonly #snapshot: Snapshot;
  readonly #byTopic: ReadonlyMap<string, readonly ListedSegment[]>;

  constructor(snapshot: Snapshot) {
    this.#snapshot = snapshot;
    const heads = new Map<string, ListedSegment>();
    for (const entry of snapshot.segments) heads.set(rangeKey(entry), entry);
    this.#byTopic = Map.groupBy([...heads.values()], ({ topic }) => topic);
  }

  /** Whether an unlisted segment is newer than the listed segments of its range or topic. */
  isNewer(segment: string): boolean {
    const id = parseSegmentName(segment);
    const head = id && (this.#headOf(id) ?? this.#byTopic.get(id.topic)?.at(-1));
    return id !== null && !!head && compareSegmentIds(id, head) > 0;
  }

  /** The other segments whose copies can show that a roll opened or sealed this segment. */
  witnessesOf({ segment, unlisted }: ComparedFacts): string[] {
    const id = parseSegmentName(segment);
    if (!id) return [];
    const head = unlisted ? this.#headOf(id) : undefined;
    const successor = segmentName({ ...id, segment: id.segment + 1n });
    return head?.state === 'active' ? [head.name, successor] : [successor];
  }

  /** @param readings the latest reading of the unlisted segments and their witnesses, by name. */
  findRolls(readings: ReadonlyMap<string, ComparedFacts>): Rolls {
    const opened = new Map<string, number>();
    const sealed = new Map<string, bigint>();
    const candidates = [...readings.values()].flatMap((facts) => {
      const id = parseSegmentName(facts.segment);
      return id && this.isNewer(facts.segment) ? { ...id, facts } : [];
    });
    /** The end offset of each range, and the segments that end there. */
    const ends = new Map<string, RangeEnd | null>();
    for (const { facts, ...id } of candidates.sort(compareSegmentIds)) {
      const end = ends.get(rangeKey(id)) ?? this.#listedEnd(id, readings);
      if (!end) continue;
      const start = startOfCopies(facts);
      if (start !== null && start !== end.offset) continue;
      opened.set(facts.segment, end.replicas);
      for (const [name, offset] of end.seals) sealed.set(name, offset);
      const offset = endOfCopies(facts, end.offset);
      ends.set(rangeKey(id), { ...end, offset, seals: [[facts.segment, offset]] });
    }
    return { opened, sealed };
  }

  /**
   * Adds the unlisted segments as active segments on all nodes, so that their copies are compared
   * with each other. The added entries have no meaningful primary.
   */
  withProvisional(unlisted: readonly ComparedFacts[], nodes: readonly string[]): Snapshot {
    const [primary] = nodes;
    const entries = unlisted.flatMap((facts): ListedSegment[] => {
      const { segment: name } = facts;
      const [id, startOffset] = [parseSegmentName(name), startOfCopies(facts)];
      if (!id || startOffset === null || primary === undefined) return [];
      return [{ ...id, name, state: 'active', startOffset, primary, replicaSet: nodes }];
    });
    if (entries.length === 0) return this.#snapshot;
    const segments = [...this.#snapshot.segments, ...entries].sort(compareSegmentIds);
    const byName = new Map(segments.map((entry) => [entry.name, entry]));
    return { ...this.#snapshot, segments, byName };
  }

  #headOf({ topic, range }: SegmentId): ListedSegment | undefined {
    return this.#byTopic.get(topic)?.find((head) => head.range === range);
  }

  /** Where the first unlisted segment of a range must start; `null` if no roll can explain one. */
  #listedEnd(id: SegmentId, readings: ReadonlyMap<string, ComparedFacts>): RangeEnd | null {
    const endOf = (entry: ListedSegment): bigint | null => {
      if (entry.state === 'sealed') return endOffset(entry);
      const facts = readings.get(entry.name);
      return facts ? endOfCopies(facts, entry.startOffset) : null;
    };
    const isClosed = ({ name, state, primary }: ListedSegment): boolean => {
      const facts = readings.get(name);
      return state === 'active' && facts !== undefined && isFenced(facts, primary);
    };
    const head = this.#headOf(id);
    // A split or merge fences the segments of the parent ranges, and starts new ranges at offset 0.
    const parents = head ? [head] : (this.#byTopic.get(id.topic) ?? []).filter(isClosed);
    const seals = parents.flatMap((entry): RangeEnd['seals'] => {
      const offset = endOf(entry);
      return offset === null ? [] : [[entry.name, offset]];
    });
    const [[parent], [seal]] = [parents, seals];
    if (!parent || !seal) return null;
    return { offset: head ? seal[1] : 0n, seals, replicas: parent.replicaSet.length };
  }
}

interface RangeEnd {
  readonly offset: bigint;
  /** The segments that are sealed if another segment starts at `offset`, with their end offsets. */
  readonly seals: readonly (readonly [string, bigint])[];
  readonly replicas: number;
}

/** The lowest first offset of any copy; `null` if no copy has a log file. */
function startOfCopies({ copies }: ComparedFacts): bigint | null {
  const starts = [...copies.values()].flatMap(({ firstOffset }) => firstOffset ?? []);
  return starts.length > 0 ? starts.reduce(smaller) : null;
}
