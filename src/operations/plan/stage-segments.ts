/*
 * Brings the affected segments to the controller in batches of bounded size. Their bytes answer the
 * questions that inventories leave open, and repairing them there yields the files of a plan.
 */
import { basename, join } from 'node:path';
import { MAX_U64 } from '../../basics/bigints.js';
import { RETRY_IF_CHANGED } from '../../basics/stop-advice.js';
import { addTo, sumOf } from '../../basics/lists.js';
import { requireFreeSpace } from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import { removeTree } from '../../disk/tree.js';
import type { Donor } from '../../engine/donors/donors.js';
import { readBlock } from '../../engine/reading/read-block.js';
import { MIN_PARALLEL_BYTES, autoRunner } from '../../engine/runtime/auto-runner.js';
import { runCooperatively } from '../../engine/runtime/event-loop.js';
import { RefusedError } from '../../errors.js';
import { isCopyName } from '../../format/layout/names.js';
import {
  EMPTY_REPAIR_PREVIEW,
  foreignKindOf,
  type RepairPreview,
} from '../../policy/segment/assess/repair-preview.js';
import { isPurged } from '../../policy/metadata/check-metadata.js';
import { batchesOf, stagingBytes } from '../../policy/advice/plan/batches.js';
import {
  areSameFiles,
  blocksOf,
  bytesToSend,
  ownBlocks,
  writtenFiles,
} from '../../policy/advice/plan/copy-files.js';
import { needsStaging } from '../../policy/advice/plan/plan-steps.js';
import type { CopyPlan, KeepingChoice, SegmentOption } from '../../policy/advice/plan/plan.js';
import { contentsOf } from '../../policy/advice/plan/prefix-copies.js';
import { formatNeighbours, segmentOptions } from '../../policy/advice/plan/segment-options.js';
import { refuseSegment } from '../../policy/raft/salvage/refusal.js';
import { listProcedure } from '../../remote/agent/handlers.js';
import { hashCopy } from '../../remote/copy-contents.js';
import type { Controller } from '../../remote/transport/host.js';
import { onEveryHost } from '../../remote/transport/hosts.js';
import type { Diagnosis } from '../diagnose/diagnosis.js';
import type { Examination } from '../diagnose/examine.js';
import type { HostSurvey } from '../hosts/survey-hosts.js';
import type { BlockWriter } from './block-file.js';
import { countDiscards, type DiscardedRecords, type StagedCopy } from './discarded-records.js';
import { Effects, NO_EFFECT, type StagedDiagnosis } from './effects.js';
import {
  planPrefixCopies,
  provePrefixes,
  segmentsOn,
  type ProvenSegment,
} from './prefix-segments.js';
import {
  diagnoseStaged,
  repairStaged,
  type StagedChoices,
  type StagedRun,
} from './staged-repair.js';
import { Staging, type ListedHost, type StagedNode } from './staging.js';
import { effectiveOptions, keepingChoices } from './try-options.js';
import { defersLoss } from '../../policy/metadata/expiry.js';
import { deletedAtSealedSize } from '../../policy/segment/proof/sealed-leftover.js';
import { isSealedByOperator } from '../../control-plane/listed-segment.js';
import { segmentTargetOf } from '../../policy/segment/model/assessment-request.js';

export interface StagingRequest {
  readonly survey: HostSurvey;
  readonly examination: Examination;
  readonly diagnosis: Diagnosis;
  readonly scratch: string;
  /** The size limit of a batch. */
  readonly stagingBytes: number;
  readonly choices: StagedChoices;
  /** By segment. */
  readonly donors: ReadonlyMap<string, readonly Donor[]>;
  /** The unlisted or purged segments whose records are saved, and whose copies are removed. */
  readonly removed: ReadonlySet<string>;
  /** The segments whose refusal `--trust-metadata` overrides. */
  readonly trusted: readonly string[];
  /** Receives the blocks of the repaired files. */
  readonly blocks: BlockWriter;
  readonly discarded: DiscardedRecords;
}

