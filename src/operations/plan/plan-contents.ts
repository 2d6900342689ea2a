/* Assembles the contents of a plan from the staged repairs. */
import { resolve } from 'node:path';
import { FORMAT_MARKER } from '../../format/layout/names.js';
import type { Diagnosis } from '../diagnose/diagnosis.js';
import type { Examination } from '../diagnose/examine.js';
import { isMajorityReason, requiresNewerMetadata } from '../../policy/metadata/staleness.js';
import {
  supersedesManifestV3,
  changedCopies,
  segmentOf,
} from '../../policy/advice/plan/copy-files.js';
import { whyUnresolved, type OpenQuestions } from '../../policy/advice/plan/plan-steps.js';
import type {
  NodePlan,
  PlanContents,
  UnresolvedSegment,
  PlanChoices,
} from '../../policy/advice/plan/plan.js';
import { readMarker } from '../../remote/agent/root-state.js';
import { metadataDigest } from '../hosts/cluster-metadata.js';
import type { PlanInvocation } from './plan-commands.js';
import { segmentsToRecheck } from '../hosts/unread-segments.js';
import type { StagedCluster } from './stage-segments.js';
import type { HostSurvey } from '../hosts/survey-hosts.js';
import type { ConsumerGap } from '../../policy/segment/model/consumer-gap.js';
import type { StagedDiagnosis } from './effects.js';
import { isBlank } from '../../policy/nodes/start/assess-volumes.js';
import { does } from '../../policy/advice/steps/step.js';
import { provesRecords } from '../../control-plane/consumer-positions.js';
import { nonEmptyLists } from '../../basics/lists.js';
import type { Snapshot } from '../../control-plane/snapshot.js';

export function planContentsOf(
  request: PlanInvocation & { readonly hasExplicitMetadata: boolean },
  survey: HostSurvey,
  staged: StagedCluster,
  { diagnosis, examination }: StagedDiagnosis,
): PlanContents {
  const { choices } = request;
  const { effects } = staged;
  const { without = [], backfill = false, ignoreFormat, hasExplicitMetadata } = request;
  const nodes = nodePlans(survey, staged, diagnosis);
  return {
    metadata: {
      paths: reusablePaths(request),
      explicit: hasExplicitMetadata,
      sha256: metadataDigest(survey.metadata.state),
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
    ...(effects.expired.length > 0 && { expired: effects.expired }),
    donated: effects.donated,
    discardedRecords: effects.discardedRecords,
    ...nonEmptyLists({ legalHolds: heldTopics(nodes, survey.metadata.state.snapshot) }),
    recheck: segmentsToRecheck(diagnosis, examination, staged.completed),
    ...(supersedesManifestV3({ nodes }) && { readsManifestV3: true }),
    nodes,
  };
}

function heldTopics(nodes: PlanContents['nodes'], snapshot: Snapshot | null): string[] {
  const topics = nodes.flatMap(changedCopies).flatMap((copy) => {
    const entry = snapshot?.byName.get(segmentOf(copy));
    return entry?.legalHold ? entry.topic : [];
  });
  return [...new Set(topics)];
}

/** A pipe cannot be read again, so the plan records the file in which the operator saves its contents. */
function reusablePaths({ metadata, inputs = [] }: PlanInvocation): string[] {
  const options = inputs.filter(({ flag }) => flag === '--metadata');
  const isPiped = options.some((option) => option.isPiped);
  return (isPiped ? options.flatMap(({ value }) => value ?? []) : metadata).map((path) =>
    resolve(path),
  );
}

/** The segments for which `--trust-metadata` is offered. */
export function trustableSegments({ review }: Examination): Omit<OpenQuestions, 'openSteps'> {
  const hasNewerSegments = [...review.unlisted.values()].includes('newer');
  const segments = [...review.staleness].flatMap(([segment, doubt]) =>
    requiresNewerMetadata(doubt, hasNewerSegments) || review.expiries.get(segment) === 'deleted'
      ? []
      : segment,
  );
  const needsConfirmation = (segment: string) => isMajorityReason(review.staleness.get(segment));
  return {
    doubted: segments.filter((segment) => !needsConfirmation(segment)),
    unconfirmed: segments.filter(needsConfirmation),
  };
}

/** Returns the segments in `names` that have lost records and are not yet given to `--fill-lost`. */
export function segmentsToFill(
  { segments, hasOutdatedMetadata }: Diagnosis,
  names: readonly string[],
  { fillLost }: Pick<PlanChoices, 'fillLost'>,
): string[] {
  if (hasOutdatedMetadata) return [];

  const candidates = new Set(names.filter((name) => !fillLost.includes(name)));
  return segments
    .filter(({ segment, lost }) => candidates.has(segment) && lost.length > 0)
    .map(({ segment }) => segment);
}

function nodePlans(
  { hosts, unread }: HostSurvey,
  { staging, copies: plans }: StagedCluster,
  { steps }: Diagnosis,
): NodePlan[] {
  const swapped = steps.filter(does('check_swapped')).flatMap(({ nodes }) => nodes);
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

/** The groups that are beyond the end of their range, and whether the staged repairs fix that. */
function plannedConsumerGroups(
  { consumerGroups = [] }: Diagnosis,
  { batches }: StagedCluster,
): Pick<PlanContents, 'consumerGroups'> {
  const staged = new Set(batches.flatMap((batch) => batch.segments));
  const keyOf = ({ segment, group }: ConsumerGap): string => `${segment}/${group}`;
  const gaps = new Map(
    consumerGroups.map((gap) => [
      keyOf(gap),
      { ...gap, resolved: provesRecords(gap) && staged.has(gap.segment) },
    ]),
  );
  // Choosing a shorter history can open a gap that the first diagnosis did not have.
  for (const gap of batches.flatMap(({ last }) => last.diagnosis.consumerGroups ?? []))
    gaps.set(keyOf(gap), { ...gap, resolved: false });
  return gaps.size > 0 ? { consumerGroups: [...gaps.values()] } : {};
}

function unresolvedSegments(
  { segments, hasOutdatedMetadata }: Diagnosis,
  { review }: Examination,
  { batches, completed, removedLeftovers }: StagedCluster,
): UnresolvedSegment[] {
  const staged = new Set([
    ...completed,
    ...removedLeftovers,
    ...batches.flatMap((batch) => batch.segments),
  ]);
  return [
    ...segments.filter(({ segment }) => !staged.has(segment)),
    ...batches.flatMap(({ last }) => last.diagnosis.segments),
  ].flatMap((one) => {
    const isDoubted =
      review.staleness.has(one.segment) ||
      review.unlisted.has(one.segment) ||
      (hasOutdatedMetadata === true && one.lost.length > 0);
    return whyUnresolved(one, isDoubted) ?? [];
  });
}
