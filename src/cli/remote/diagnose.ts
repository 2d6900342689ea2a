/* `diagnose` with remote hosts or `--plan-out`. */
import type { Problem } from '../../engine/runtime/problem.js';
import { InvalidInputError } from '../../errors.js';
import type { Cluster } from '../../operations/cluster/cluster.js';
import type { DiagnoseRequest } from '../../operations/diagnose/survey.js';
import type { Diagnosis } from '../../operations/diagnose/diagnosis.js';
import { diagnoseHosts, withInventories } from '../../operations/hosts/diagnose-hosts.js';
import { surveyHosts, type ClusterRequest } from '../../operations/hosts/survey-hosts.js';
import { createPlan, type PlannedDiagnosis } from '../../operations/plan/create-plan.js';
import { withScratch } from '../../operations/plan/scratch.js';
import type { PlanText } from '../../output/diagnosis/diagnosis-page.js';
import { ineffectiveSentences } from '../../output/plan/plan-advice.js';
import {
  mayLoseData,
  planSummary,
  protectedGroupSentences,
  renderLosses,
  renderPlanUnproven,
  sourceSentences,
} from '../../output/plan/plan-review.js';
import { planDocument } from '../../output/plan/plan-documents.js';
import { renderRaftReview } from '../../output/plan/raft-review.js';
import { paragraphs } from '../../output/prose.js';
import type { Style } from '../../output/style.js';
import { unprovenWithinSeal } from '../../output/unproven-text.js';
import type { SegmentUnproven } from '../../policy/segment/model/unproven.js';
import { countChanges } from '../../policy/advice/plan/copy-files.js';
import type { PlanChoices } from '../../policy/advice/plan/plan.js';
import type { Context } from '../context.js';
import type { RunnerOptions } from '../options/common.js';
import type { HostOptions } from '../options/hosts.js';
import { controllerOf, hasExplicitMetadata } from './controller.js';
import { keepsServing } from '../../policy/advice/next/after-rejoin.js';
import { does } from '../../policy/advice/steps/step.js';

interface ClusterOptions extends Omit<ClusterRequest, 'hosts'>, HostOptions, RunnerOptions {
  readonly cluster: Cluster;
}

interface Options extends ClusterOptions, Required<PlanChoices> {
  readonly planOut: string | null;
  readonly reconstructs: boolean;
  readonly donors: readonly string[];
  readonly stagingBytes: number;
}

export interface DiagnosisWithPlan {
  readonly diagnosis: Diagnosis;
  /** Text that precedes the recovery steps. */
  readonly renderPlan?: (style: Style) => PlanText;
  /** Additional JSON fields. */
  readonly fields?: object;
}

/** Runs an operation on the inventories of the cluster file's hosts, with MD5 digests. */
export function withHostInventories<Result extends { readonly diagnosis: Diagnosis }>(
  context: Context,
  options: ClusterOptions,
  operation: (request: DiagnoseRequest) => Promise<Result>,
): Promise<Result> {
  const cluster = { ...requestOf(options), md5: true };
  return withInventories(controllerOf(context, options), cluster, operation);
}

/** Like `withHostInventories`, for an operation that makes no diagnosis. */
export function withHostSurvey<T>(
  context: Context,
  options: ClusterOptions,
  operation: (request: DiagnoseRequest, hostErrors: readonly Problem[]) => Promise<T>,
): Promise<T> {
  const controller = controllerOf(context, options);
  const cluster = { ...requestOf(options), md5: true, requiresRoots: true };
  return withScratch(controller, null, async (scratch) => {
    const { request } = await surveyHosts(controller, cluster, scratch, false);
    return operation(request, request.hosts?.failures.map(({ problem }) => problem) ?? []);
  });
}

function requestOf<T extends ClusterOptions>({ cluster, ...options }: T) {
  const { hosts, failedHosts, unconfirmedVolumes } = cluster;
  return { ...options, hosts, failedHosts, unconfirmedVolumes };
}