interface StagedBatch {
  readonly segments: readonly string[];
  readonly first: StagedDiagnosis;
  /** What remains after the repairs. */
  readonly last: StagedDiagnosis;
  /** The operator's options that changed the result. */
  readonly effective: readonly SegmentOption[];
  readonly keeping: readonly KeepingChoice[];
}

export interface StagedCluster extends Pick<StagingRequest, 'donors'> {
  readonly staging: Staging;
  readonly batches: readonly StagedBatch[];
  readonly effects: Effects;
  /** The segments that are completed from an intact copy instead of being staged. */
  readonly completed: ReadonlySet<string>;
  /** The expired segments of which no copy remains. */
  readonly removedLeftovers: readonly string[];
  /** By node. */
  readonly copies: ReadonlyMap<string, readonly CopyPlan[]>;
}

const STAGING_ADVICE =
  'nothing was changed. Write the plan to a larger disk. Unless one large segment needs the space, you can also lower --staging-size, or add --backfill for a replaced disk';

/** @throws MultipleErrors if hosts fail or their files change; StorageError. */
export async function stageSegments(
  controller: Controller,
  request: StagingRequest,
): Promise<StagedCluster> {
  const { survey, examination, scratch, choices, blocks, donors } = request;
  const affected = affectedSegments(request);
  const proven = await provePrefixes(controller, request, withoutQuestions(request, affected));
  const completed = new Set(proven.map(({ segment }) => segment));
  const segments = affected.filter((name) => !completed.has(name));
  const listings = await listHosts(controller, request, segments, proven);
  const staging = new Staging(controller, scratch, listings);
  const { disk, nodes } = staging;
  const bytesOf = (segment: string): number =>
    stagingBytes(
      nodes.flatMap(({ copies }) => copies.get(segment) ?? []).map(({ files }) => files),
      examination.snapshot?.byName.get(segment),
    );
  const work = batchesOf(
    new Map(segments.map((name) => [name, bytesOf(name)])),
    request.stagingBytes,
  );
  const requireRoom = (bytes: number, purpose: string): void =>
    requireFreeSpace(disk, scratch, bytes, purpose, STAGING_ADVICE);
  const largest = work.reduce((most, { bytes }) => Math.max(most, bytes), 0);
  requireRoom(largest + missingBytes(request, segments), 'for staging');

  const { metadata, state, ignoreFormat, without, backfill } = survey.request;
  const roots = nodes.map(({ node, root }) => ({ node, root }));
  const effects = new Effects();
  const copies = await planPrefixCopies(staging, proven);
  const batches: StagedBatch[] = [];
  for (const { segments: batch, bytes } of work) {
    requireRoom(bytes, 'for staging');
    const loaded = withNeighbours(request, batch);
    await staging.load(loaded);
    const staged = {
      nodes: roots,
      segments: batch,
      metadata,
      state: state && { ...state, unstagedCopiesOf: copiesExcept(examination, loaded) },
      ignoreFormat,
      without,
      backfill,
    };
    // Blank tails do not justify worker threads, which would read them from the real disk.
    const minParallelBytes = MIN_PARALLEL_BYTES + staging.blankBytes;
    const runner = autoRunner(disk, controller.jobs, undefined, minParallelBytes);
    const run = { staging, request: { ...staged, donorsBySegment: donors }, choices, runner };
    const first = await diagnoseStaged(run);
    const effective = await findEffectiveOptions(run, first, batch);
    const last = await repairStaged(run, first, effects);
    for (const node of nodes) {
      const plans = planCopies(staging, node, batch, effects);
      requireRoom(bytesToSend(plans), "for the plan's data");
      for (const plan of plans) saveBlocks(staging, join(node.root, plan.path), plan, blocks);
      for (const plan of plans) addTo(copies, node.node, plan);
    }
    await saveDiscarded(
      { ...request, trusted: [...request.trusted, ...first.trusted] },
      staging,
      batch,
      effects,
      first.examination.cluster.repairPreviews,
    );
    staging.unload(loaded);
    const keeping = await findKeepingChoices(run, first, batch, effects);
    batches.push({ segments: batch, first, last, effective, keeping });
  }
  const removedLeftovers = await stageRemovals(request, staging, effects, copies);
  return { staging, batches, effects, copies, donors, completed, removedLeftovers };
}

