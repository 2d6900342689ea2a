/*
 * `malachi compare` lists each node's copies from a log directory or an inventory, then runs one
 * job per segment. The job compares copy digests first. If they differ, it locates the differences
 * by record (local copies) or by range digest (inventories).
 */
import { itemAt } from '../../basics/lists.js';
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { topicDocuments, type TopicDocument } from '../../control-plane/topic-document.js';
import type { Disk } from '../../disk/disk.js';
import {
  ComparisonTally,
  type CompareSummary,
} from '../../policy/segment/model/compare-summary.js';
import type { SegmentNotKnown } from '../../policy/segment/findings/segment-facts.js';
import { notKnownOf } from '../../policy/segment/findings/segments.js';
import type { ComparedSegment } from '../../policy/segment/model/compare-verdict.js';
import type { SegmentExport } from '../../policy/segment/digests/export-commands.js';
import {
  EMPTY_REPAIR_PREVIEW,
  type RepairPreview,
} from '../../policy/segment/assess/repair-preview.js';
import { unreachedSegment, type UnreachedSegment } from '../../policy/overruns/seal-standing.js';
import { prefetchListing } from '../../engine/copies/copy-files.js';
import { emptyRoots } from '../../engine/cluster/empty-roots.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import {
  isUnlisted,
  refuseMisnamed,
  unknownNodes,
  segmentNames,
} from '../../engine/cluster/segment-targets.js';
import type { CopyReading } from '../../engine/reading/copy-reading.js';
import type { Job } from '../../engine/runtime/job-queue.js';
import {
  runEach,
  runEachInProcess,
  type JobRunner,
  type Outcome,
} from '../../engine/runtime/jobs.js';
import { withoutAdvice, type Problem } from '../../engine/runtime/problem.js';
import { totalBytes } from '../../engine/runtime/progress.js';
import { mapStream, type AnswerStream } from '../../engine/runtime/stream.js';
import type { CopiesCompared, CopiesToCompare } from './compare-copies.js';
import { compareJob } from './compare-job.js';
import {
  listNodes,
  type ListOptions,
  type ComparedNode,
  type ComparedNodes,
} from './compared-nodes.js';
import { isSound, comparedSegment } from './compared-segment.js';
import {
  directoriesOf,
  pathOfCopy,
  unreadAt,
  type CopyToCompare,
  type CopyLocation,
} from './copy-location.js';
import { basename } from 'node:path';
import { ruleFor } from '../../policy/segment/model/digested-range.js';
import { segmentTargetOf } from '../../policy/segment/model/assessment-request.js';
import { unprovenChoice } from '../../policy/segment/model/unproven.js';
import { differingSegments } from '../../policy/metadata/hidden-findings.js';
import { hiddenFindingProblems } from '../../engine/cluster/cluster-files.js';
import { strayFileProblems } from '../../engine/copies/stray-files.js';
import type { LocatedStrayFile } from '../../policy/segment/model/stray-file.js';
import { expiredAmong, withoutExpired, type ExpiryFindings } from '../../policy/metadata/expiry.js';
import { excerptEntry } from './excerpt-entry.js';
import type { SavedReplica } from '../../policy/segment/assess/saved-replicas.js';
import type { FoundFolder } from '../../policy/metadata/unlisted-folders.js';
import { movedLogProblems } from './nested-logs.js';
import { SavedCopies } from './saved-copies.js';
import {
  deletedTopicsAmong,
  deletedTopicTest,
  type DeletedTopicFindings,
} from '../../policy/metadata/deleted-topics.js';
import { newerMetadataProblems } from '../../engine/raft/raft-sources.js';
import type { ClusterState } from '../../engine/cluster/cluster-state.js';
import { failsComparison } from '../../policy/segment/model/compare-weights.js';
import { interruptedCopyProblem } from '../../engine/copies/interrupted-copy.js';
import { copyName } from '../../control-plane/copy-key.js';

