/*
 * The workflow of `plan-overrun`. It writes nothing, and is in `engine/` because `settle` shares steps 1, 2 and 4.
 *
 * 1. `measureCopies` loads the metadata, and measures the size of each copy.
 * 2. `planUncheckedBatch` compares those sizes with the seals, and selects one batch. It believes the metadata.
 * 3. `checkSeals` asks `authorize` whether the volumes contradict a seal of the batch. If so, its copies are refused.
 *    A seal that a majority exceeds is only reported, because the actions are the server's plan.
 *    The same pass samples each copy of the batch, to say what its overrun is.
 * 4. `reviewBatch` adds the findings that settling cannot fix.
 *
 * If running nodes disturb these steps, `planSteadyBatch` repeats them.
 */
import { copyName } from '../../control-plane/copy-key.js';
import type {
  PlannedAction,
  SavedOverrun,
  SealContext,
} from '../../documents/overrun-plan-document.js';
import type { SizeDetails } from '../../documents/inventory.js';
import type { SealFindings } from '../../control-plane/lost-safeguards.js';
import { compareUtf8 } from '../../control-plane/utf8-order.js';
import type { Disk } from '../../disk/disk.js';
import {
  authorize,
  evidenceOf,
  type Refusal,
  type SealEvidence,
} from '../../policy/metadata/authorize.js';
import { newerSegments, type BatchFindings } from '../../policy/metadata/batch-findings.js';
import { BatchMajorities } from '../../policy/metadata/batch-majorities.js';
import { sealContextOf, withConfirmation } from '../../policy/metadata/check-seal.js';
import { NO_FILES } from '../../policy/metadata/cluster-files.js';
import { expiredAmong, withoutExpired } from '../../policy/metadata/expiry.js';
import { hiddenBySnapshot } from '../../policy/metadata/hidden-findings.js';
import { adviceAbout } from '../../policy/metadata/remedies.js';
import type { ExceededSeal } from '../../policy/metadata/protected-overruns.js';
import type { StalenessReason } from '../../policy/metadata/staleness.js';
import { afterSealOf, type AfterSeal } from '../../policy/overruns/after-seal.js';
import type { CopyName } from '../../policy/overruns/orphaned-fence.js';
import {
  planBySize,
  type OverrunPlan,
  type OverrunPlanOptions,
} from '../../policy/overruns/overrun-plan.js';
import { blockedByUncertainty } from '../../policy/overruns/skipped-copies.js';
import { savedSeal, otherInterruptedChanges } from '../../policy/overruns/select-copies.js';
import { advisedProblem, hiddenFindingProblems } from '../cluster/cluster-files.js';
import type { ClusterState } from '../cluster/cluster-state.js';
import type { Problem } from '../runtime/problem.js';
import type { Progress } from '../runtime/progress.js';
import { blankTailsOfPeers } from './blank-tails.js';
import { measureCopies, type Measurement } from './measure-copies.js';
import { runningAndPeers, withEvidence } from './observe-cluster.js';
import { failedCopiesOf, type OverrunInputs } from './overrun-inputs.js';
import { refusalProblem, reviewBatch } from './review-batch.js';
import { interruptedCopyProblem } from '../copies/interrupted-copy.js';

export interface SampledAction extends PlannedAction, SizeDetails {
  readonly afterSeal: AfterSeal;
}

interface RefusedCopy extends CopyName, Partial<Omit<SampledAction, keyof CopyName>> {
  readonly reason: Refusal['reason'];
  readonly message: string;
}

