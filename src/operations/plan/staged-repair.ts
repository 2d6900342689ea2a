/* Runs the recovery steps on one batch of staged segments, with the local repair engine. */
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
import { settle } from '../settle/settle.js';
import { hasOption, optionsOf, valuesOf } from '../../policy/common/command-call.js';
import { stagedActions, type StagedAction } from '../../policy/plan/actions.js';
import type { PlanChoices } from '../../policy/plan/plan.js';
import type { Effects, StagedDiagnosis } from './effects.js';
import type { Staging } from './staging.js';
import { isTrusted } from '../../policy/metadata/staleness.js';

/** One pass can uncover more work, such as a conflict behind an overrun. */
const MAX_PASSES = 4;

export interface StagedRun {
  readonly staging: Staging;
  /** For the staged nodes and the segments of the batch. */
  readonly request: DiagnoseRequest;
  readonly choices: PlanChoices;
  readonly runner: JobRunner;
}

/** @param reconstructs whether records that can be reconstructed count as available. */
export async function diagnoseStaged(
  run: StagedRun,
  reconstructs = false,
): Promise<StagedDiagnosis> {
  const { staging, runner, choices } = run;
  const { discardUnproven, healBits = false, splice = false } = choices;
  const assumed = {
    discardUnproven,
    ...(reconstructs && { reconstruction: { healBits, splice } }),
  };
  const request = { ...run.request, assumed };
  const examination = await examine(staging.disk, request, runner);
  dropTrustedDoubts(examination, choices);
  return { examination, diagnosis: conclude(staging.disk, request, examination) };
}

export function dropTrustedDoubts(
  { review, snapshot }: Examination,
  { trustMetadata }: PlanChoices,
): void {
  for (const segment of trustMetadata)
    if (isTrusted(segment, trustMetadata, snapshot)) review.staleness.delete(segment);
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
  let latest = (await replacePlaceholders(run, first, effects)) ? await diagnoseStaged(run) : first;
  for (let pass = 0; pass < MAX_PASSES; pass++) {
    let changes = 0;
    for (const action of stagedActions(latest.diagnosis.steps, run.choices))
      changes += await perform(run, action, latest, effects);
    const { segments: remaining, summary } = latest.diagnosis;
    // The first diagnosis also counts records as lost that can be reconstructed.
    if (changes === 0 && (pass > 0 || summary.lostRecords === 0n)) break;
    const segments = remaining.map(({ segment }) => segment);
    latest = await diagnoseStaged({ ...run, request: { ...run.request, segments } }, true);
  }
  return latest;
}

/** A copy with placeholders counts as healthy, so no step would restore its records from a donor. */
async function replacePlaceholders(
  run: StagedRun,
  first: StagedDiagnosis,
  effects: Effects,
): Promise<boolean> {
  const { donorsBySegment, without = [] } = run.request;
  const filled = new Set(first.diagnosis.filled.map(({ segment }) => segment));
  const segments = [...filled].filter((segment) => donorsBySegment?.has(segment));
  if (segments.length === 0) return false;
  const call = { name: 'repair', options: optionsOf('--without', without) };
  return (await perform(run, { kind: 'change', call, segments }, first, effects)) > 0;
}

/** Returns the number of copies that changed. */
async function perform(
  { staging, request, choices, runner }: StagedRun,
  action: StagedAction,
  before: StagedDiagnosis,
  effects: Effects,
): Promise<number> {
  if (action.kind === 'remove') return removeStrays(staging, action.directories, effects);
  const { segments, call } = action;
  const { metadata, ignoreFormat, donorsBySegment } = request;
  const named = valuesOf(call, '--node').map(parseNodeRoot);
  const nodes = named.length > 0 ? named : request.nodes;
  const selection = { nodes, metadata, ignoreFormat, segments };
  const common = { apply: true, quarantine: null, trustMetadata: choices.trustMetadata };
  const ignore = (): void => undefined;
  const listener = { runner, onInterrupt: () => ignore };
  if (call.name === 'settle') {
    const batch = { batchSize: 1, after: null, replicationFactor: null, failed: [] };
    const inputs = {
      ...selection,
      ...batch,
      inventories: [],
      partial: hasOption(call, '--partial'),
    };
    const how = {
      plan: null,
      all: true,
      dropRot: hasOption(call, '--drop-rot'),
      assumeUnused: true,
    };
    const { results } = await settle(staging.disk, { ...common, ...how, inputs }, listener);
    requireWorkingStaging(results);
    return effects.addSettling(results, before);
  }
  const reconstruction = {
    healBits: choices.healBits === true,
    splice: choices.splice === true,
    fillLost: hasOption(call, '--fill-lost'),
  };
  const how = {
    donors: valuesOf(call, '--donor'),
    donorsBySegment,
    without: valuesOf(call, '--without'),
    prefer: valuesOf(call, '--prefer')[0] ?? null,
    reconstruction,
    discardUnproven: choices.discardUnproven?.filter((segment) => segments.includes(segment)),
    maxMend: null,
    out: null,
    yes: true,
  };
  const repairs = { ...common, ...selection, ...how };
  if (action.kind === 'reconstruct') {
    // A failed attempt must not truncate the corrupt bytes before the operator accepts the loss.
    const attempt = await repair(staging.disk, { ...repairs, apply: false }, listener);
    effects.addAttempts(attempt.segments, before);
    repairs.segments = attempt.segments.flatMap(({ segment, healed, spliced }) =>
      healed.length + spliced.length > 0 ? segment : [],
    );
    if (repairs.segments.length === 0) return 0;
  }
  const result = await repair(staging.disk, repairs, listener);
  requireWorkingStaging(result.segments.flatMap(({ copies }) => copies));
  return effects.addRepairs(result, before, reconstruction);
}

function removeStrays(staging: Staging, directories: readonly string[], effects: Effects): number {
  const strays = directories.flatMap((directory) => {
    const owner = staging.nodes.find(({ root }) => directory.startsWith(`${root}/`));
    const isWritable = owner?.copies.get(basename(directory))?.access === 'writable';
    return isWritable ? { directory, node: owner.node } : [];
  });
  for (const { directory, node } of strays) {
    removeTree(staging.disk, directory);
    effects.addRemoval(basename(directory), node);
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
