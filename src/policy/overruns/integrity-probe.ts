import { renderCopyKey, type CopyKey } from '../../control-plane/copy-key.js';
import type { MeasuredCopy, NodeCopies } from '../../documents/inventory.js';
import type { SealedSegment, ListedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import { isSealedAroundRot, sealOf, type Seal } from '../../control-plane/seal.js';
import { awaitsRelease } from './around-rot.js';
import { standingOfSize } from './seal-standing.js';

/** A copy of a sealed segment and its measured size. */
export interface MeasuredAgainstSeal extends CopyKey {
  readonly segment: SealedSegment;
  readonly storedBytes: bigint;
}

/**
 * Why a copy was not checked for an overrun:
 *
 * - `active`: the segment has no sealed length yet
 * - `lost_offsets`: the server sealed the segment around rot, so its copies can only be short
 * - `under_replicated`: the replica set is smaller than the replication factor
 * - `replica_not_supplied`: the node was not supplied
 * - `unreadable`: the copy may exist but could not be measured
 * - `failed`: the copy is latched as failed
 *
 * Unless `partial` is set, an unsupplied or unreadable replica also defers the other replicas.
 */
export type ProbeSkipReason =
  'active' | 'lost_offsets' | 'under_replicated' | 'replica_not_supplied' | 'unreadable' | 'failed';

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
 * may not be committed is ignored. Unlike the server, it also compares the nodes' `strayOverruns`.
 */
export function probeIntegrity(
  snapshot: Snapshot,
  nodes: ReadonlyMap<string, NodeCopies>,
  options: ProbeOptions,
): ProbeAnswer {
  const { replicationFactor } = options;
  const probe = new Probe(nodes, options);

  for (const segment of snapshot.segments) {
    if (segment.state === 'active') {
      probe.skip(segment, null, 'active');
      continue;
    }
    if (segment.uncertain) continue;
    if (isSealedAroundRot(segment)) probe.skip(segment, null, 'lost_offsets');

    const isUnderReplicated =
      replicationFactor !== null && segment.replicaSet.length < replicationFactor;
    if (isUnderReplicated) probe.skip(segment, null, 'under_replicated');
    else probe.measure(segment);
  }

  return probe;
}

export function isUnsettled(copy: MeasuredCopy, seal: Seal): boolean {
  const { standing } = standingOfSize(copy.storedBytes, seal, copy);
  return standing === 'good_after_settle' || copy.unfinished === 'settle';
}

/** What is known about one replica's copy of a segment. */
type Lookup = ComparableCopy | SkippedCopy;

type ComparableCopy =
  | { readonly kind: 'measured'; readonly replica: string; readonly copy: MeasuredCopy }
  /** The node was listed completely, and has no copy. */
  | { readonly kind: 'absent'; readonly replica: string };

interface SkippedCopy {
  readonly kind: 'skipped';
  readonly reason: 'replica_not_supplied' | 'unreadable' | 'failed';
}

class Probe implements ProbeAnswer {
  measured = 0;
  readonly unsettled: MeasuredAgainstSeal[] = [];
  readonly short: MeasuredAgainstSeal[] = [];
  readonly confirmed: MeasuredAgainstSeal[] = [];
  readonly skipped: ProbeSkip[] = [];
  readonly #nodes: ReadonlyMap<string, NodeCopies>;
  readonly #nodesWithStrays: readonly NodeCopies[];
  readonly #options: ProbeOptions;

  constructor(nodes: ReadonlyMap<string, NodeCopies>, options: ProbeOptions) {
    this.#nodes = nodes;
    this.#nodesWithStrays = [...nodes.values()].filter(({ strayOverruns }) => strayOverruns);
    this.#options = options;
  }

  skip(segment: ListedSegment, replica: string | null, reason: ProbeSkipReason): void {
    this.skipped.push({ segment, replica, reason });
  }

  measure(segment: SealedSegment): void {
    const comparable: ComparableCopy[] = [];
    let hasUnavailableReplica = false;
    for (const replica of this.#holdersOf(segment)) {
      const found = this.#lookUp(segment, replica);
      if (found.kind === 'skipped') {
        this.skip(segment, replica, found.reason);
        // A failed copy is on a live node, so it does not defer the other copies.
        if (found.reason !== 'failed') hasUnavailableReplica = true;
      } else {
        comparable.push(found);
      }
    }

    // The server defers a segment until all of its replicas are live. Offline, a node that was not supplied,
    // or whose copy is unreadable, stands for a node that is down.
    if (hasUnavailableReplica && !this.#options.partial) return;

    for (const found of comparable) this.#compareWithSeal(segment, found);
  }

  /** The replicas, and the nodes with an overrun stray. */
  #holdersOf({ name, replicaSet }: SealedSegment): string[] {
    if (this.#nodesWithStrays.length === 0) return replicaSet.toSorted(compareUtf8);

    const strays = this.#nodesWithStrays.filter(({ strayOverruns }) => strayOverruns?.has(name));
    return [...new Set([...replicaSet, ...strays.map(({ node }) => node)])].sort(compareUtf8);
  }

  #lookUp(segment: SealedSegment, replica: string): Lookup {
    const node = this.#nodes.get(replica);
    if (!node) return { kind: 'skipped', reason: 'replica_not_supplied' };

    const { failed } = this.#options;
    const isFailed = failed.size > 0 && failed.has(renderCopyKey({ segment, replica }));
    if (isFailed) return { kind: 'skipped', reason: 'failed' };

    const copy = node.copies.get(segment.name);
    if (copy) return { kind: 'measured', replica, copy };

    // `null` is a copy that could not be measured. Only a complete listing proves that there is none.
    if (copy === undefined && node.complete) return { kind: 'absent', replica };
    return { kind: 'skipped', reason: 'unreadable' };
  }

  #compareWithSeal(segment: SealedSegment, found: ComparableCopy): void {
    const storedBytes = found.kind === 'measured' ? found.copy.storedBytes : 0n;
    const measurement = { segment, replica: found.replica, storedBytes };
    this.measured += 1;

    if (storedBytes < segment.byteSize) {
      const isExplained = found.kind === 'measured' && awaitsRelease(segment, found.copy);
      if (!isExplained) this.short.push(measurement);
      return;
    }
    if (isSealedAroundRot(segment)) return;

    if (found.kind === 'measured' && isUnsettled(found.copy, sealOf(segment))) {
      this.unsettled.push(measurement);
    } else if (storedBytes > segment.byteSize) {
      this.confirmed.push(measurement);
    }
  }
}
