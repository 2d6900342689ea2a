/*
 * `malachi diagnose --plan-out`. The cluster is diagnosed, the affected segments are repaired in a
 * staging area by the local engine, and the differences become the plan. No host is changed.
 */
import { dirname, join } from 'node:path';
import { realDirectory } from '../../disk/durable.js';
import { lockFile } from '../../disk/lock.js';
import { makeDirectories } from '../../disk/tree.js';
import {
  InvalidInputError,
  StorageError,
  isFull,
  isStorageError,
  RefusedError,
} from '../../errors.js';
import { autoRunner } from '../../engine/runtime/auto-runner.js';
import { conclude } from '../diagnose/diagnose.js';
import { inputsOfRequest } from '../diagnose/gather-step-inputs.js';
import type { Diagnosis } from '../diagnose/diagnosis.js';
import { examine, type Examination } from '../diagnose/examine.js';
import { changedCopies, segmentOf, countChanges } from '../../policy/advice/plan/copy-files.js';
import {
  offersPlaceholders,
  openDecisions,
  preventsPlanning,
  stepsWithPlan,
  withStop,
  type OpenQuestions,
} from '../../policy/advice/plan/plan-steps.js';
import type { ClusterPlan, PlanChoices } from '../../policy/advice/plan/plan.js';
import { segmentOptions } from '../../policy/advice/plan/segment-options.js';
import { segmentsToBackUp } from '../../policy/advice/plan/segment-outcome.js';
import { refuseForbiddenResult } from '../../policy/raft/merge/check-start.js';
import type { Remedy } from '../../policy/commands/remedy.js';
import type { StartDecision } from '../../policy/nodes/start/decide-start.js';
import type { Controller } from '../../remote/transport/host.js';
import { BlockWriter } from './block-file.js';
import { applying, keeping } from '../../policy/advice/next/after-apply.js';
import { combineDecisions } from '../../policy/advice/next/decisions.js';
import { keepsServing } from '../../policy/advice/next/after-rejoin.js';
import { offeringPlan, withAdvice, withWaysOn } from './advise.js';
import { keepingCall, planAdvice } from './plan-advice.js';
import { applyCall, planCommands, type PlanInvocation } from './plan-commands.js';
import { planContentsOf, segmentsToFill, trustableSegments } from './plan-contents.js';
import { planDonors, segmentsToPutBack } from './plan-donors.js';
import { openSteps, refine } from './staged-findings.js';
import { checkPlanPlace, identifyPlan, writePlanFile, type PlanPlace } from './plan-file.js';
import {
  rebuildRaft,
  requireListedSegments,
  startBeforeRebuild,
  withRebuild,
  type RaftRebuild,
} from './rebuild-raft.js';
import { withScratch } from './scratch.js';
import { stageSegments, type StagedCluster } from './stage-segments.js';
import { dropTrustedDoubts } from './staged-repair.js';
import { surveyHosts, withResurvey } from '../hosts/survey-hosts.js';
import { DiscardedRecords } from './discarded-records.js';
import type { SegmentUnproven } from '../../policy/segment/model/unproven.js';
import { withDirectory } from '../../disk/empty-directories.js';
import { freeJsonName } from '../../engine/output-files/output-place.js';
import { localNodes } from '../cluster/cluster.js';
import { underOldNames } from '../cluster/node-names.js';
import { truncatesCorruption } from '../../policy/segment/findings/segments.js';
import { neededStrayFiles } from '../../policy/segment/model/stray-file.js';
import { afterRemoval, segmentsToRemove } from './unlisted-segments.js';
import { withRemovals } from '../../policy/segment/assess/diagnose-segment.js';
import { offer } from '../../policy/commands/candidate.js';
import { rank } from '../../policy/advice/next/candidates.js';
import { segmentsAwaitingMount } from '../../policy/advice/steps/unmounted-seals.js';

export interface PlanRequest extends PlanInvocation {
  readonly stagingBytes: number;
  /** `metadata` did not come from a cluster file. */
  readonly hasExplicitMetadata: boolean;
}

