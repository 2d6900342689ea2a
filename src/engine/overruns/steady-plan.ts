/* Confirms the findings of `plan-overrun` on running nodes by reading again. Writes nothing. */
import { exceptCopies } from '../../control-plane/copy-key.js';
import type { Disk } from '../../disk/disk.js';
import { segmentsOf, withoutTransientFindings } from '../../policy/metadata/batch-findings.js';
import { hasDoubts, type BatchReading, type Doubts } from '../../policy/overruns/batch-alarms.js';
import { unresolvedCopies, type UnresolvedCopy } from '../../policy/overruns/unresolved-copies.js';
import type { Progress } from '../runtime/progress.js';
import { observeSituation, runningAndPeers } from './observe-cluster.js';
import type { OverrunInputs } from './overrun-inputs.js';
import { planCheckedBatch, type CheckedPlan } from './plan-overrun.js';
import { readSteadily, type ReadBatch } from './read-steadily.js';

export interface SteadyPlan extends CheckedPlan, ReadBatch {
  /** The nodes as the latest reading measured them. */
  readonly inputs: OverrunInputs;
}

/**
 * Runs `planCheckedBatch` until running nodes no longer disturb it. A stopped cluster is read once.
 *
 * @param measure returns the inputs of one reading. Remote nodes must measure their copies for each.
 * @throws the errors of `measureCopies`.
 */
export function planSteadyBatch(
  disk: Disk,
  measure: (isRepeated: boolean) => Promise<OverrunInputs>,
  progress?: Progress,
): Promise<SteadyPlan> {
  const read = async (isRepeated: boolean): Promise<SteadyPlan> => {
    const inputs = await measure(isRepeated);
    const plan = await planCheckedBatch(disk, inputs, progress);
    return { ...plan, inputs, reading: readingOf(disk, inputs, plan) };
  };
  return readSteadily({ read, without: withoutTransient });
}

function readingOf(disk: Disk, inputs: OverrunInputs, plan: CheckedPlan): BatchReading {
  const { state, result, newerSegments } = plan;
  const { short, orphanedFences, skippedOverrunCopies = [], refused = [] } = result;
  const found = { short, orphaned_fence: orphanedFences, overrun: skippedOverrunCopies };

  // A host that has failed is no reason to read again, and a refusal keeps its error.
  const hostErrors = inputs.remoteMeasurement?.errors ?? [];
  const refusedSegments = segmentsOf(refused);
  const errors = result.errors.filter(
    (error) => !hostErrors.includes(error) && !refusedSegments.includes(error.path),
  );

  const findings = {
    unresolved: unresolvedCopies(found).unresolvedCopies ?? [],
    fencedFollowers: result.fencedFollowers ?? [],
    unreached: segmentsOf(result.unreached),
    errors,
    refused,
    selected: [...result.actions, ...(result.strayActions ?? [])],
    overruns: result.overruns ?? [],
    newer: newerSegments,
  };

  // Finding the nodes that run searches all processes, so it needs a finding to confirm.
  const isDoubtful = refused.length > 0 || hasDoubts(findings);
  if (!isDoubtful) return { ...findings, running: [], peers: [] };

  // Reading again cannot update a snapshot, but it does get past a file that an expiry has just deleted.
  const hasVanishedFile = errors.some(({ code }) => code === 'ENOENT');
  if (!hasVanishedFile) return { ...findings, ...runningAndPeers(disk, inputs, state) };
  return { ...findings, running: observeSituation(disk, inputs, state).running, peers: [] };
}

/** The planned copies stay. */
function withoutTransient(plan: SteadyPlan, transient: Doubts): SteadyPlan {
  const copiesWith = (kind: UnresolvedCopy['finding']) =>
    transient.unresolved.filter(({ finding }) => finding === kind);
  const { skippedOverrunCopies = [], ...rest } = withoutTransientFindings(plan.result, transient);
  const skipped = exceptCopies(skippedOverrunCopies, copiesWith('overrun'));

  const result = {
    ...rest,
    short: exceptCopies(rest.short, copiesWith('short')),
    orphanedFences: exceptCopies(rest.orphanedFences, copiesWith('orphaned_fence')),
    skippedOverruns: skipped.length,
    ...(skipped.length > 0 && { skippedOverrunCopies: skipped }),
    unreached: rest.unreached.filter(({ segment }) => !transient.unreached.includes(segment)),
    errors: rest.errors.filter((error) => !transient.errors.includes(error)),
  };
  return { ...plan, result };
}