/** A range to export, with the receiving node's log directory (`null` if unknown). */
export type PlacedPiece = SegmentExport & { readonly logRoot: string | null };

/** Results that are available after every segment has been compared. */
export interface ComparisonEnd
  extends DeletedTopicFindings, Pick<ExpiryFindings, 'expiredSegments'> {
  readonly skipped: readonly UncomparedSegment[];
  /** Segments in which no readable copy reaches the sealed length. */
  readonly unreached: readonly UnreachedSegment[];
  /** Ranges to transfer between hosts for a repair; empty if all log directories are local. */
  readonly pieces: readonly PlacedPiece[];
  /**
   * Ranges that the inventories could not verify; absent if there are none. The copies are assumed
   * to match each other and the seal in these ranges.
   */
  readonly notKnown?: readonly SegmentNotKnown[];
  /** Metadata of the unhealthy segments, so that `repair` accepts this result as `--metadata`. */
  readonly topics: readonly TopicDocument[];
  /** Given nodes that are in no replica set. Their copies count as stray. */
  readonly unknownNodes: readonly string[];
  /** Time of the oldest inventory in epoch milliseconds; `null` without inventories. */
  readonly takenAt: bigint | null;
  /** Absent if there are none. Those that may have records are also in `errors`. */
  readonly strayFiles?: readonly LocatedStrayFile[];
  readonly errors: readonly Problem[];
  readonly summary: CompareSummary;
}

export interface Comparison extends ComparisonEnd {
  /** In segment ID order. */
  readonly segments: readonly ComparedSegment[];
}

/**
 * Compares the copies of each segment with each other and with the metadata. With metadata,
 * compares the replica set; otherwise, all given nodes. Read-only. Yields segments in ID order,
 * then returns the totals.
 *
 * @param options `progress` covers the listing only; the runner reports read progress.
 * @throws InvalidInputError for a duplicate node, a missing or duplicate log directory, an
 *   incompatible inventory, or if no given node is in any replica set.
 */
export async function* compareStream(
  disk: Disk,
  roots: readonly NodeRoot[],
  snapshot: Snapshot | null,
  options: ListOptions,
  runner: JobRunner,
): AnswerStream<ComparedSegment, ComparisonEnd> {
  // The directories of a deleted topic are no finding, whatever they contain.
  const isDeleted = snapshot && deletedTopicTest(snapshot);
  const deleted: string[] = [];
  const omits = (segment: string): boolean => {
    if (!isDeleted?.(segment)) return false;
    deleted.push(segment);
    return true;
  };
  const request = { ...options, omits, withExcerpt: true } as const;
  const examined = examineStream(disk, roots, snapshot, request, runner);
  const findings: Problem[] = [];
  const {
    savedReplicas: _,
    unlistedFolders: __,
    ...end
  } = yield* mapStream(examined, (one) => {
    findings.push(...interruptionsIn(one.segment), ...movedLogProblems(one));
    return one.segment;
  });
  return {
    ...end,
    errors: [...end.errors, ...findings],
    summary: { ...end.summary, passed: end.summary.passed && findings.length === 0 },
    ...deletedTopicsAmong(deleted, snapshot),
  };
}

function interruptionsIn({ segment, unfinished }: ComparedSegment): Problem[] {
  return [...unfinished].map(([replica, command]) =>
    interruptedCopyProblem(copyName({ segment, replica }), command),
  );
}