function affectedSegments(request: StagingRequest): string[] {
  const { examination, diagnosis, donors, removed } = request;
  const { staleness, awaitingReplicas, expiries, unlisted } = examination.review;
  const unhealthy = diagnosis.segments
    .filter((one) => needsStaging(one) || mayHaveExpiredTail(one.segment, examination))
    .filter(({ segment }) => !defersLoss(expiries.get(segment)))
    .map(({ segment }) => segment);
  // A healthy segment only has donors if they might add records to it.
  return [...new Set([...unhealthy, ...donors.keys(), ...namedSegments(request)])].filter(
    (name) =>
      isCopyName(name) &&
      !staleness.has(name) &&
      !awaitingReplicas.has(name) &&
      !unlisted.has(name) &&
      !removed.has(name) &&
      !examination.dangerous.has(name),
  );
}

/** The leftovers that must be removed before their names are listed again. */
function expiredSegments({ diagnosis, examination }: StagingRequest): string[] {
  return diagnosis.segments
    .map(({ segment }) => segment)
    .filter((segment) => examination.dangerous.has(segment));
}

function findUnremovable({ nodes }: Staging, segment: string): StagedNode | undefined {
  return nodes.find(({ copies }) => (copies.get(segment)?.access ?? 'writable') !== 'writable');
}

/**
 * @returns the expired segments of which no copy remains.
 * @throws RefusedError `ERAFT` if a salvage must remove a copy that cannot be saved.
 */
async function stageRemovals(
  request: StagingRequest,
  staging: Staging,
  effects: Effects,
  plans: Map<string, CopyPlan[]>,
): Promise<string[]> {
  const expired = expiredSegments(request);
  for (const segment of [...request.removed, ...expired]) {
    const holder = findUnremovable(staging, segment);
    if (holder && request.removed.has(segment))
      throw refuseSegment(
        segment,
        `must be saved and removed, but its copy on ${holder.node} is ${holder.copies.get(segment)?.access}`,
      );
    await staging.load([segment]);
    for (const node of staging.nodes) {
      const copy = node.copies.get(segment);
      if (!copy) continue;
      // A plan also lists the copies that it leaves, because the node's fingerprint omits them.
      if (copy.access === 'writable') removeTree(staging.disk, join(node.root, copy.path));
      effects.addUnlisted(segment, node.node);
      for (const plan of planCopies(staging, node, [segment], effects))
        addTo(plans, node.node, plan);
    }
    await saveDiscarded(request, staging, [segment], effects);
    staging.unload([segment]);
  }
  return expired.filter((segment) => !findUnremovable(staging, segment));
}

/** Looks up the copies of unstaged segments. Checking a seal needs the successor, which may not be staged. */
function copiesExcept({ review }: Examination, staged: readonly string[]) {
  const names = new Set(staged);
  return (segment: string) => (names.has(segment) ? [] : review.files.copiesOf(segment));
}

/** `--trust-metadata` alone leaves a segment to the usual repair. */
function namedSegments(request: StagingRequest): string[] {
  const named = segmentOptions(request.choices).flatMap(({ flag, segment }) =>
    flag === '--trust-metadata' ? [] : segment,
  );
  return withNeighbours(request, named);
}

function withNeighbours(
  { choices, diagnosis, examination }: StagingRequest,
  segments: readonly string[],
): string[] {
  const neighbours = segments
    .filter((segment) => choices.fillLost.includes(segment))
    .flatMap((segment) => formatNeighbours(segment, diagnosis.segments, examination.snapshot));
  return [...new Set([...segments, ...neighbours])];
}