export interface PlannedDiagnosis {
  /** The state before the plan is applied. Its steps say how to review, extend and apply the plan. */
  readonly diagnosis: Diagnosis;
  /** `null` if the steps must be followed first, for example to stop a node. */
  readonly plan: ClusterPlan | null;
  /** The new path of an earlier plan, which was kept so that it can be undone. */
  readonly previousPlan: string | null;
  /** As in the plan, but with samples. */
  readonly unproven: readonly SegmentUnproven[];
}

/**
 * Diagnoses a cluster and writes the plan that repairs it.
 *
 * @throws InvalidInputError for invalid input or choices; RefusedError for an unsafe path.
 * @throws MultipleErrors if hosts fail; StorageError if the staging area does.
 */
export async function createPlan(
  controller: Controller,
  request: PlanRequest,
): Promise<PlannedDiagnosis> {
  const { disk, onInterrupt } = controller;
  const place = placeOfPlan(controller, request);
  const lock = lockPlan(controller, place.path, request.out);
  const unregister = onInterrupt(() => lock.release());
  try {
    return await withScratch(controller, `${place.path}.malachi-staging`, async (scratch) => {
      const blocks = new BlockWriter(disk, join(scratch, 'blocks'));
      try {
        return await planIn(controller, request, { place, scratch, blocks });
      } finally {
        blocks.close();
      }
    });
  } catch (error) {
    // The checks of free space have their own advice. A failed system call has a cause.
    if (isStorageError(error) && isFull(error) && error.cause !== undefined)
      throw new StorageError(
        error.code,
        error.path,
        `${error.message}, or give --plan-out a path on another file system`,
      );
    throw withWaysOn(controller, request, error);
  } finally {
    unregister();
    lock.release();
  }
}

/** @throws RefusedError with the same command for another name, if the path has a file that is not a plan. */
function placeOfPlan({ disk }: Controller, request: PlanRequest): PlanPlace {
  const roots = localNodes(request).flatMap(({ root }) => realDirectory(disk, root) ?? []);
  try {
    return checkPlanPlace(disk, request.out, roots);
  } catch (error) {
    if (!(error instanceof RefusedError) || error.code !== 'EEXIST') throw error;

    const out = freeJsonName(disk, request.out.replace(/\.json$/, ''), [request.out]);
    const renamed = planCommands({ ...request, out }).diagnose([]);
    error.next = rank([offer('Write the plan to another file.', renamed)], null);
    throw error;
  }
}

/** The lock is the first write beside the plan, so it finds an unwritable directory. */
function lockPlan({ disk }: Controller, path: string, typedPath: string) {
  try {
    makeDirectories(disk, dirname(path));
    return lockFile(disk, path);
  } catch (error) {
    if (!isStorageError(error)) throw error;
    const message = `cannot write the plan ${typedPath}: ${error.message}. To write it elsewhere, change --plan-out`;
    throw new StorageError(error.code, error.path, message, { cause: error });
  }
}

function withoutPlan(
  controller: Controller,
  request: PlanRequest,
  outline: Diagnosis,
  decisions: readonly Remedy[] = [],
): PlannedDiagnosis {
  const noPlan = { plan: null, previousPlan: null, unproven: [] };
  if (keepsServing(outline))
    return { ...noPlan, diagnosis: offeringPlan(controller, outline, request) };
  const steps = stepsWithPlan(
    outline.situation ? withStop(outline.steps, outline.situation) : outline.steps,
    planCommands(request),
    null,
  );
  const outcome = { after: 'plan', planned: [], decisions } as const;
  const summary = { ...outline.summary, isHealthy: false };
  const diagnosis = withAdvice(controller, { ...outline, steps, summary }, request, outcome);
  return { ...noPlan, diagnosis };
}