export interface OverrunPlanResult extends OverrunPlan, BatchFindings {
  /** The copies of this batch that are outside their replica sets, and so not in the server's plan. Absent if there are none. */
  readonly strayActions?: readonly SampledAction[];
  /** Every unsettled copy, so that `settle --plan` can check which of them remain. */
  readonly overruns?: readonly SavedOverrun[];
  /** The copies that `skippedOverruns` counts. Absent if there are none. */
  readonly skippedOverrunCopies?: readonly SavedOverrun[];
  /** The overruns on serving peers that are only blank space, and are in no batch. Absent if there are none. */
  readonly blankTails?: readonly CopyName[];
  /** The active segments after which a later one is on disk. Only `settle` reports them. Absent if there are none. */
  readonly rolledSegments?: readonly string[];
  /** The segments of `--segment`, which limit the verdict of `settle --plan` too. Absent without that option. */
  readonly selectedSegments?: readonly string[];
  /** One entry per segment with an action. */
  readonly seals?: readonly SealContext[];
  /** The nodes of the metadata, by which `settle` names the same targets. */
  readonly nodes?: readonly string[];
  /** Copies of this batch that `settle` would refuse; absent if there are none. */
  readonly refused?: readonly RefusedCopy[];
  /** Measurement failures, both local and recorded in inventories. */
  readonly errors: readonly Problem[];
}

export interface CheckedBatch extends OverrunPlanResult {
  readonly actions: readonly SampledAction[];
}

export interface CheckedPlan extends Measurement {
  readonly result: CheckedBatch;
  /** The segments on disk that look newer than the metadata. Empty unless the metadata is in doubt. */
  readonly newerSegments: readonly string[];
}

/**
 * A newer segment on disk, without any sign of an overrun, is no finding of `plan-overrun`. Example: the snapshot
 * lists s3 as active, and the nodes have since rolled to s4. `plan-overrun` exits 0, as documented. `settle`
 * reports s3 and exits 1, even in a dry run, because its exit code 0 promises that no listed segment is overrun.
 * The batch lists s3 in `rolledSegments`, so that `settle --plan` does the same.
 */
const UNREPORTED_DOUBTS: readonly StalenessReason[] = ['rolled'];

/**
 * Plans one batch of settle actions, and checks its seals against the volumes.
 *
 * @throws the errors of `measureCopies`.
 */
export async function planCheckedBatch(
  disk: Disk,
  inputs: OverrunInputs,
  progress?: Progress,
): Promise<CheckedPlan> {
  const measurement = await measureCopies(disk, inputs, progress);
  const { metadata } = measurement;
  const { segments = [] } = inputs;

  // The server measures an open copy by its records, so its plan omits the blank tails of serving peers too.
  const bySize = planWithLists(measurement, inputs, []);
  const candidates = [...bySize.overruns, ...bySize.skippedOverruns];
  const isOneBatch = candidates.length === bySize.batch.actions.length;
  const blankTails = await findBlankTails(disk, inputs, measurement, candidates, isOneBatch);
  const { batch, overruns, skippedOverruns } =
    blankTails.length > 0 ? planWithLists(measurement, inputs, blankTails) : bySize;

  const reviewOptions = { failed: failedCopiesOf(inputs), ignores: UNREPORTED_DOUBTS };
  const compareWithVolumes = async (evidence: SealEvidence) => {
    const checkedSeals = checkSeals(evidence, measurement, batch.actions);
    const review = await reviewBatch(evidence, measurement, batch, reviewOptions);
    const isDoubted = doubtsMetadata(batch) || review.staleMetadataErrors.length > 0;
    return { ...checkedSeals, review, newer: isDoubted ? newerSegments(evidence) : [] };
  };
  const checked = await withEvidence(disk, inputs, measurement, compareWithVolumes);
  const { sampled, refusals, seals, sealFindings, review } = checked;
  const rolledSegments = review.unreportedSegments;

  const { actions, strayActions, refused } = separateActions(sampled, refusals);
  const refusalErrors = [...refusals].map(([segment, refusal]) => refusalProblem(segment, refusal));
  const result = {
    ...batch,
    actions,
    ...(strayActions.length > 0 && { strayActions }),
    errors: [...batch.errors, ...refusalErrors, ...review.staleMetadataErrors],
    seals,
    overruns,
    ...(skippedOverruns.length > 0 && { skippedOverrunCopies: skippedOverruns }),
    ...(blankTails.length > 0 && { blankTails }),
    ...(rolledSegments.length > 0 && { rolledSegments }),
    ...(segments.length > 0 && { selectedSegments: segments }),
    nodes: [...metadata.nodes].sort(compareUtf8),
    ...(refused.length > 0 && { refused }),
    ...sealFindings,
    ...review.findings,
  };

  return { ...measurement, result, newerSegments: checked.newer };
}

