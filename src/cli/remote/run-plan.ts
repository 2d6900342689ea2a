/* The parts that `apply` and `restore PLAN` share. */
import { sealWarnings } from '../../control-plane/lost-safeguards.js';
import { ONLY_STOPPED_NODES } from '../../basics/stop-advice.js';
import { RaftReplays } from '../../engine/raft/raft-replays.js';
import { wasFinishedHere } from '../../operations/apply/check-hosts.js';
import { planRunInputs, runPlan } from '../../operations/apply/run-plan.js';
import { findApplied, findAppliedEarlier } from '../../operations/apply/undo-advice.js';
import { requireAllHosts, type Cluster } from '../../operations/cluster/cluster.js';
import { keptPlans, readPlanFile } from '../../operations/plan/plan-file.js';
import { errorsBesidePage } from '../../output/diagnosis/remarks.js';
import { removalPrompt, warnOfUnkeptRecords } from '../../output/pages/removed-records.js';
import { renderApply } from '../../output/plan/apply-page.js';
import { planRunDocument } from '../../output/plan/plan-documents.js';
import { changesText, countPending, type PlanRunView } from '../../output/plan/plan-run-view.js';
import { renderUndo } from '../../output/plan/undo-page.js';
import { inputsOf } from '../../policy/commands/next-calls.js';
import { REPLACED_PLAN } from '../../policy/commands/plan-defaults.js';
import { losesData } from '../../policy/advice/plan/copy-files.js';
import { legalHoldWarner } from '../change-warnings.js';
import { confirmAndRun } from '../confirm-and-run.js';
import type { Context } from '../context.js';
import type { ApplyOptions } from '../options/changing.js';
import type { ProgressOptions } from '../options/common.js';
import type { HostOptions } from '../options/hosts.js';
import { quarantineLocations } from '../places.js';
import { completeResult } from '../print-result.js';
import { startRun } from '../quarantine/start-run.js';
import { controllerOf, hasExplicitMetadata } from './controller.js';
import { diagnosisAfter } from '../../operations/apply/run-commands.js';
import type { PlanRun } from '../../operations/apply/plan-run.js';
import { PLAN_RUN_WEIGHTS } from '../../operations/apply/plan-run-exit.js';
import type { ExitCode } from '../../basics/weights.js';

export interface PlanRunOptions extends ApplyOptions, HostOptions, ProgressOptions {
  readonly cluster: Cluster;
  readonly planQuarantine: string;
  readonly copies?: boolean;
  readonly discardRecoverable?: boolean;
  readonly confirmedVolumes?: readonly string[];
}

export async function runPlanCommand(
  context: Context,
  options: PlanRunOptions,
  goal: 'apply' | 'undo',
  path: string,
): Promise<ExitCode> {
  const { cluster, planQuarantine, copies = false, confirmedVolumes = [] } = options;
  const { nodes, hosts, metadata } = cluster;
  const plan = readPlanFile(context.disk, path);
  requireAllHosts(cluster);
  for (const name of confirmedVolumes.filter(
    (name) => !plan.nodes.some(({ node }) => node === name),
  ))
    context.output.note(`--confirm-volume ${name}: the plan has no such node`);
  const { record } = startRun(context, cluster, planRunInputs(path, plan, nodes));
  const request = {
    run: record,
    goal,
    path,
    plan,
    nodes,
    hosts,
    metadata,
    hasExplicitMetadata: hasExplicitMetadata(context),
    quarantine: quarantineLocations(cluster, planQuarantine),
    confirmedVolumes,
    assumeStopped: options.assumeStopped,
    discardRecoverable: options.discardRecoverable === true,
    inputs: inputsOf(context.call),
    call: context.call,
    replays: cluster.replays ?? new RaftReplays(),
    warn: context.output.warn,
    legalHold: legalHoldWarner(context),
  };
  // The text of a dry run has these warnings in its review.
  if (goal === 'apply' && (options.json || options.apply))
    sealWarnings(plan).forEach(context.output.warn);
  const controller = controllerOf(context, options);
  const render = goal === 'apply' ? renderApply : renderUndo;
  const history: Pick<PlanRunView, 'runId' | 'wasFinished' | 'replacedPlans'> = {
    runId: record.id,
    wasFinished: (stored) => wasFinishedHere(context.disk, request, stored),
    replacedPlans: () => keptPlans(context.disk, path),
  };
  const { end: run, exitCode } = await confirmAndRun<PlanRun>(context, options, {
    printsResume: true,
    run: async (apply) =>
      completeResult(
        await runPlan(controller, { ...request, apply }),
        PLAN_RUN_WEIGHTS,
        (result, view) =>
          render(result, {
            ...view,
            applied: apply,
            copies,
            path,
            ...history,
            appliedPlan: () => findApplied(context.disk, request, { path, plan }),
            appliedEarlier: () => findAppliedEarlier(context.disk, request),
            diagnosisAfter: () => diagnosisAfter(controller, request),
          }),
        (result) => planRunDocument(result, { goal, call: context.call, ...history }, path),
      ),
    errorsBesideText: (result) =>
      result.diagnosis ? errorsBesidePage(result.diagnosis) : failures(result),
    // A failed check must not skip the prompt, because the next check may pass.
    changes: (result) => countPending(result) + failures(result).length,
    question: (_, result) => questionAbout(result, goal),
  });
  if (run && options.json) warnOfUnkeptRecords(context.output.warn, run.removed ?? [], run.applied);
  return exitCode;
}

function questionAbout(preview: PlanRun, goal: 'apply' | 'undo'): string {
  const { plan, removed = [] } = preview;
  const loss = goal === 'apply' && losesData(plan) ? 'DATA LOSS is listed above. ' : '';
  const action = goal === 'apply' ? 'Apply' : 'Undo';
  return `${ONLY_STOPPED_NODES}\n${loss}${removalPrompt(removed)}${action} the plan on ${changesText(plan, countPending(preview))}?`;
}

/** A replaced plan is a finding, which the page reports. */
function failures({ errors }: PlanRun): PlanRun['errors'] {
  return errors.filter(({ code }) => code !== REPLACED_PLAN);
}
