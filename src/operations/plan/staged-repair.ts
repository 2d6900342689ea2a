/* Runs the recovery steps on one batch of staged segments, with the local repair engine. */
import { extensibleSegments, needsStaging } from '../../policy/advice/plan/plan-steps.js';
import { basename } from 'node:path';
import { removeTree } from '../../disk/tree.js';
import { parseNodeRoot } from '../../engine/cluster/nodes.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { StorageError } from '../../errors.js';
import { conclude } from '../diagnose/diagnose.js';
import { examine, type Examination } from '../diagnose/examine.js';
import type { DiagnoseRequest } from '../diagnose/survey.js';
import { repair } from '../repair/repair.js';
import { settleLocalNodes } from '../settle/settle.js';
import {
  hasOption,
  optionsOf,
  valuesOf,
  type CommandCall,
} from '../../policy/commands/command-call.js';
import {
  chosenRepair,
  stagedActions,
  type StagedAction,
} from '../../policy/advice/plan/actions.js';
import type { PlanChoices, SegmentOption } from '../../policy/advice/plan/plan.js';
import { repairOptions } from '../../policy/advice/plan/segment-options.js';
import type { RepairResult } from '../repair/repair-result.js';
import type { Effects, StagedDiagnosis } from './effects.js';
import type { Staging } from './staging.js';
import { isTrusted } from '../../policy/metadata/staleness.js';
import { donorConflictProblems } from './donor-conflicts.js';

/** One pass can uncover more work, such as a conflict behind an overrun. */
const MAX_PASSES = 4;

export interface StagedChoices extends PlanChoices {
  /** Segments whose removed records a `QUARANTINE:RUN` donor has. */
  readonly putBack: ReadonlySet<string>;
}

export interface StagedRun {
  readonly staging: Staging;
  /** For the staged nodes and the segments of the batch. */
  readonly request: DiagnoseRequest;
  readonly choices: StagedChoices;
  readonly runner: JobRunner;
}

/** @param first the diagnosis before the repairs. With it, this one assumes what they were allowed to do. */
export async function diagnoseStaged(
  run: StagedRun,
  first?: StagedDiagnosis,
): Promise<StagedDiagnosis & { readonly trusted: readonly string[] }> {
  const { staging, runner, choices } = run;
  const { discardUnproven, healBits = false, splice = false } = choices;
  // A conflict stays visible until it is repaired, so that its other choices are still offered.
  const undisputed = choices.prefer.filter(({ segment }) =>
    first?.diagnosis.segments.some((one) => one.segment === segment && one.conflictRecords === 0n),
  );
  const assumed = {
    discardUnproven,
    prefer: new Map(undisputed.map(({ segment, node }) => [segment, node])),
    ...(first && { reconstruction: { healBits, splice } }),
  };
  const request = { ...run.request, assumed };
  const examination = await examine(staging.disk, request, runner);
  const trusted = dropTrustedDoubts(examination, choices);
  return { trusted, examination, diagnosis: conclude(staging.disk, request, examination) };
}

/** Returns the segments that had a doubt which `--trust-metadata` has removed. */
export function dropTrustedDoubts(
  { review, snapshot }: Examination,
  { trustMetadata, putBack }: StagedChoices,
): string[] {
  // An undo that deletes the last copy of a range's oldest segment makes it look expired. Its put-back explains the
  // absence, as it does for `repair`. A proven deletion still counts.
  for (const segment of putBack) {
    if (review.expiries.get(segment) === 'deleted') continue;
    review.expiries.delete(segment);
    if (review.staleness.get(segment) === 'expired') review.staleness.delete(segment);
  }

  const trusted = trustMetadata.filter((segment) => isTrusted(segment, trustMetadata, snapshot));
  for (const segment of trusted) {
    review.expiries.delete(segment);
    review.awaitingReplicas.delete(segment);
  }
  return trusted.filter((segment) => review.staleness.delete(segment));
}