async function findEffectiveOptions(
  run: StagedRun,
  first: Awaited<ReturnType<typeof diagnoseStaged>>,
  segments: readonly string[],
): Promise<SegmentOption[]> {
  const options = first.trusted.map((segment): SegmentOption => ({
    flag: '--trust-metadata',
    segment,
  }));
  for (const segment of segments) options.push(...(await effectiveOptions(run, first, segment)));
  return options;
}

/** Stages each segment that loses intact records again, as it is on the hosts. */
async function findKeepingChoices(
  run: StagedRun,
  first: StagedDiagnosis,
  segments: readonly string[],
  effects: Effects,
): Promise<KeepingChoice[]> {
  const dropped = Map.groupBy(effects.dropped, ({ segment }) => segment);
  const lossy = segments.filter((segment) => dropped.has(segment));
  if (lossy.length === 0) return [];
  const choices: KeepingChoice[] = [];
  await run.staging.load(lossy);
  for (const segment of lossy)
    choices.push(...(await keepingChoices(run, first, segment, dropped.get(segment) ?? [])));
  run.staging.unload(lossy);
  return choices;
}

/** Omits the segments for which the repair engine has more to consider than the replicas. */
function withoutQuestions(request: StagingRequest, segments: readonly string[]): Set<string> {
  const { donors, diagnosis, examination } = request;
  const questioned = new Set([
    ...namedSegments(request),
    ...(diagnosis.consumerGroups ?? []).map(({ segment }) => segment),
    ...donors.keys(),
  ]);
  return new Set(
    segments.filter((name) => !questioned.has(name) && !mayHaveExpiredTail(name, examination)),
  );
}

/** Whether the segment needs staging to rule out an expired tail, which inventories cannot show (`doubtful-tails.ts`). */
function mayHaveExpiredTail(segment: string, { snapshot }: Examination): boolean {
  const target = segmentTargetOf(snapshot?.byName.get(segment) ?? null, [], [], snapshot);
  return deletedAtSealedSize(target) !== undefined;
}

/** Purged and expired records are never saved, because a replay would undo their deletion. */
async function saveDiscarded(
  { discarded, examination, trusted, choices }: StagingRequest,
  staging: Staging,
  segments: readonly string[],
  effects: Effects,
  previews = examination.cluster.repairPreviews,
): Promise<void> {
  for (const segment of segments) {
    const preview = previews.get(segment) ?? EMPTY_REPAIR_PREVIEW;
    const hasExpired = ({ node }: StagedCopy): boolean =>
      examination.dangerous.has(segment) ||
      (preview.leftovers.includes(node) && foreignKindOf(preview, node) !== 'outvoted');
    const all = staging.copiesOf(segment);
    const parts = all.filter(hasExpired).map((copy) => splitAtTail(copy, preview));
    const expired = parts.map(({ head }) => head).filter(({ superseded }) => superseded !== null);
    if (expired.length > 0) {
      const from = examination.snapshot?.deleted?.get(segment)?.at(-1)?.logicalStart;
      effects.addExpired(
        segment,
        expired.map(({ node }) => node),
        await runCooperatively(countDiscards(staging.disk, expired, from)),
      );
    }
    const copies = [
      ...all.filter((copy) => !hasExpired(copy)),
      ...parts.flatMap(({ tail }) => tail ?? []),
    ];
    if (copies.every(({ superseded }) => superseded === null)) continue;
    const entry = examination.snapshot?.byName.get(segment);
    const from = isPurged(entry) ? entry?.logicalStart : undefined;
    const discards = await runCooperatively(discarded.add(staging.disk, segment, copies, from));
    effects.addDiscards(segment, discards, entry, {
      isOverruled: trusted.includes(segment),
      isByOperator: isSealedByOperator(entry),
      isSalvage: choices.salvageRaft === true,
      copies: countCopies(examination, segment),
    });
  }
}

