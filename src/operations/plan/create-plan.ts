/*
 * `malachi diagnose --plan-out`. The cluster is diagnosed, the affected segments are repaired in a
 * staging area by the local engine, and the differences become the plan. No host is changed.
 */
import { dirname, join, resolve } from 'node:path';
import { realDirectory } from '../../disk/durable.js';
import { lockFile } from '../../disk/lock.js';
import { makeDirectories } from '../../disk/tree.js';
import { InvalidInputError } from '../../errors.js';
import { FORMAT_MARKER } from '../../format/layout/names.js';
import { autoRunner } from '../../jobs/auto-runner.js';
import { conclude, diagnose, type Diagnosis } from '../diagnose/diagnose.js';
import { examine, type Examination } from '../diagnose/examine.js';
import { requiresNewerMetadata } from '../../policy/metadata/staleness.js';
import { changedCopies, segmentOf } from '../../policy/plan/copy-files.js';
import { preventsPlanning, stepsWithPlan, withStop } from '../../policy/plan/plan-steps.js';
import type { ClusterPlan, NodePlan, PlanChoices } from '../../policy/plan/plan.js';
import { readMarker } from '../../remote/agent/root-state.js';
import type { Controller } from '../../remote/transport/host.js';
import { BlockWriter } from './block-file.js';
import { metadataDigest } from './cluster-metadata.js';
import { planCommands, type PlanInvocation } from './plan-commands.js';
import { planDonors } from './plan-donors.js';
import { checkPlanPlace, identifyPlan, writePlanFile, type PlanPlace } from './plan-file.js';
import { withScratch } from './scratch.js';
import { stageSegments, type StagedCluster } from './stage-segments.js';
import { openSteps, plannedConsumerGroups, refine, unresolvedSegments } from './staged-findings.js';
import { dropTrustedDoubts } from './staged-repair.js';
import { surveyHosts, type HostSurvey } from './survey-hosts.js';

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
  const { disk, onInterrupt, jobs, progress } = controller;
  const localNodes = request.nodes.filter(({ node }) => !request.hosts.has(node));
  const roots = localNodes.map(({ root }) => realDirectory(disk, root));
  const place = checkPlanPlace(
    disk,
    request.out,
    roots.flatMap((root) => root ?? []),
  );
  if (request.hosts.size === 0 && roots.includes(null)) {
    // The diagnosis says how to create the log directory of a replaced disk.
    const local = { ...request, hosts: undefined };
    return withoutPlan(request, await diagnose(disk, local, autoRunner(disk, jobs, progress)));
  }
  makeDirectories(disk, dirname(place.path));
  const lock = lockFile(disk, place.path);
  const unregister = onInterrupt(() => lock.release());
  try {
    return await withScratch(controller, `${place.path}.malachi-staging`, (scratch) =>
      planIn(controller, request, place, scratch),
    );
  } finally {
    unregister();
    lock.release();
  }
}

function withoutPlan(request: PlanRequest, diagnosis: Diagnosis): PlannedDiagnosis {
  const { steps: usual, running } = diagnosis;
  const steps = stepsWithPlan(withStop(usual, running), planCommands(request), null);
  return { diagnosis: { ...diagnosis, steps }, plan: null, previousPlan: null };
}

