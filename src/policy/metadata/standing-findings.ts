/*
 * The size findings of a saved batch that still concern the given nodes. With them, `settle --plan` reaches the verdict
 * of a `settle` without a batch. Example: a failed primary is planned alone, so its overruns are skipped. The batch
 * then has no action, but the node is not settled.
 */
import { exceptCopies } from '../../control-plane/copy-key.js';
import type { NodeCopies } from '../../documents/inventory.js';
import type { SavedOverrun, SavedOverrunPlan } from '../../documents/overrun-plan-document.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { CopyName } from '../overruns/orphaned-fence.js';
import { listOverruns } from '../overruns/overrun-plan.js';
import type { UnreachedSegment } from '../overruns/seal-standing.js';
import { isStillOverrun, savedSeal } from '../overruns/select-copies.js';
import type { KnownState } from './authorize.js';

export interface StandingFindings {
  readonly short: readonly CopyName[];
  readonly orphanedFences: readonly CopyName[];
  readonly fencedFollowers: readonly CopyName[];
  readonly unreached: readonly UnreachedSegment[];
  /** The overruns that the planning has skipped, or has not seen. */
  readonly skippedOverruns: readonly SavedOverrun[];
  /** The further skipped overruns of a batch from before 0.14.0, which has only their number. */
  readonly unnamedOverruns: number;
}

/**
 * A finding stands unless the volumes show that it has been resolved.
 *
 * @param nodes the given nodes, as they are now.
 */
export function standingFindings(
  batch: SavedOverrunPlan,
  nodes: readonly NodeCopies[],
  state: KnownState,
): StandingFindings {
  const byName = new Map(nodes.map((copies) => [copies.node, copies.copies]));
  const isGiven = ({ replica }: CopyName): boolean => byName.has(replica);
  const reaches = ({ replica, segment }: CopyName, size: bigint): boolean => {
    const copy = byName.get(replica)?.get(segment);
    return copy ? copy.storedBytes >= size : false;
  };
  const mayBeFenced = ({ replica, segment }: CopyName): boolean => {
    const copy = byName.get(replica)?.get(segment);
    return copy === null || copy?.fenced === true;
  };
  const isSealed = ({ segment }: CopyName) =>
    state.snapshot?.byName.get(segment)?.state === 'sealed';

  const skipped = (batch.skippedOverrunCopies ?? [])
    .filter(isGiven)
    .filter((copy) => isStillOverrun(copy, savedSeal(copy), nodes));
  const skippedOverruns = [...skipped, ...unseenOverruns(batch, nodes, currentMetadata(state))];
  const unnamed = batch.skippedOverrunCopies ? 0 : batch.skippedOverruns - skippedOverruns.length;

  return {
    short: batch.short.filter((copy) => isGiven(copy) && !reaches(copy, copy.recordedBytes)),
    orphanedFences: batch.orphanedFences.filter((copy) => isGiven(copy) && !isSealed(copy)),
    fencedFollowers: batch.fencedFollowers.filter(
      (copy) => isGiven(copy) && !isSealed(copy) && mayBeFenced(copy),
    ),
    unreached: batch.unreached.filter(
      ({ segment, byteSize }) =>
        !nodes.some(({ node }) => reaches({ replica: node, segment }, byteSize)),
    ),
    skippedOverruns,
    unnamedOverruns: Math.max(unnamed, 0),
  };
}

function currentMetadata({ snapshot, own }: KnownState): Snapshot | null {
  return snapshot ?? (own.kind === 'majority' ? own.snapshot : null);
}

/**
 * The overruns that the batch does not mention, such as those of a failover after it was saved. The scope of the batch
 * still applies: `--segment`, `--failed` and the segments that its metadata lists.
 */
function unseenOverruns(
  { overruns, skippedOverrunCopies = [], hiddenOverruns = [], ...batch }: SavedOverrunPlan,
  nodes: readonly NodeCopies[],
  metadata: Snapshot | null,
): SavedOverrun[] {
  if (!metadata || !overruns) return [];

  const excluded = batch.skipped.flatMap(({ replica, segment, reason }) => {
    const isUnexamined = reason === 'replica_not_supplied' || reason === 'not_a_replica';
    return replica !== null && !isUnexamined ? { replica, segment } : [];
  });
  const mentioned = [...overruns, ...skippedOverrunCopies, ...hiddenOverruns, ...excluded];
  const selected = batch.selectedSegments && new Set(batch.selectedSegments);
  const unseen = exceptCopies(listOverruns(metadata, nodes), mentioned);
  return selected ? unseen.filter(({ segment }) => selected.has(segment)) : unseen;
}