/** The discarded tail of a leftover may be live, so it is saved like any other discarded record. */
function splitAtTail(
  copy: StagedCopy,
  { discardedTails }: RepairPreview,
): { readonly head: StagedCopy; readonly tail?: StagedCopy } {
  const first = discardedTails?.get(copy.node);
  if (first === undefined) return { head: copy };
  return {
    head: { ...copy, within: { first: 0n, last: first - 1n } },
    tail: { ...copy, within: { first, last: MAX_U64 } },
  };
}

/** The number of replicas that had a directory before the plan. */
function countCopies({ cluster }: StagingRequest['examination'], segment: string): number {
  const { copies } = cluster.unhealthy.find((facts) => facts.segment === segment) ?? {};
  return [...(copies?.values() ?? [])].filter(({ status }) => status !== 'missing').length;
}

function listHosts(
  controller: Controller,
  request: StagingRequest,
  segments: string[],
  proven: readonly ProvenSegment[],
): Promise<ListedHost[]> {
  const { hosts } = request.survey;
  const removed = new Set([...request.removed, ...expiredSegments(request)]);
  return onEveryHost(controller, { label: 'Listing' }, hosts, async ({ host, stamp }) => {
    const planned = segmentsOn(host.target.node, proven);
    const listing = await host.call(listProcedure, {
      segments: [...segments, ...removed],
      planned,
    });
    if (listing.stamp !== stamp)
      throw new RefusedError(
        'EOUTDATED',
        `${listing.root}: files changed during the diagnosis: ${RETRY_IF_CHANGED}`,
      );
    return {
      ...listing,
      host,
      directories:
        segments.length + proven.length > 0
          ? listing.directories.filter((path) => !removed.has(basename(path)))
          : [],
    };
  });
}

/** A lower bound for the plan's data: the sealed segments that a node lacks entirely. */
function missingBytes(
  { diagnosis, examination }: StagingRequest,
  staged: readonly string[],
): number {
  const names = new Set(staged);
  return sumOf(diagnosis.segments, ({ segment, copies }) => {
    const entry = names.has(segment) ? examination.snapshot?.byName.get(segment) : undefined;
    const isCreated = copies.some(({ state, need }) => state === 'missing' && need === 'repair');
    // The sealed size of batches is that of their uncompressed records.
    const isKnown = entry?.state === 'sealed' && entry.format !== 'batch';
    return isCreated && isKnown ? Number(entry.byteSize) : 0;
  });
}

function planCopies(
  staging: Staging,
  node: StagedNode,
  segments: readonly string[],
  effects: Effects,
): CopyPlan[] {
  return [...staging.locate(node, segments)].flatMap(([segment, path]): CopyPlan[] => {
    const listed = node.copies.get(segment);
    if (listed?.access === 'unreadable') return [];
    const { files: before = null, stamp } = listed ?? {};
    const after = hashCopy(staging.disk, join(node.root, path), true);
    if (areSameFiles(before, after)) {
      const files = before && before.map(contentsOf);
      return files ? [{ path, ...NO_EFFECT, before: files, after: files, stamp }] : [];
    }
    const effect = effects.of(segment, node.node);
    const change = effect.action === 'none' ? 'repair' : effect.action;
    const action = !before ? 'create' : !after ? 'remove' : change;
    return [{ path, ...effect, action, before, after, stamp }];
  });
}

function saveBlocks(
  { disk }: Staging,
  directory: string,
  plan: CopyPlan,
  store: BlockWriter,
): void {
  const own = ownBlocks(plan);
  for (const file of writtenFiles(plan)) {
    withFile(disk, join(directory, file.name), (source) => {
      for (const { sha256, position } of blocksOf(file))
        if (!own.has(sha256)) store.add(sha256, () => readBlock(source, position));
    });
  }
}
