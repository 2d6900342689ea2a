/* Undoes a plan: checks every host, backs up the records that will be removed, and restores the files. */
import { itemAt, nonEmptyLists } from '../../basics/lists.js';
import { confirmations } from '../plan/plan-commands.js';
import type { GivenOption, Command } from '../../policy/commands/command-call.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import { onEachHost, valuesAmong } from '../../remote/transport/hosts.js';
import {
  checkHosts,
  plannedClusterOf,
  type CheckedCluster,
  type PlanRunRequest,
} from './check-hosts.js';
import { checkReplacedPlan } from './undo-advice.js';
import { prepareUndo, undoOnHost } from './undo-hosts.js';
import {
  putBackLocally,
  putBackWithPlan,
  type KeptEntry,
  putBackOffer,
} from '../restore/put-back.js';
import type { UndoRemovals } from '../../policy/advice/plan/undo-removals.js';
import { markVolumes } from './plan-markers.js';
import {
  changePhase,
  finishChanges,
  lockingOf,
  nodeRuns,
  obstaclesAfter,
  recordPlaces,
  unchangedRun,
  type PlanOutcome,
} from './plan-run.js';
import { diagnosisAfter } from './run-commands.js';

export async function undoOnHosts(
  controller: Controller,
  request: PlanRunRequest,
  planHosts: readonly Host[],
): Promise<PlanOutcome> {
  // 1. Check every host.
  const checked = await checkHosts(controller, request, planHosts);
  const { hosts } = checked;
  const obstacles = await obstaclesAfter(checked, request, planHosts);
  if (obstacles.length > 0) return unchangedRun(request, checked, obstacles);

  // 2. Check that this is the plan that was applied. An interrupted undo can leave its markers after it has
  // restored every file, so the rerun removes them before it fails.
  const replaced = checkReplacedPlan(controller.disk, request, hosts);
  const cleansUp = request.apply && hosts.some(({ wasUndone }) => wasUndone);
  if (replaced.length > 0 && !cleansUp) return unchangedRun(request, checked, replaced);

  // 3. Back up the records. This precedes the markers, so a refused undo leaves no trace of an interrupted plan.
  const prepared = await prepareUndo(controller, request, hosts);
  if (prepared.errors.length > 0) return unchangedRun(request, checked, prepared.errors);
  if (!request.apply)
    return {
      ...unchangedRun(request, checked, []),
      ...nonEmptyLists({ removed: prepared.removals }),
    };

  // 4. Mark the volumes, and restore the copies.
  const markErrors = await markVolumes(controller, request, hosts);
  if (markErrors.length > 0) return unchangedRun(request, checked, markErrors);
  const undone = await restoreCopies(controller, request, checked, planHosts, prepared);
  if (undone.errors.length > 0) return undone;

  return { ...undone, applied: replaced.length === 0, errors: replaced };
}

async function restoreCopies(
  controller: Controller,
  request: PlanRunRequest,
  checked: CheckedCluster,
  planHosts: readonly Host[],
  forecast: UndoRemovals,
): Promise<PlanOutcome> {
  const { plan } = request;
  const { hosts } = checked;

  const outcomes = await onEachHost(controller, changePhase('Restoring', hosts), hosts, (host) =>
    undoOnHost(host, forecast, request, lockingOf(plan)),
  );
  const succeeded = hosts.filter((_, index) => outcomes[index]?.ok);
  recordPlaces(controller, request, succeeded);

  if (valuesAmong(outcomes).some(({ leftBackups }) => leftBackups > 0))
    controller.note(`The plan's backups remain until you prune them. See "malachi quarantine -h".`);

  const changes = outcomes.map((one) =>
    one.ok ? { ...one, value: one.value.changedCopies } : one,
  );
  const errors = await finishChanges(controller, request, checked, changes, planHosts);
  const result = { plan, applied: true, nodes: nodeRuns(plan, checked.checks, changes) };

  // A host that has failed may have removed any of its records, so its forecast is reported.
  const removed = hosts.flatMap(({ body }, index) => {
    const outcome = itemAt(outcomes, index);
    if (outcome.ok) return outcome.value.removed;
    return forecast.removals.filter(({ node }) => node === body.plan.node);
  });

  const kept = valuesAmong(outcomes).flatMap((one) => one.kept);
  return {
    ...result,
    diagnosis: null,
    errors,
    ...nonEmptyLists({ removed }),
    ...(kept.length > 0 && { putBack: putBackOffer(putBackAfterUndo(controller, request, kept)) }),
  };
}

/** `repair` reaches no other host, and cannot replace the Raft state or a log directory that the undo has removed. */
function putBackAfterUndo(
  controller: Controller,
  request: PlanRunRequest,
  kept: readonly KeptEntry[],
): Command[] {
  const { plan } = request;
  const diagnosis = diagnosisAfter(controller, request);
  const isLocal = plannedClusterOf(request).hosts.size === 0;
  const overrides = request.assumeStopped ? [{ flag: '--assume-stopped' }] : [];
  if (isLocal && !plan.raftGroups)
    return [putBackLocally(controller.disk, kept, diagnosis, overrides)];

  // A salvage gives up metadata, so the operator must choose it again.
  const planning = plan.raftGroups ? [{ flag: '--rebuild-raft' }] : [];
  const applying = [...confirmations(plan), ...quarantineOption(request), ...overrides];
  return putBackWithPlan(controller.disk, kept, diagnosis, { planning, applying });
}

/** A library call has no command line, and gives the same path for local and remote nodes. */
function quarantineOption({ call, quarantine }: PlanRunRequest): GivenOption[] {
  if (!call) return [{ flag: '--quarantine', value: quarantine.remote }];
  return call.options?.filter(({ flag }) => flag === '--quarantine') ?? [];
}