/** Replaces the steps with those that follow a plan, and adds the next commands. */
function afterPlan(
  controller: Controller,
  request: PlanRequest,
  diagnosis: Diagnosis,
  plan: ClusterPlan,
  open: OpenQuestions,
): Diagnosis {
  const changed = plan.nodes.filter((node) => countChanges(node) > 0);
  const changedSegments = new Set(changed.flatMap(changedCopies).map(segmentOf));
  const removals = changed.flatMap(({ node, copies }) =>
    copies
      .filter(({ action }) => action === 'remove')
      .map((copy) => ({ segment: segmentOf(copy), node })),
  );
  const segments = withRemovals(diagnosis.segments, removals);
  const steps = stepsWithPlan(diagnosis.steps, planCommands(request, plan), {
    ...open,
    changedNodes: changed.map(({ node }) => node),
    changedSegments: [...changedSegments],
    toBackUp: segmentsToBackUp(segments, plan),
  });
  const { alternatives = [], decisions = [] } = plan;
  const planned = [
    ...(changed.length > 0 ? [applying(plan, applyCall(request, plan))] : []),
    ...alternatives.map((choice) => keeping(choice, keepingCall(request, choice))),
  ];
  const preventsLoss = diagnosis.segments.some(
    ({ segment, atRisk }) => atRisk.length > 0 && changedSegments.has(segment),
  );
  const outcome = { after: 'plan', planned, decisions, preventsLoss } as const;
  const summary = { ...diagnosis.summary, isHealthy: steps.length === 0 };
  return withAdvice(controller, { ...diagnosis, segments, steps, summary }, request, outcome);
}

interface Workspace {
  readonly place: PlanPlace;
  readonly scratch: string;
  readonly blocks: BlockWriter;
}

/** With a rebuild, the segments are planned as if the new Raft directories were already installed. */
async function planIn(
  controller: Controller,
  original: PlanRequest,
  workspace: Workspace,
): Promise<PlannedDiagnosis> {
  if (!original.choices.rebuildRaft) return planSegments(controller, original, workspace, null);
  const { renameNodes = [] } = original.choices;
  const newNames = new Map(renameNodes.map(({ from, to }) => [from, to]));
  const request = { ...original, ...underOldNames(original, renameNodes), newNames };
  const rebuild = await rebuildRaft(controller, request, workspace.scratch, workspace.blocks);
  const nodes = [...rebuild.nodes];
  const newRoots = new Map(
    nodes.flatMap(([node, { hasRoot, plan }]) => (hasRoot ? [] : [[node, plan.owner]])),
  );
  const plannedRaft = new Map(nodes.flatMap(([node, { state }]) => (state ? [[node, state]] : [])));
  const disk = request.nodes.reduce((view, { node, root }) => {
    const owner = request.hosts.has(node) ? undefined : newRoots.get(node);
    return owner ? withDirectory(view, root, owner) : view;
  }, controller.disk);
  const inputs = request.inputs ?? inputsOfRequest({ ...request, metadata: [] });
  const raft = { plannedRaft, salvagesRaft: request.choices.salvageRaft === true };
  const { metadata, state } = rebuild;
  const planned = { ...request, ...raft, inputs, metadata, state, newRoots };
  const result = await planSegments({ ...controller, disk }, planned, workspace, rebuild);
  const { start } = result.diagnosis;
  const diagnosis = {
    ...result.diagnosis,
    ...(start && { start: startBeforeRebuild(rebuild, start) }),
  };
  return { ...result, diagnosis };
}

