import { renderCopyKey, type CopyKey } from '../../control-plane/copy-key.js';
import type { MeasuredCopy, NodeCopies } from '../../control-plane/inventory.js';
import type { SealedSegment, ListedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import { sealOf, type Seal } from './seal-decision.js';
import { standingOfSize } from './seal-standing.js';

/** A copy of a sealed segment and its measured size. */
export interface MeasuredAgainstSeal extends CopyKey {
  readonly segment: SealedSegment;
  readonly storedBytes: bigint;
}

/**
 * Why a copy was not compared with its seal:
 *
 * - `active`: the segment has no sealed length yet
 * - `under_replicated`: the replica set is smaller than the replication factor
 * - `replica_not_supplied`: the node was not supplied
 * - `unreadable`: the copy may exist but could not be measured
 * - `failed`: the copy is latched as failed
 *
 * Unless `partial` is set, an unsupplied or unreadable replica also defers the other replicas.
 */
export type ProbeSkipReason =
  'active' | 'under_replicated' | 'replica_not_supplied' | 'unreadable' | 'failed';

export interface ProbeSkip {
  readonly segment: ListedSegment;
  /** `null` if the reason applies to the entire segment. */
  readonly replica: string | null;
  readonly reason: ProbeSkipReason;
}

/** All lists are sorted by copy key. */
export interface ProbeAnswer {
  /** Number of copies compared with their seal. */
  readonly measured: number;
  /** Unconfirmed copies above the sealed size, and copies with an interrupted `settle`. */
  readonly unsettled: readonly MeasuredAgainstSeal[];
  /** Copies below the sealed size. A missing copy counts as 0 bytes. */
  readonly short: readonly MeasuredAgainstSeal[];
  /** Copies above the sealed size that have a matching `SETTLED` marker. */
  readonly confirmed: readonly MeasuredAgainstSeal[];
  readonly skipped: readonly ProbeSkip[];
}

export interface ProbeOptions {
  /** Segments with fewer replicas are skipped; `null` disables the check. */
  readonly replicationFactor: number | null;
  /** Measure the available copies even if another replica is unavailable. */
  readonly partial: boolean;
  /** The `SEGMENT/NODE` keys of copies that are latched as failed. */
  readonly failed: ReadonlySet<string>;
}

/**
 * Compares each copy's size with the sealed size. Like the Malachi server's healing pass, it covers
 * only sealed, fully replicated segments whose replicas are all live (here: supplied). A seal that
 * may not be committed is ignored.
 */
export function probeIntegrity(
  snapshot: Snapshot,
  nodes: ReadonlyMap<string, NodeCopies>,
  options: ProbeOptions,
): ProbeAnswer {
  const { replicationFactor } = options;
  const probe = new Probe(nodes, options);
  for (const segment of snapshot.segments) {
    if (segment.state === 'active') probe.skip(segment, null, 'active');
    else if (segment.uncertain) continue;
    else if (replicationFactor !== null && segment.replicaSet.length < replicationFactor)
      probe.skip(segment, null, 'under_replicated');
    else probe.measure(segment);
  }
  return probe;
}

export function isUnsettled(copy: MeasuredCopy, seal: Seal): boolean {
  const { standing } = standingOfSize(copy.storedBytes, seal, copy);
  return standing === 'good_after_settle' || copy.unfinished === 'settle';
}

class Probe implements ProbeAnswer {
  measured = 0;
  readonly unsettled: MeasuredAgainstSeal[] = [];
  readonly short: MeasuredAgainstSeal[] = [];
  readonly confirmed: MeasuredAgainstSeal[] = [];
  readonly skipped: ProbeSkip[] = [];
  readonly #nodes: ReadonlyMap<string, NodeCopies>;
  readonly #options: ProbeOptions;

  constructor(nodes: ReadonlyMap<string, NodeCopies>, options: ProbeOptions) {
    this.#nodes = nodes;
    this.#options = options;
  }

  skip(segment: ListedSegment, replica: string | null, reason: ProbeSkipReason): void {
    this.skipped.push({ segment, replica, reason });
  }

  measure(segment: SealedSegment): void {
    const copies: [string, MeasuredCopy | 'absent'][] = [];
    let allLive = true;
    for (const replica of segment.replicaSet.toSorted(compareUtf8)) {
      const copy = this.#find(segment, replica);
      if (typeof copy === 'object' || copy === 'absent') {
        copies.push([replica, copy]);
      } else {
        this.skip(segment, replica, copy);
        allLive &&= copy === 'failed';
      }
    }
    if (!allLive && !this.#options.partial) return;
    for (const [replica, copy] of copies) this.#classify(segment, replica, copy);
  }

  #find(segment: SealedSegment, replica: string): MeasuredCopy | 'absent' | ProbeSkipReason {
    const node = this.#nodes.get(replica);
    if (!node) return 'replica_not_supplied';
    const { failed } = this.#options;
    if (failed.size > 0 && failed.has(renderCopyKey({ segment, replica }))) return 'failed';
    const copy = node.copies.get(segment.name);
    if (copy === undefined) return node.complete ? 'absent' : 'unreadable';
    return copy ?? 'unreadable';
  }

  #classify(segment: SealedSegment, replica: string, copy: MeasuredCopy | 'absent'): void {
    this.measured += 1;
    const storedBytes = copy === 'absent' ? 0n : copy.storedBytes;
    const measurement = { segment, replica, storedBytes };
    if (storedBytes < segment.byteSize) this.short.push(measurement);
    else if (copy !== 'absent' && isUnsettled(copy, sealOf(segment)))
      this.unsettled.push(measurement);
    else if (storedBytes > segment.byteSize) this.confirmed.push(measurement);
  }
}