export async function diagnoseWithPlan(
  context: Context,
  options: Options,
): Promise<DiagnosisWithPlan> {
  const { planOut: out, prefer, fillLost, trustMetadata, discardUnproven, reconstructs } = options;
  const { rebuildRaft, raftHistory, salvageRaft, raftGroup, renameNodes } = options;
  const methods = {
    healBits: reconstructs || options.healBits,
    splice: reconstructs || options.splice,
  };
  const controller = controllerOf(context, options);
  const cluster = requestOf(options);
  if (out === null) return { diagnosis: await diagnoseHosts(controller, cluster) };
  if (out === '-' || options.running)
    throw new InvalidInputError(
      options.running
        ? '--plan-out: cannot be combined with --running, because a plan requires stopped nodes'
        : '--plan-out: expected a file, because the data of the plan is stored beside it',
    );
  const result = await createPlan(controller, {
    ...cluster,
    out,
    choices: {
      prefer,
      fillLost,
      trustMetadata,
      discardUnproven,
      ...methods,
      rebuildRaft,
      raftHistory,
      salvageRaft,
      raftGroup,
      renameNodes,
    },
    hasExplicitMetadata: hasExplicitMetadata(context),
  });
  return {
    diagnosis: result.diagnosis,
    renderPlan: (style) => ({
      text: renderPlan(result, out, style),
      effects: result.plan,
      mayLoseData: result.plan !== null && mayLoseData(result.plan),
    }),
    fields: { plan: result.plan && planDocument(result.plan, out) },
  };
}

export function hostInputsOf(context: Context, options: Options) {
  return { controller: controllerOf(context, options), cluster: requestOf(options) };
}

function whyNoPlan(diagnosis: Diagnosis): string {
  const { steps } = diagnosis;
  if (steps.some(does('observe_nodes'))) return 'the nodes may be running';
  if (keepsServing(diagnosis)) return 'these steps need none';
  if (steps.some(does('stop'))) return 'stop all nodes first';
  if (steps.every(does('seal', 'check'))) return 'nodes are running, and no copy needs a repair';
  return 'the findings below must be resolved first';
}

function renderPlan(
  { plan, previousPlan, diagnosis, unproven }: PlannedDiagnosis,
  out: string,
  style: Style,
): string {
  if (!plan) return paragraphs([`No plan was written: ${whyNoPlan(diagnosis)}.`], style);
  const lines = [
    ...(plan.nodes.some((node) => countChanges(node) > 0)
      ? [`Wrote ${out}. The plan ${planSummary(plan)}.`]
      : []),
    ...(previousPlan
      ? [
          `The previous plan is now ${previousPlan}. If you applied it, keep it and any .discarded file for an undo.`,
        ]
      : []),
    // The operator has accepted the loss in these segments.
    ...sourceSentences({
      ...plan,
      notReconstructed: (plan.notReconstructed ?? []).filter(
        ({ segment }) => !plan.options.fillLost.includes(segment),
      ),
    }),
    ...protectedGroupSentences(plan),
  ];
  const open = diagnosis.segments.filter(({ segment }) =>
    unproven.every((one) => one.segment !== segment),
  );
  const view = { style, copies: false, path: out };
  const isKept = ({ segment, kept }: SegmentUnproven): boolean =>
    kept && plan.options.discardUnproven?.includes(segment) !== true;
  const undecided = open
    .flatMap(unprovenWithinSeal)
    .map((entry) => ({ ...entry, kept: isKept(entry) }));
  const doubts = renderPlanUnproven({ ...plan, unproven: [...unproven, ...undecided] }, view);
  return (
    paragraphs(lines, style) +
    renderLosses(plan, view) +
    renderRaftReview(plan, style) +
    doubts +
    paragraphs(ineffectiveSentences(plan), style)
  );
}