/** Like `compareStream`, and also fails if the metadata hides a difference that the nodes' Raft state shows. */
export async function* compareCluster(
  disk: Disk,
  roots: readonly NodeRoot[],
  state: ClusterState,
  options: ListOptions,
  runner: JobRunner,
): AnswerStream<ComparedSegment, ComparisonEnd> {
  const listed = yield* compareStream(disk, roots, state.snapshot, options, runner);
  const end = {
    ...listed,
    unreached: withoutExpired(listed.unreached, state),
    ...expiredAmong(listed.unreached, state),
  };
  const newer = newerMetadataProblems(state.raft);
  if (newer.length > 0)
    return {
      ...end,
      summary: { ...end.summary, passed: false },
      errors: [...newer, ...end.errors],
    };

  const segments = end.summary.passed ? differingSegments(state, options.segments) : [];
  if (state.own.kind === 'absent' || segments.length === 0) return end;
  const hidden: string[] = [];
  for await (const compared of compareStream(
    disk,
    roots,
    state.own.snapshot,
    { ...options, segments },
    runner,
  ))
    if (failsComparison(compared)) hidden.push(compared.segment);
  const summary = { ...end.summary, passed: hidden.length === 0 };
  // A comparison prints no commands for its errors, and other results embed it.
  return withoutAdvice({ ...end, summary, errors: hiddenFindingProblems(hidden, state) });
}

/** A compared segment, with the details gathered while reading its copies. */
export interface ExaminedSegment {
  readonly segment: ComparedSegment;
  /** By node, including stray copies. */
  readonly readings: ReadonlyMap<string, CopyReading>;
  readonly copies: readonly CopyToCompare[];
  readonly repairPreview: RepairPreview;
  /** Errors encountered during the assessment. */
  readonly problems: readonly Problem[];
}

export interface ExaminedEnd extends ComparisonEnd {
  readonly unlistedFolders: readonly FoundFolder[];
  readonly savedReplicas: readonly SavedReplica[];
}

/**
 * Like `compareStream`, but includes the details that `diagnose` and `report` need.
 *
 * @param options `withExcerpt` fills `topics`, which takes further reads.
 */
export async function* examineStream(
  disk: Disk,
  roots: readonly NodeRoot[],
  snapshot: Snapshot | null,
  options: ListOptions & { readonly withExcerpt?: true },
  runner: JobRunner,
): AnswerStream<ExaminedSegment, ExaminedEnd> {
  const cluster = await listNodes(disk, roots, options);
  const unrecognizedNodes = checkNodeNames(cluster, snapshot, options);
  const errors = cluster.nodes.flatMap(({ problems }) => problems);
  const skipped = options.segments ? [] : foreignSegments(snapshot);
  const unreached: UnreachedSegment[] = [];
  const pieces: PlacedPiece[] = [];
  const notKnown: SegmentNotKnown[] = [];
  const unsoundEntries: ListedSegment[] = [];
  const strayFiles: LocatedStrayFile[] = [];
  const unlistedFolders: FoundFolder[] = [];
  const tally = new ComparisonTally(snapshot !== null);
  const saved = new SavedCopies(disk, cluster.segments(), snapshot, options);
  const skip = (other: UncomparedSegment) => skipped.push(other);
  const selection = chooseSegments(cluster, snapshot, saved.including(options), skip);
  for await (const [{ entry, stray, input }, outcome] of runJobs(disk, roots, selection, runner)) {
    const { segment: name, copies, target } = input;
    const result = comparisonOf(input, outcome);
    const savedFiles = saved.strayFilesIn(input, result.readings);
    if (savedFiles) {
      strayFiles.push(...savedFiles);
      continue;
    }
    const { differs, repairPreview = EMPTY_REPAIR_PREVIEW, problems = [] } = result;
    const readings = new Map(copies.map(({ node }, at) => [node, itemAt(result.readings, at)]));
    for (const reading of result.readings) errors.push(...reading.problems);
    pieces.push(...placedPieces(input, repairPreview));
    notKnown.push(...notKnownOf(name, repairPreview));
    if (isUnlisted(name, snapshot)) unlistedFolders.push(...foldersAmong(input, result));
    if (entry === null && result.readings.every(isMissingOrEmpty)) continue;
    const segment = comparedSegment({
      segment: name,
      entry,
      unlisted: isUnlisted(name, snapshot),
      notSupplied: target.absent,
      readings,
      stray,
      differs,
    });
    unreached.push(...shortfallOf(input, segment));
    if (options.withExcerpt && entry && !isSound(segment))
      unsoundEntries.push(excerptEntry(disk, entry, copies, result.readings));
    tally.add(segment);
    const examined = { segment, readings, copies, repairPreview, problems };
    strayFiles.push(...saved.addSegment(examined, target));
    yield examined;
  }
  errors.push(...strayFileProblems(strayFiles));
  const isMounted = hasMountedVolume(disk, roots, cluster);
  return {
    skipped,
    unreached,
    pieces,
    ...(notKnown.length > 0 && { notKnown }),
    topics: topicDocuments(unsoundEntries, snapshot?.nodes ?? []),
    unknownNodes: unrecognizedNodes,
    takenAt: cluster.takenAt,
    ...(strayFiles.length > 0 && { strayFiles }),
    savedReplicas: saved.replicas,
    unlistedFolders,
    errors,
    summary: tally.summary(isMounted && skipped.length === 0 && errors.length === 0),
  };
}