async function planIn(
  controller: Controller,
  request: PlanRequest,
  place: PlanPlace,
  scratch: string,
): Promise<PlannedDiagnosis> {
  const { disk, jobs, progress } = controller;
  const { choices, stagingBytes } = request;
  const survey = await surveyHosts(controller, request, scratch, true);
  const rough = await examine(disk, survey.request, autoRunner(disk, jobs, progress), progress);
  requireKnownChoices(choices, rough);
  dropTrustedDoubts(rough, choices);
  const outline = conclude(disk, survey.request, rough);
  if (outline.running.length > 0 || outline.steps.some(preventsPlanning))
    return withoutPlan(request, outline);

  const donors = await planDonors(controller, request, rough, outline, scratch);
  const blocks = new BlockWriter(disk, join(scratch, 'blocks'));
  try {
    const inputs = { survey, examination: rough, diagnosis: outline, scratch, stagingBytes };
    const staged = await stageSegments(controller, { ...inputs, choices, blocks, donors });
    const examination = refine(rough, staged);
    const diagnosis = conclude(disk, survey.request, examination);
    const { without = [], backfill = false, ignoreFormat, hasExplicitMetadata } = request;
    const contents = {
      metadata: {
        paths: request.metadata.map((path) => resolve(path)),
        explicit: hasExplicitMetadata,
        sha256: metadataDigest(survey.metadata),
      },
      options: {
        prefer: choices.prefer,
        fillLost: choices.fillLost,
        trustMetadata: choices.trustMetadata,
        donors: (request.donors ?? []).map((path) => resolve(path)),
        without,
        backfill,
        ignoreFormat,
      },
      losses: staged.effects.losses,
      reconstructed: staged.effects.reconstructed,
      unresolved: unresolvedSegments(diagnosis, examination, staged),
      ...plannedConsumerGroups(diagnosis, staged),
      nodes: nodePlans(survey, staged, diagnosis),
    };
    const plan = identifyPlan(request.out, contents, {
      createdAt: new Date().toISOString(),
      writtenBy: controller.version,
    });
    const previousPlan = writePlanFile(disk, place, plan, blocks, join(scratch, 'plan'));
    disk.syncDirectory(dirname(place.path));
    const changed = plan.nodes.filter((node) => changedCopies(node).length > 0);
    const steps = stepsWithPlan(diagnosis.steps, planCommands(request, plan), {
      changedNodes: changed.map(({ node }) => node),
      changedSegments: [...new Set(changed.flatMap(changedCopies).map(segmentOf))],
      openSteps: openSteps(staged),
      doubted: doubtedSegments(examination),
    });
    return { diagnosis: { ...diagnosis, steps }, plan, previousPlan };
  } finally {
    blocks.close();
  }
}

/** The segments for which `--trust-metadata` is offered. */
function doubtedSegments({ review }: Examination): string[] {
  const hasNewerSegments = [...review.unlisted.values()].includes('newer');
  return [...review.staleness].flatMap(([segment, doubt]) =>
    requiresNewerMetadata(doubt, hasNewerSegments) ? [] : segment,
  );
}

function nodePlans(
  { hosts }: HostSurvey,
  { staging, copies: plans }: StagedCluster,
  { steps }: Diagnosis,
): NodePlan[] {
  const swapped = steps.flatMap((step) => step.swapped ?? []).map(({ node }) => node);
  return staging.nodes.map(({ node, root: stagedRoot, listing }) => {
    const { root, host, fingerprint, format, shards } = listing;
    const copies = plans.get(node) ?? [];
    const isBlank = hosts.some((one) => one.host === host && one.isBlank);
    const doubt = isBlank ? 'empty' : swapped.includes(node) ? 'swapped' : null;
    return {
      node,
      root,
      remote: host.isRemote,
      fingerprint,
      volumeDoubt: changedCopies({ copies }).length > 0 ? doubt : null,
      format,
      upgradesFormat: readMarker(staging.disk, stagedRoot, FORMAT_MARKER) !== format,
      shards,
      copies,
    };
  });
}

/** A typo must not silently leave a segment unresolved. */
function requireKnownChoices(choices: PlanChoices, { snapshot, cluster }: Examination): void {
  const named = {
    '--prefer': choices.prefer.map(({ segment }) => segment),
    '--fill-lost': choices.fillLost,
    '--trust-metadata': choices.trustMetadata,
  };
  for (const [flag, segments] of Object.entries(named)) {
    const unlisted = segments.find((segment) => !snapshot?.byName.has(segment));
    if (unlisted !== undefined)
      throw new InvalidInputError(
        `${flag} ${unlisted}: expected a segment that the metadata lists`,
      );
  }
  for (const { segment, node } of choices.prefer) {
    if (!cluster.nodes.has(node))
      throw new InvalidInputError(`--prefer ${segment}=${node}: expected a node of the cluster`);
    if (choices.prefer.some((one) => one.segment === segment && one.node !== node))
      throw new InvalidInputError(`--prefer ${segment}: expected one node, found two`);
  }
}