async function planSegments(
  controller: Controller,
  request: PlanRequest,
  { place, scratch, blocks }: Workspace,
  rebuild: RaftRebuild | null,
): Promise<PlannedDiagnosis> {
  const { disk, jobs, progress } = controller;
  const choices = { ...request.choices, putBack: await segmentsToPutBack(controller, request) };
  const survey = await surveyHosts(controller, request, scratch, true);
  const source = withResurvey(controller, request, survey);
  const examined = await examine(disk, source, autoRunner(disk, jobs, progress), progress);
  requireKnownChoices(choices, examined);
  if (rebuild) requireListedSegments(rebuild, examined);
  const removed =
    rebuild && choices.salvageRaft ? segmentsToRemove(rebuild.groups, examined) : new Set<string>();
  const rough = afterRemoval(examined, removed);
  const trusted = dropTrustedDoubts(rough, choices);
  const outline = conclude(disk, survey.request, rough);
  const awaited = new Set(neededStrayFiles(rough.cluster.comparison).map(({ segment }) => segment));
  if (
    outline.running.length > 0 ||
    outline.steps.some(preventsPlanning) ||
    discardsFrom(awaited, choices, outline)
  )
    return withoutPlan(controller, request, outline);
  if (segmentsAwaitingMount(rough.review).length > 0)
    return withoutPlan(controller, request, outline, trustDecisions(rough));
  if (rebuild && outline.start?.order.kind === 'forbidden')
    return withoutRebuild(controller, request, { ...outline, start: outline.start }, rough);

  const donors = await planDonors(controller, request, rough, outline, scratch);
  const discarded = new DiscardedRecords(disk, join(scratch, 'discarded'));
  try {
    const inputs = { survey, examination: rough, diagnosis: outline, scratch };
    const outputs = { blocks, discarded };
    const selection = { choices, donors, removed, trusted, stagingBytes: request.stagingBytes };
    const staged = await stageSegments(controller, { ...inputs, ...selection, ...outputs });
    const examination = refine(rough, staged);
    const diagnosis = conclude(disk, survey.request, examination);
    const open = openQuestions(staged, { diagnosis, examination }, awaited, choices);
    const contents = {
      ...planContentsOf(request, survey, staged, { diagnosis, examination }),
      ...planAdvice(request, staged, diagnosis, trusted, open),
    };
    const draft = identifyPlan(request.out, rebuild ? withRebuild(contents, rebuild) : contents, {
      createdAt: new Date().toISOString(),
      writtenBy: controller.version,
    });
    const { plan, previousPlan } = writePlanFile(
      controller,
      place,
      draft,
      outputs,
      join(scratch, 'plan'),
    );
    disk.syncDirectory(dirname(place.path));
    return {
      diagnosis: afterPlan(controller, request, diagnosis, plan, open),
      plan,
      previousPlan,
      unproven: staged.effects.unproven,
    };
  } finally {
    discarded.close();
  }
}

/**
 * Writes no plan for a rebuild whose result would forbid a start. Returns the commands that may help instead, such
 * as a salvage or the same rebuild with `--trust-metadata`.
 *
 * @throws RefusedError if there is no such command.
 */
function withoutRebuild(
  controller: Controller,
  request: PlanRequest,
  outline: Diagnosis & { readonly start: StartDecision },
  examination: Examination,
): PlannedDiagnosis {
  const result = withoutPlan(controller, request, outline, trustDecisions(examination));
  if (!result.diagnosis.next?.length)
    throw refuseForbiddenResult(outline.start, examination.raftRemains);
  return result;
}

/** Whether the plan would give up records of these segments. Stray files are not staged, so no repair would refuse. */
function discardsFrom(
  names: ReadonlySet<string>,
  choices: PlanChoices,
  outline: Diagnosis,
): boolean {
  const truncated = outline.segments.filter(({ copies }) => copies.some(truncatesCorruption));
  return [...segmentOptions(choices), ...truncated].some(({ segment }) => names.has(segment));
}

/** A typo must not silently leave a segment unresolved. */
function requireKnownChoices(choices: PlanChoices, { snapshot, cluster }: Examination): void {
  for (const { flag, segment } of segmentOptions(choices)) {
    if (!snapshot?.byName.has(segment))
      throw new InvalidInputError(`${flag} ${segment}: expected a segment that the metadata lists`);
  }
  for (const { segment, node } of choices.prefer) {
    if (!cluster.nodes.has(node))
      throw new InvalidInputError(`--prefer ${segment}=${node}: expected a node of the cluster`);
    if (choices.prefer.some((one) => one.segment === segment && one.node !== node))
      throw new InvalidInputError(`--prefer ${segment}: expected one node, found two`);
  }
}

/** The ways on with `--trust-metadata`, for a diagnosis that has no plan. */
function trustDecisions(examination: Examination): Remedy[] {
  return combineDecisions(openDecisions({ openSteps: [], ...trustableSegments(examination) }));
}

/** @param awaited the segments that wait for a stray file, and so have no question yet. */
function openQuestions(
  staged: StagedCluster,
  { diagnosis, examination }: { readonly diagnosis: Diagnosis; readonly examination: Examination },
  awaited: ReadonlySet<string>,
  choices: PlanChoices,
) {
  const trustable = trustableSegments(examination);
  return {
    openSteps: openSteps(staged)
      .filter((step) => !step.segments.some((one) => awaited.has(one)))
      .filter((step) => !(diagnosis.hasOutdatedMetadata && offersPlaceholders(step))),
    ...trustable,
    unconfirmedLosses: segmentsToFill(diagnosis, trustable.unconfirmed, choices),
  };
}