function shortfallOf(
  { target }: CopiesToCompare,
  { segment, seal }: ComparedSegment,
): UnreachedSegment[] {
  const shortfall = target.seal && seal && unreachedSegment(segment, target.seal, seal);
  return shortfall ? [shortfall] : [];
}

/** Returns the nodes that are in no replica set. */
function checkNodeNames({ nodes }: ComparedNodes, snapshot: Snapshot | null, options: ListOptions) {
  const names = nodes.map(({ node }) => node);
  if (options.refusesMisnamed === true) refuseMisnamed(names, snapshot);
  return unknownNodes(names, snapshot);
}

function runJobs(
  disk: Disk,
  roots: readonly NodeRoot[],
  selection: Iterable<ChosenSegment>,
  runner: JobRunner,
) {
  const jobOf = (segment: ChosenSegment) => jobFor(disk, segment);
  return roots.length > 0
    ? runEach(runner, compareJob, selection, jobOf)
    : runEachInProcess(disk, compareJob, selection, jobOf);
}

/** A log directory without Malachi files may be an unmounted volume. */
function hasMountedVolume(disk: Disk, roots: readonly NodeRoot[], nodes: ComparedNodes): boolean {
  return nodes.segments().next().done !== true || emptyRoots(disk, roots).length < roots.length;
}

function foreignSegments(snapshot: Snapshot | null): UncomparedSegment[] {
  return (snapshot?.foreign ?? []).map(({ label }) => ({
    segment: label,
    reason: 'foreign_id',
    stray: [],
  }));
}

function placedPieces(
  { segment, copies }: CopiesToCompare,
  { pieces }: RepairPreview,
): PlacedPiece[] {
  return pieces.map((piece) => {
    const { root = null } = copies.find(({ node }) => node === piece.for) ?? {};
    return { segment, ...piece, logRoot: root };
  });
}

function jobFor(disk: Disk, { input }: ChosenSegment): Job<CopiesToCompare> {
  const paths = directoriesOf(input.copies);
  const cachedListings = paths.map((path) => prefetchListing(disk, path));
  return {
    path: paths[0] ?? input.segment,
    bytes: totalBytes(cachedListings),
    input: { cachedListings, ...input },
  };
}

/** The directories that have no log file, and are not empty. */
function foldersAmong(
  { segment, copies }: CopiesToCompare,
  { readings }: CopiesCompared,
): FoundFolder[] {
  return copies.flatMap((copy, at) => {
    const reading = itemAt(readings, at);
    const { holding, hasOtherContents = false, settledByNode = false } = reading;
    const hasEntries = hasOtherContents || settledByNode || !isMissingOrEmpty(reading);
    if (holding.status !== 'empty' || !hasEntries) return [];

    const path = pathOfCopy(segment, copy, reading);
    return { node: copy.node, segment, path, hasOtherContents, nestedLogs: reading.nestedLogs };
  });
}

