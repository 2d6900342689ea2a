import type { Snapshot } from '../../control-plane/snapshot.js';
import { parseSegmentName } from '../../format/layout/names.js';
import { hasLogFile, type ComparedFacts } from '../assess/copy-state.js';
import {
  explainByWrites,
  type RunningVerdict,
  type SegmentReading,
} from '../assess/running-copies.js';
import type { CopyHolding } from '../model/copy-holding.js';
import { RangeHeads, type Rolls } from './rolls.js';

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
    if (sealedAt === null || sealedAt > startedAt - RECENT_SEAL_MS) return true;
    // Retention removes the oldest segment of a range, from the Raft state first.
    return usesRaft && [...facts.copies.values()].every(isGone);
  }

  /** Chooses what to read in order to confirm the suspects. */
  nextReading(suspects: readonly ComparedFacts[], isRetry: boolean) {
    const { snapshot, usesRaft, nodes } = this.#inputs;
    const segments = suspects.map(({ segment }) => segment);
    if (usesRaft)
      return { segments, snapshot, readsRaft: isRetry || suspects.some(mayHaveChangedState) };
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

  /**
   * @param later `undefined` if the segment is no longer listed or on disk.
   * @param current the metadata of the later reading.
   */
  verdictOf(
    first: ComparedFacts,
    later: SegmentReading | undefined,
    current: Snapshot,
    rolls: Rolls,
  ): SuspectVerdict {
    const { snapshot, usesRaft, nodes, wasReread } = this.#inputs;
    const { segment } = first;
    const entry = current.byName.get(segment);
    if (first.control?.state === 'sealed' && !entry && listsRangeOf(segment, current))
      return { kind: 'explained', notKnown: [], change: 'deleted' };
    const replicas = rolls.opened.get(segment);
    const isOpened = first.unlisted && (usesRaft ? entry !== undefined : replicas !== undefined);
    if (!later || (first.unlisted && !isOpened)) return { kind: 'unexplained', change: null };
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

function isGone(copy: CopyHolding): boolean {
  return !hasLogFile(copy) || copy.status === 'unreadable';
}

/** Plain replication lag needs no new metadata, and a replay can take seconds. */
function mayHaveChangedState({ control, copies }: ComparedFacts): boolean {
  return control?.state !== 'active' || [...copies.values()].some(({ fenced }) => fenced);
}

/** Whether reliable metadata still lists the segment's range, so that it was not lost as a whole. */
function listsRangeOf(segment: string, { segments, isCurrent }: Snapshot): boolean {
  const id = parseSegmentName(segment);
  return (
    isCurrent !== false &&
    segments.some(
      (entry) =>
        entry.topic === id?.topic && entry.range === id.range && entry.segment > id.segment,
    )
  );
}