/** Also lists the overruns of all batches, and those that no batch covers. */
function planWithLists(
  measurement: Measurement,
  inputs: OverrunInputs,
  omitted: readonly CopyName[],
) {
  const names = new Set(omitted.map(copyName));
  const selects = (copy: CopyName): boolean => names.size === 0 || !names.has(copyName(copy));
  const overruns: SavedOverrun[] = [];
  const skippedOverruns: SavedOverrun[] = [];
  const batch = planUncheckedBatch(measurement, {
    ...inputs,
    selects,
    onUnsettled: (copy) => {
      if (selects(copy)) overruns.push(copy);
    },
    onSkippedOverrun: (copy) => skippedOverruns.push(copy),
  });
  return { batch: { ...batch, unsettled: overruns.length }, overruns, skippedOverruns };
}

/** Observing the nodes searches all processes, so it is done only if a copy is overrun. */
async function findBlankTails(
  disk: Disk,
  inputs: OverrunInputs,
  measurement: Measurement,
  overruns: readonly SavedOverrun[],
  isOneBatch: boolean,
): Promise<CopyName[]> {
  if (overruns.length === 0) return [];

  // Finding the local nodes that run searches all processes. That costs more than sampling one batch, and is
  // needless if no overrun is blank. Without Raft state, there is no search to avoid.
  if (isOneBatch && !inputs.remoteMeasurement && measurement.state.own.kind !== 'absent') {
    const nodes = inputs.nodes.map(({ node }) => node);
    const blank = await blankTailsOfPeers(disk, inputs, measurement, nodes, overruns);
    if (blank.length === 0) return [];
  }

  const { peers } = runningAndPeers(disk, inputs, measurement.state);
  return blankTailsOfPeers(disk, inputs, measurement, peers, overruns);
}

type SelectionOptions = Pick<
  OverrunPlanOptions,
  'selects' | 'dropRot' | 'onUnsettled' | 'onSkippedOverrun'
>;

/**
 * Selects one batch with `planBySize`, and adds what the nodes' Raft state knows about the other segments.
 * It reads no file, so a seal of the batch can still be stale.
 */
export function planUncheckedBatch(
  { state, selectedMetadata, supplied, errors }: Measurement,
  inputs: OverrunInputs & SelectionOptions,
): OverrunPlanResult {
  const failed = failedCopiesOf(inputs);
  const batch = planBySize(selectedMetadata, supplied, { ...inputs, failed });

  // `planBySize` passes over a seal that may be uncommitted, and over one that only the Raft state has.
  // If such a seal would show a finding, that is an error and not "nothing to settle".
  const uncertain = blockedByUncertainty(selectedMetadata, supplied, failed);
  const uncertainErrors = uncertaintyProblems(state, uncertain);
  const hidden = hiddenBySnapshot(state, inputs.segments, supplied, failed);
  const hiddenErrors = hiddenFindingProblems(hidden, state);

  // `settle` itself refuses a copy of the batch if another command was interrupted on it.
  const excluded = failed.union(new Set(batch.actions.map(copyName)));
  const interruptions = otherInterruptedChanges(selectedMetadata, supplied)
    .filter((copy) => !excluded.has(copyName(copy)) && inputs.selects?.(copy) !== false)
    .map((copy) => interruptedCopyProblem(copyName(copy), copy.command));

  // The nodes delete the copies of an expired segment. Those are not short.
  return {
    ...batch,
    short: withoutExpired(batch.short, state),
    unreached: withoutExpired(batch.unreached, state),
    ...expiredAmong([...batch.short, ...batch.unreached], state),
    errors: [...errors, ...uncertainErrors, ...hiddenErrors, ...interruptions],
  };
}