/** Whether the copy is missing, or is an empty leftover directory without markers. */
function isMissingOrEmpty({
  holding,
  problems,
  settled,
  unfinished,
  strayFiles,
}: CopyReading): boolean {
  if (holding.status === 'missing') return true;
  const isMarked = holding.fenced === true || settled !== null || unfinished !== undefined;
  return holding.status === 'empty' && problems.length === 0 && !isMarked && !strayFiles;
}

/**
 * A segment that was not compared.
 *
 * - `replica_not_supplied`: no node of its replica set was given.
 * - `foreign_id`: its directory name cannot be derived from its ID in the metadata.
 */
interface UncomparedSegment {
  readonly segment: string;
  readonly reason: 'replica_not_supplied' | 'foreign_id';
  readonly stray: readonly string[];
}

interface ChosenSegment {
  readonly entry: ListedSegment | null;
  /** Nodes that have a copy but are not in the replica set. */
  readonly stray: readonly string[];
  readonly input: CopiesToCompare;
}

/** Yields the segments that have a replica on a given node, and passes the rest to `skip`. */
function* chooseSegments(
  nodes: ComparedNodes,
  snapshot: Snapshot | null,
  {
    segments,
    except,
    omits,
    previewOptions,
    drawn = false,
    md5 = true,
    readsOnce = false,
  }: ListOptions,
  skip: (segment: UncomparedSegment) => void,
): Generator<ChosenSegment> {
  const selection = segments && new Set(segments);
  for (const segment of segmentNames(nodes.segments(), snapshot)) {
    if (selection?.has(segment) === false || except?.has(segment) || omits?.(segment)) continue;
    const entry = snapshot?.byName.get(segment) ?? null;
    const replicas = nodes.expected(segment, entry, snapshot);
    const others = nodes.holders(segment).filter((node) => !replicas.includes(node));
    const stray = others.map(({ node }) => node);
    const copies = (previewOptions ? [...replicas, ...others] : replicas).map((holder) => {
      const { node, root } = holder;
      return {
        node,
        root,
        place: locate(nodes, holder, segment),
        isStray: others.includes(holder),
      };
    });
    if (copies.length === 0) {
      skip({ segment, reason: 'replica_not_supplied', stray });
      continue;
    }
    const target = segmentTargetOf(
      entry,
      replicas.map(({ node }) => node),
      previewOptions ? previewOptions.without : [],
      previewOptions && snapshot,
    );
    const input: CopiesToCompare = {
      segment,
      copies,
      live: true,
      drawn,
      md5,
      readsOnce,
      rule: nodes.rule && ruleFor(nodes.rule, segment, entry?.state !== 'sealed'),
      // A plain comparison does not plan to resync active segments: the nodes may be running.
      target: previewOptions ? target : { ...target, activeFrom: null },
      ...(previewOptions && {
        previewOptions: {
          kept: previewOptions.kept.get(segment) ?? [],
          donors: previewOptions.donors?.get(segment),
          prefer: previewOptions.prefer?.get(segment),
          unproven: unprovenChoice(segment, previewOptions.discardUnproven),
          reconstruction: previewOptions.reconstruction,
          isUnlisted: isUnlisted(segment, snapshot),
        },
      }),
    };
    yield { entry, stray, input };
  }
}

function locate(
  nodes: ComparedNodes,
  { node, copies, complete, problems }: ComparedNode,
  segment: string,
): CopyLocation {
  const place = copies.get(segment);
  if (typeof place === 'string') return { kind: 'directory', path: place };
  if (place) return { kind: 'inventory', entry: place };
  if (complete && !copies.has(segment))
    return { kind: 'missing', path: nodes.placeFor(node, segment) };
  const readError = problems.find(({ path }) => basename(path) === segment) ?? problems[0] ?? null;
  return { kind: 'unreadable', readError };
}

/** Marks every copy as unread if the job has failed. */
function comparisonOf(
  { copies }: CopiesToCompare,
  outcome: Outcome<CopiesCompared>,
): CopiesCompared {
  if (outcome.ok) return outcome.value;
  return { readings: copies.map(({ place }) => unreadAt(place, [outcome.problem])), differs: [] };
}
