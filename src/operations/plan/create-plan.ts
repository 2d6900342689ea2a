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
import { conclude, inputsOfRequest, type Diagnosis } from '../diagnose/diagnose.js';
import { examine, type Examination } from '../diagnose/examine.js';
import { requiresNewerMetadata } from '../../policy/metadata/staleness.js';
import { changedCopies, segmentOf, countChanges } from '../../policy/plan/copy-files.js';
import {
  preventsPlanning,
  stepsWithPlan,
  withStop,
  mayNeedDonor,
  whyUnresolved,
  type PlanOutcome,
} from '../../policy/plan/plan-steps.js';
import type {
  ClusterPlan,
  NodePlan,
  PlanChoices,
  PlanContents,
  UnresolvedSegment,
} from '../../policy/plan/plan.js';
import { segmentOptions } from '../../policy/plan/segment-options.js';
import { readMarker } from '../../remote/agent/root-state.js';
import type { Controller } from '../../remote/transport/host.js';
import { BlockWriter } from './block-file.js';
import { metadataDigest } from './cluster-metadata.js';
import { applying, keeping } from '../../policy/next/after-apply.js';
import { withAdvice, withWaysOn } from './advise.js';
import { keepingCall, planAdvice } from './plan-advice.js';
import { applyCall, planCommands, type PlanInvocation } from './plan-commands.js';
import { checkPlanPlace, identifyPlan, writePlanFile, type PlanPlace } from './plan-file.js';
import {
  rebuildRaft,
  requireListedSegments,
  startBeforeRebuild,
  withRebuild,
  type RaftRebuild,
} from './rebuild-raft.js';
import { segmentsToRecheck } from './unread-segments.js';
import { withScratch } from './scratch.js';
import { stageSegments, type StagedCluster } from './stage-segments.js';
import { dropTrustedDoubts } from './staged-repair.js';
import { surveyHosts, type HostSurvey } from './survey-hosts.js';
import { DonorArchives } from '../../engine/donors/donor-archives.js';
import type { Donor } from '../../engine/donors/donors.js';
import { loadDonors } from '../../engine/donors/load-donors.js';
import type { RepairPreview } from '../../policy/assess/repair-preview.js';
import { commandArgv, isCall, type Command } from '../../policy/common/command-call.js';
import type { ConsumerGap } from '../../policy/model/consumer-gap.js';
import type { Step } from '../../policy/runbook/step.js';
import type { Staging } from './staging.js';
import { DiscardedRecords } from './discarded-records.js';
import type { SegmentUnproven } from '../../policy/model/unproven.js';
import type { StagedDiagnosis } from './effects.js';
import { withDirectory } from '../../disk/empty-directories.js';
import { localNodes } from '../cluster/cluster.js';
import { isBlank } from '../../policy/start/assess-volumes.js';
import { underOldNames } from '../cluster/node-names.js';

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
  const roots = localNodes(request).map(({ root }) => realDirectory(disk, root));
  const place = checkPlanPlace(
    disk,
    request.out,
    roots.flatMap((root) => root ?? []),
  );
  makeDirectories(disk, dirname(place.path));
  const lock = lockFile(disk, place.path);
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
    throw withWaysOn(controller, request, error);
  } finally {
    unregister();
    lock.release();
  }
}

function withoutPlan(
  controller: Controller,
  request: PlanRequest,
  outline: Diagnosis,
): PlannedDiagnosis {
  const steps = stepsWithPlan(
    withStop(outline.steps, outline.running),
    planCommands(request),
    null,
  );
  const outcome = { after: 'plan', planned: [], decisions: [] } as const;
  const diagnosis = withAdvice(controller, { ...outline, steps }, request, outcome);
  return { diagnosis, plan: null, previousPlan: null, unproven: [] };
}

