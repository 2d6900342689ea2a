/* Selects the copies of a `settle` without `--plan`, by the rule that `plan-overrun` uses. Writes nothing. */
import { copyName } from '../../control-plane/copy-key.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { blankTailsOfPeers } from '../../engine/overruns/blank-tails.js';
import { measureCopies } from '../../engine/overruns/measure-copies.js';
import { runningAndPeers } from '../../engine/overruns/observe-cluster.js';
import { failedCopiesOf, type OverrunInputs } from '../../engine/overruns/overrun-inputs.js';
import { planUncheckedBatch, type OverrunPlanResult } from '../../engine/overruns/plan-overrun.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { InvalidInputError } from '../../errors.js';
import { segmentsOf } from '../../policy/metadata/batch-findings.js';
import { unmatchedOptions } from '../../policy/metadata/unmatched-options.js';
import type { CopyName } from '../../policy/overruns/orphaned-fence.js';
import { listOverruns } from '../../policy/overruns/overrun-plan.js';
import { interruptedCopies, plannedCopy } from '../../policy/overruns/select-copies.js';
import { unresolvedCopies } from '../../policy/overruns/unresolved-copies.js';
import type { AccessByNode, BatchCounts, SelectedBatch, SizeFindings } from './selected-batch.js';

export interface BatchOptions {
  /** Ignore the batch size. */
  readonly all: boolean;
  /** Discard rot. Copies previously confirmed with rot are selected again. */
  readonly dropRot: boolean;
  readonly progress?: Progress | undefined;
  readonly note?: ((text: string) => void) | undefined;
}

/**
 * Selects the copies on which a settle was interrupted, and then one batch of overrun copies.
 *
 * @throws InvalidInputError for a `--failed` copy that may be a typo, and the errors of `measureCopies`.
 */
export async function selectNewBatch(
  disk: Disk,
  inputs: OverrunInputs,
  accessByNode: AccessByNode,
  { all, dropRot, progress, note }: BatchOptions,
): Promise<SelectedBatch> {
  const measurement = await measureCopies(disk, inputs, progress);
  const { state, metadata, selectedMetadata, supplied, listings } = measurement;
  checkOptions(metadata, inputs, note);

  // An interrupted settle to the same seal is resumed, whatever the size of its copy, the batch size and the cursor.
  const accessible = supplied.filter(({ node }) => accessByNode.get(node) === true);
  const failed = failedCopiesOf(inputs);
  const interrupted = interruptedCopies(selectedMetadata, accessible, failed);

  // Preallocated space on a serving peer is normal, and cannot be truncated while that peer runs.
  const { running, peers } = runningAndPeers(disk, inputs, state);
  const candidates = peers.length > 0 ? listOverruns(selectedMetadata, supplied, failed) : [];
  const blankTails = await blankTailsOfPeers(disk, inputs, measurement, peers, candidates);

  const isGiven = ({ replica }: CopyName): boolean => accessByNode.has(replica);
  const excluded = new Set([...interrupted, ...blankTails].map(copyName));
  const overruns: CopyName[] = [];
  const skippedOverruns: CopyName[] = [];
  const plan = planUncheckedBatch(measurement, {
    ...inputs,
    batchSize: all ? Number.MAX_SAFE_INTEGER : inputs.batchSize,
    dropRot,
    selects: (copy) => isGiven(copy) && !excluded.has(copyName(copy)),
    onSkippedOverrun: (copy) => skippedOverruns.push(copy),
    // Only the comparison of two readings needs every overrun, and only running nodes cause a second reading.
    ...(running.length > 0 && { onUnsettled: (copy) => overruns.push(copy) }),
  });
  const selected = [...interrupted, ...plan.actions.map(plannedCopy)];

  // With `--drop-rot`, the confirmed copies are selected instead of reported.
  const confirmed = dropRot ? [] : plan.confirmed.filter(isGiven);

  return {
    source: { kind: 'new', measurement, plan },
    state,
    listings,
    supplied,
    inventoried: measurement.inventoried,
    copies: selected.map((copy) => ({ copy })),
    counts: batchCountsOf(plan, inputs),
    sizeFindings: sizeFindingsOf(plan, { interrupted, blankTails, skippedOverruns, confirmed }),
    reading: { running, peers, overruns, unreached: segmentsOf(plan.unreached) },
    errors: plan.errors,
  };
}

function checkOptions(metadata: Snapshot, inputs: OverrunInputs, note: BatchOptions['note']): void {
  const unmatched = unmatchedOptions(metadata, inputs.failed, inputs.trustMetadata);
  for (const { message, isUnsafe } of unmatched) {
    if (isUnsafe) throw new InvalidInputError(message);
    note?.(message);
  }
}

function batchCountsOf(plan: OverrunPlanResult, { partial }: OverrunInputs): BatchCounts {
  const { nextAfter, isLast, remaining, measured, skipped } = plan;

  // With `--partial`, no segment waits for a replica.
  const unsupplied = skipped.filter(({ reason }) => reason === 'replica_not_supplied');
  const waiting = partial ? 0 : segmentsOf(unsupplied).length;

  return { nextAfter, isLast, remaining, measured, waiting };
}

/** The copies on the given nodes that need attention, but are no action of the plan. */
type OtherCopies = Record<
  'interrupted' | 'blankTails' | 'skippedOverruns' | 'confirmed',
  readonly CopyName[]
>;

function sizeFindingsOf(plan: OverrunPlanResult, others: OtherCopies): SizeFindings {
  const { short, orphanedFences, skipped, skippedByReason } = plan;
  const { interrupted, blankTails, skippedOverruns, confirmed } = others;
  const unresolved = { short, orphaned_fence: orphanedFences, overrun: skippedOverruns };
  return {
    shortCopies: short.length,
    orphanedFences: orphanedFences.length,
    ...(confirmed.length > 0 && { confirmedCopies: confirmed.length }),
    skipped,
    skippedByReason,
    skippedOverruns: plan.skippedOverruns,
    ...(blankTails.length > 0 && { blankTails }),
    ...unresolvedCopies(unresolved, interrupted),
    elsewhere: [],
  };
}