function uncertaintyProblems(state: ClusterState, segments: readonly string[]): Problem[] {
  if (segments.length === 0) return [];

  const sources = evidenceOf(state, NO_FILES);
  return segments.map((segment) => {
    const advice = adviceAbout(segment, { reason: 'uncertain' }, sources);
    return advisedProblem(advice, state.snapshot);
  });
}

interface CheckedSeals {
  /** Every copy of the batch, in order. */
  readonly sampled: readonly SampledAction[];
  /** By segment. */
  readonly refusals: ReadonlyMap<string, Refusal>;
  /** For each accepted seal, the facts that a host needs to check it again without its peers. */
  readonly seals: readonly SealContext[];
  readonly sealFindings: SealFindings;
}

/**
 * Asks `authorize` about each segment. The context of a seal and the samples need the same facts about the copies,
 * and those are remembered only for the latest segments, so one pass derives all three.
 */
function checkSeals(
  evidence: SealEvidence,
  { metadata, supplied }: Measurement,
  actions: readonly PlannedAction[],
): CheckedSeals {
  const { copiesOf } = evidence.files;
  const refusals = new Map<string, Refusal>();
  const seals: SealContext[] = [];
  const sampled: SampledAction[] = [];

  // A host that settles this batch cannot see its peers, so the check must be that of a `settle` on all nodes.
  const majorities = new BatchMajorities(evidence, supplied, 'beside_overrun');

  // A batch that wraps around can return to its first segment, and each segment is checked once.
  const checked = new Set<string>();
  for (const action of actions) {
    const { segment } = action;
    const verdict = checked.has(segment) ? null : authorize(evidence, { segment });
    checked.add(segment);
    sampled.push(sampleAction(action, evidence, supplied, majorities.examine({ segment })));
    if (!verdict) continue;

    if (verdict.kind === 'refused') {
      refusals.set(segment, verdict);
      continue;
    }

    const entry = metadata.byName.get(segment);
    if (entry?.state !== 'sealed') continue;

    // A batch does not record `--trust-metadata`, so it must not pass a trusted seal off as a confirmed one.
    const context = sealContextOf(entry, metadata, copiesOf);
    const isTrusted = evidence.trusted.includes(segment);
    seals.push(isTrusted ? context : withConfirmation(context, copiesOf));
  }

  return { sampled, refusals, seals, sealFindings: majorities.findings() };
}

function sampleAction(
  action: PlannedAction,
  { files }: SealEvidence,
  supplied: Measurement['supplied'],
  exceeded: ExceededSeal | null,
): SampledAction {
  const { replica, segment } = action;
  const measured = supplied.find(({ node }) => node === replica)?.copies.get(segment);
  if (!measured) throw new RangeError(`${copyName(action)} was planned but not measured`);

  const seal = savedSeal(action);
  const probe = files.copiesOf(segment).find(({ node }) => node === replica);
  const sample = () => probe?.sampleOverrun?.(seal) ?? 'unknown';
  const hasExcess = exceeded?.excesses.has(replica) === true;
  return { ...action, afterSeal: afterSealOf(seal, { measured, sample, hasExcess }) };
}

/** A copy whose seal is refused stays in the result, but not as an action. Nor is a stray in the server's plan. */
function separateActions(planned: readonly SampledAction[], refusals: CheckedSeals['refusals']) {
  const actions: SampledAction[] = [];
  const strayActions: SampledAction[] = [];
  const refused: RefusedCopy[] = [];
  for (const action of planned) {
    const refusal = refusals.get(action.segment);
    if (refusal) refused.push({ ...action, reason: refusal.reason, message: refusal.message });
    else if (action.isStray) strayActions.push(action);
    else actions.push(action);
  }
  return { actions, strayActions, refused };
}

/** Whether the metadata may hide an overrun. */
export function doubtsMetadata({ errors }: Pick<OverrunPlanResult, 'errors'>): boolean {
  return errors.some(({ code }) => code === 'EMETADATA');
}