/** Replaces the steps with those that follow a plan, and adds the next commands. */
function afterPlan(
  controller: Controller,
  request: PlanRequest,
  diagnosis: Diagnosis,
  plan: ClusterPlan,
  open: Pick<PlanOutcome, 'openSteps' | 'doubted'>,
): Diagnosis {
  const changed = plan.nodes.filter((node) => countChanges(node) > 0);
  const steps = stepsWithPlan(diagnosis.steps, planCommands(request, plan), {
    ...open,
    changedNodes: changed.map(({ node }) => node),
    changedSegments: [...new Set(changed.flatMap(changedCopies).map(segmentOf))],
  });
  const { alternatives = [], decisions = [] } = plan;
  const planned = [
    ...(changed.length > 0 ? [applying(plan, applyCall(request, plan))] : []),
    ...alternatives.map((choice) => keeping(choice, keepingCall(request, choice))),
  ];
  const outcome = { after: 'plan', planned, decisions } as const;
  return withAdvice(controller, { ...diagnosis, steps }, request, outcome);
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
  const planned = { ...request, ...raft, inputs, metadata: rebuild.metadata, newRoots };
  const result = await planSegments({ ...controller, disk }, planned, workspace, rebuild);
  const { start, summary, steps } = result.diagnosis;
  const diagnosis = {
    ...result.diagnosis,
    ...(start && { start: startBeforeRebuild(rebuild, start) }),
    summary: { ...summary, isHealthy: steps.length === 0 },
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
  const { choices, stagingBytes } = request;
  const survey = await surveyHosts(controller, request, scratch, true);
  const rough = await examine(disk, survey.request, autoRunner(disk, jobs, progress), progress);
  requireKnownChoices(choices, rough);
  if (rebuild) requireListedSegments(rebuild, rough);
  const trusted = dropTrustedDoubts(rough, choices);
  const outline = conclude(disk, survey.request, rough);
  if (outline.running.length > 0 || outline.steps.some(preventsPlanning))
    return withoutPlan(controller, request, outline);

  const donors = await planDonors(controller, request, rough, outline, scratch);
  const discarded = new DiscardedRecords(disk, join(scratch, 'discarded'));
  try {
    const inputs = { survey, examination: rough, diagnosis: outline, scratch, stagingBytes };
    const staged = await stageSegments(controller, {
      ...inputs,
      choices,
      blocks,
      discarded,
      donors,
    });
    const examination = refine(rough, staged);
    const diagnosis = conclude(disk, survey.request, examination);
    const open = { openSteps: openSteps(staged), doubted: doubtedSegments(examination) };
    const contents = {
      ...planContentsOf(request, survey, staged, { diagnosis, examination }),
      ...planAdvice(request, staged, trusted, open),
    };
    const draft = identifyPlan(request.out, rebuild ? withRebuild(contents, rebuild) : contents, {
      createdAt: new Date().toISOString(),
      writtenBy: controller.version,
    });
    const { plan, previousPlan } = writePlanFile(
      controller,
      place,
      draft,
      { blocks, discarded },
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

function planContentsOf(
  request: PlanRequest,
  survey: HostSurvey,
  staged: StagedCluster,
  { diagnosis, examination }: StagedDiagnosis,
): PlanContents {
  const { choices } = request;
  const { effects } = staged;
  const { without = [], backfill = false, ignoreFormat, hasExplicitMetadata } = request;
  return {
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
      ...(request.quick && { quick: true }),
      ...(choices.discardUnproven?.length && { discardUnproven: choices.discardUnproven }),
    },
    losses: effects.losses,
    reconstructed: effects.reconstructed,
    unresolved: unresolvedSegments(diagnosis, examination, staged),
    ...plannedConsumerGroups(diagnosis, staged),
    unproven: effects.unproven,
    notReconstructed: effects.notReconstructed,
    overruns: effects.overruns,
    donated: effects.donated,
    discardedRecords: effects.discardedRecords,
    recheck: segmentsToRecheck(diagnosis, examination, staged.completed),
    nodes: nodePlans(survey, staged, diagnosis),
  };
}

/** The segments for which `--trust-metadata` is offered. */
function doubtedSegments({ review }: Examination): string[] {
  const hasNewerSegments = [...review.unlisted.values()].includes('newer');
  return [...review.staleness].flatMap(([segment, doubt]) =>
    requiresNewerMetadata(doubt, hasNewerSegments) ? [] : segment,
  );
}

function nodePlans(
  { hosts, unread }: HostSurvey,
  { staging, copies: plans }: StagedCluster,
  { steps }: Diagnosis,
): NodePlan[] {
  const swapped = steps.flatMap((step) => step.swapped ?? []).map(({ node }) => node);
  return staging.nodes.map(({ node, root: stagedRoot, listing }) => {
    const { root, host, fingerprint, layout, format, shards } = listing;
    const copies = plans.get(node) ?? [];
    const { volume, changedAt } = hosts.find((one) => one.host === host) ?? {};
    const doubt = volume && isBlank(volume) ? 'empty' : swapped.includes(node) ? 'swapped' : null;
    return {
      node,
      root,
      remote: host.isRemote,
      fingerprint,
      layout,
      volumeDoubt: changedCopies({ copies }).length > 0 ? doubt : null,
      format,
      upgradesFormat: readMarker(staging.disk, stagedRoot, FORMAT_MARKER) !== format,
      shards,
      copies,
      changedAt: changedAt ?? undefined,
      quickCutoff: unread?.cutoffs.get(node),
    };
  });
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

/* Loads a plan's donors on the controller, once for all batches. */

/**
 * Returns the donors of the segments that may lack records or that have placeholders.
 *
 * @param scratch receives the extracted files. The caller removes it, also on an interrupt.
 * @throws InvalidInputError for an unusable donor; RefusedError for one of another cluster or format.
 */
async function planDonors(
  { disk, progress, note }: Controller,
  { donors: names = [], ignoreFormat }: PlanInvocation,
  { snapshot, nodes, cluster }: Examination,
  diagnosis: Diagnosis,
  scratch: string,
): Promise<ReadonlyMap<string, readonly Donor[]>> {
  if (names.length === 0) return new Map();
  const needed = new Set(
    [...diagnosis.segments.filter(mayNeedDonor), ...diagnosis.filled].map(({ segment }) => segment),
  );
  const segments = new Set([...needed, ...(snapshot?.byName.keys() ?? [])]);
  if (!snapshot && diagnosis.summary.segments === 0)
    throw new InvalidInputError(
      '--donor: the nodes have neither segments nor metadata, so it is not known what to restore. Check the mounts, or restore log/ and ra/ of every node from the backup',
    );
  const donors = await loadDonors(disk, {
    names,
    segments,
    clusterSegments: segments,
    note,
    needed: () => Promise.resolve(needed),
    roots: nodes,
    clusters: cluster.inventoryHeads.flatMap((head) =>
      head.nodes.map(({ node }) => ({ name: node, cluster: head.cluster })),
    ),
    prefer: null,
    ignoreFormat,
    archives: new DonorArchives(disk, () => () => undefined, scratch),
    progress,
  });
  return new Map([...donors].filter(([segment]) => needed.has(segment)));
}

/* Translates the findings about staged copies back to the cluster. */

/** Replaces the assessments that were made from digests with those made from the bytes. */
function refine(examination: Examination, staged: StagedCluster): Examination {
  const { staging, batches, effects, donors } = staged;
  const { cluster, review } = examination;
  const unhealthy = new Map(examination.unhealthy.map((facts) => [facts.segment, facts]));
  const repairPreviews = new Map(cluster.repairPreviews);
  const staleness = new Map(review.staleness);
  // A copy that is not a plain directory is staged as a symlink, so its real fault would be hidden.
  const isFaithful = (segment: string): boolean =>
    (cluster.isRemote || donors.has(segment)) &&
    staging.nodes.every(({ copies }) => (copies.get(segment)?.access ?? 'writable') === 'writable');
  for (const { first } of batches) {
    const exact = first.examination;
    for (const [segment, doubt] of exact.review.staleness) staleness.set(segment, doubt);
    for (const facts of exact.unhealthy.filter(({ segment }) => isFaithful(segment))) {
      const preview = exact.cluster.repairPreviews.get(facts.segment);
      unhealthy.set(facts.segment, facts);
      if (preview) repairPreviews.set(facts.segment, withHostPaths(preview, staging));
    }
    for (const [segment, { lost, unsure, endBeforeCommit }] of exact.cluster.repairPreviews) {
      const preview = repairPreviews.get(segment);
      if (preview && donors.has(segment))
        repairPreviews.set(segment, { ...preview, lost, unsure, endBeforeCommit });
    }
  }
  // The bytes have shown that these copies agree.
  for (const segment of staged.completed) {
    const preview = repairPreviews.get(segment);
    if (preview) repairPreviews.set(segment, { ...preview, unsure: [], notKnown: [] });
  }
  const donorPaths = new Set(
    [...donors.values()]
      .flat()
      .flatMap(({ name, files }) => [name, ...files.map(({ path }) => path)]),
  );
  const donorProblems = batches.flatMap(({ first }) =>
    first.examination.cluster.problems.filter(({ path }) => donorPaths.has(path)),
  );
  return {
    ...examination,
    problems: [...examination.problems, ...effects.problems, ...donorProblems],
    cluster: { ...cluster, repairPreviews },
    review: { ...review, staleness },
    unhealthy: [...unhealthy.values()],
  };
}

function withHostPaths(preview: RepairPreview, staging: Staging): RepairPreview {
  const translate = (text: string | null) => text && staging.withHostPaths(text);
  const copies = [...preview.copies].map(([node, copy]) => {
    const paths = { directory: translate(copy.directory), reason: translate(copy.reason) };
    return [node, { ...copy, ...paths }] as const;
  });
  return { ...preview, copies: new Map(copies) };
}

/** The decisions that remain after the staged repairs. Their commands show the records on the hosts. */
function openSteps({ staging, batches }: StagedCluster): Step[] {
  const onHost = (command: Command): Command[] => {
    if (!isCall(command, 'dump', 'salvage')) return [];
    const { operands = [] } = command;
    const owner = staging.nodes.find(({ root }) => operands[0]?.startsWith(`${root}/`));
    const call = { ...command, operands: operands.map((path) => staging.withHostPaths(path)) };
    return owner ? [owner.listing.host.commandLine(commandArgv(call))] : [];
  };
  return batches.flatMap(({ last: { diagnosis, examination } }) =>
    diagnosis.steps
      .filter(({ kind }) => kind === 'decide' || kind === 'fill')
      .filter(({ segments }) => !segments.every((name) => examination.review.staleness.has(name)))
      .map((step) => ({ ...step, commands: step.commands.flatMap(onHost) })),
  );
}

/** The groups that are beyond the end of their range, and whether the staged repairs fix that. */
function plannedConsumerGroups(
  { consumerGroups = [] }: Diagnosis,
  { batches }: StagedCluster,
): Pick<PlanContents, 'consumerGroups'> {
  const staged = new Set(batches.flatMap((batch) => batch.segments));
  const keyOf = ({ segment, group }: ConsumerGap): string => `${segment}/${group}`;
  const gaps = new Map(
    consumerGroups.map((gap) => [keyOf(gap), { ...gap, resolved: staged.has(gap.segment) }]),
  );
  // Choosing a shorter history can open a gap that the first diagnosis did not have.
  for (const gap of batches.flatMap(({ last }) => last.diagnosis.consumerGroups ?? []))
    gaps.set(keyOf(gap), { ...gap, resolved: false });
  return gaps.size > 0 ? { consumerGroups: [...gaps.values()] } : {};
}

function unresolvedSegments(
  { segments }: Diagnosis,
  { review }: Examination,
  { batches, completed }: StagedCluster,
): UnresolvedSegment[] {
  const staged = new Set([...completed, ...batches.flatMap((batch) => batch.segments)]);
  return [
    ...segments.filter(({ segment }) => !staged.has(segment)),
    ...batches.flatMap(({ last }) => last.diagnosis.segments),
  ].flatMap((one) => {
    const isDoubted = review.staleness.has(one.segment) || review.unlisted.has(one.segment);
    return whyUnresolved(one, isDoubted) ?? [];
  });
}