/**
 * Follows the steps until they change nothing.
 *
 * @returns the last diagnosis, of the segments that needed attention before the last pass.
 * @throws StorageError if the staging area fails.
 */
export async function repairStaged(
  run: StagedRun,
  first: StagedDiagnosis,
  effects: Effects,
): Promise<StagedDiagnosis> {
  let latest = (await extendFromDonors(run, first, effects)) ? await diagnoseStaged(run) : first;
  let segments = run.request.segments ?? [];
  for (let pass = 0; pass < MAX_PASSES; pass++) {
    const chosenActions = segments.flatMap((segment): StagedAction[] => {
      const options = repairOptions(run.choices, segment);
      if (options.length === 0) return [];
      return [
        { kind: 'change', call: repairWith(run, latest, segment, options), segments: [segment] },
      ];
    });
    let changes = 0;
    for (const action of [...chosenActions, ...stagedActions(latest.diagnosis.steps, run.choices)])
      changes += await perform(run, action, latest, effects);
    const { segments: remaining, summary } = latest.diagnosis;
    // The first diagnosis assumes neither reconstruction nor a preferred node.
    const isFinal = pass > 0 || (summary.lostRecords === 0n && chosenActions.length === 0);
    if ((changes === 0 && isFinal) || remaining.length === 0) break;
    segments = remaining.map(({ segment }) => segment);
    latest = await diagnoseStaged({ ...run, request: { ...run.request, segments } }, first);
  }
  return latest;
}

/** The repair that the steps would run on a segment, with the operator's options. */
export function repairWith(
  { request }: StagedRun,
  { examination }: StagedDiagnosis,
  segment: string,
  options: readonly SegmentOption[],
): CommandCall {
  const usual = examination.cluster.repairPreviews.get(segment)?.options ?? [];
  return chosenRepair(options, [...usual, ...optionsOf('--without', request.without ?? [])]);
}

/** No step would restore records to a segment that counts as healthy. */
async function extendFromDonors(
  run: StagedRun,
  first: StagedDiagnosis,
  effects: Effects,
): Promise<boolean> {
  const { donorsBySegment, without = [] } = run.request;
  const { filled, segments: findings } = first.diagnosis;
  const extensible = extensibleSegments(filled, first.examination.snapshot);
  // The steps repair the other segments, with the same donors.
  for (const { segment } of findings.filter(needsStaging))
    if (filled.every((one) => one.segment !== segment)) extensible.delete(segment);
  const segments = (run.request.segments ?? []).filter(
    (segment) =>
      extensible.has(segment) &&
      donorsBySegment?.has(segment) &&
      repairOptions(run.choices, segment).length === 0,
  );
  if (segments.length === 0) return false;
  const call = { name: 'repair', options: optionsOf('--without', without) };
  const result = await runRepair(run, call, { segments, apply: true });

  // A diagnosis compares no healthy segment with its donors, so only this repair sees their conflicts.
  const healthy = result.segments.filter(({ segment }) =>
    findings.every((one) => one.segment !== segment),
  );
  effects.problems.push(...healthy.flatMap(donorConflictProblems));
  return effects.addRepairs(result, first, reconstructionOf(run.choices, call)) > 0;
}

/** Returns the number of copies that changed. */
async function perform(
  run: StagedRun,
  action: StagedAction,
  before: StagedDiagnosis,
  effects: Effects,
): Promise<number> {
  if (action.kind === 'remove')
    return removeStrays(run.staging, action.directories, before, effects);
  const { call } = action;
  let { segments } = action;
  if (call.name === 'settle') return effects.addSettling(await runSettle(run, call, segments));
  if (action.kind === 'reconstruct') {
    // A failed attempt must not truncate the corrupt bytes before the operator accepts the loss.
    const attempt = await runRepair(run, call, { segments, apply: false });
    effects.addAttempts(attempt.segments, before);
    segments = attempt.segments.flatMap(({ segment, healed, spliced }) =>
      healed.length + spliced.length > 0 ? segment : [],
    );
    if (segments.length === 0) return 0;
  }
  const result = await runRepair(run, call, { segments, apply: true });
  return effects.addRepairs(result, before, reconstructionOf(run.choices, call));
}

function reconstructionOf({ healBits = false, splice = false }: PlanChoices, call: CommandCall) {
  // A plan uses both methods by default.
  return { healBits, splice, isDeliberate: true, fillLost: hasOption(call, '--fill-lost') };
}

/** The parts of a request that `repair` and `settle` share. */
function commonInputs({ request, choices, runner }: StagedRun, call: CommandCall) {
  const { metadata, state, ignoreFormat } = request;
  const named = valuesOf(call, '--node').map(parseNodeRoot);
  const ignore = (): void => undefined;
  return {
    cluster: {
      nodes: named.length > 0 ? named : request.nodes,
      metadata,
      state,
      ignoreFormat,
      trustMetadata: choices.trustMetadata,
    },
    common: { quarantine: null },
    listener: { runner, onInterrupt: () => ignore },
  };
}

async function runSettle(run: StagedRun, call: CommandCall, segments: readonly string[]) {
  const { cluster, common, listener } = commonInputs(run, call);
  const batch = { batchSize: 1, after: null, replicationFactor: null, failed: [] };
  const partial = hasOption(call, '--partial');
  const inputs = { ...cluster, ...batch, segments, inventories: [], partial };
  const how = {
    plan: null,
    all: true,
    dropRot: hasOption(call, '--drop-rot'),
    assumeStopped: true,
  };
  const request = { ...common, ...how, inputs, apply: true };
  const { results } = await settleLocalNodes(run.staging.disk, request, listener);
  requireWorkingStaging(results);
  return results;
}

/** @throws StorageError if the staging area fails. */
export async function runRepair(
  run: StagedRun,
  call: CommandCall,
  scope: { readonly segments: readonly string[]; readonly apply: boolean },
): Promise<RepairResult> {
  const { cluster, common, listener } = commonInputs(run, call);
  const how = {
    donors: valuesOf(call, '--donor'),
    donorsBySegment: run.request.donorsBySegment,
    without: valuesOf(call, '--without'),
    prefer: valuesOf(call, '--prefer')[0] ?? null,
    reconstruction: reconstructionOf(run.choices, call),
    discardUnproven: valuesOf(call, '--discard-unproven'),
    maxMend: null,
    out: null,
    yes: true,
    assumeStopped: true,
  };
  const result = await repair(
    run.staging.disk,
    { ...cluster, ...common, ...how, ...scope },
    listener,
  );
  requireWorkingStaging(result.segments.flatMap(({ copies }) => copies));
  return result;
}

function removeStrays(
  staging: Staging,
  directories: readonly string[],
  before: StagedDiagnosis,
  effects: Effects,
): number {
  const strays = directories.flatMap((directory) => {
    const owner = staging.nodes.find(({ root }) => directory.startsWith(`${root}/`));
    const isWritable = owner?.copies.get(basename(directory))?.access === 'writable';
    return isWritable ? { directory, node: owner.node } : [];
  });
  for (const { directory, node } of strays) {
    removeTree(staging.disk, directory);
    effects.addRemoval(basename(directory), node, before);
  }
  return strays.length;
}

/** Errors of the controller's own disk must not pass for faults of a copy. */
const STAGING_FAILURES = ['ENOSPC', 'EDQUOT', 'EFBIG', 'EIO', 'EROFS', 'EMFILE', 'ECHANGED'];

function requireWorkingStaging(
  copies: readonly { readonly error: Pick<Problem, 'code' | 'message'> | null }[],
): void {
  for (const { error } of copies) {
    if (error && STAGING_FAILURES.includes(error.code))
      throw new StorageError(error.code, 'staging', `the staging area failed: ${error.message}`);
  }
}
