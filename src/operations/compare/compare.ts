import { itemAt } from '../../basics/lists.js';
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { topicDocuments, type TopicDocument } from '../../control-plane/topic-document.js';
import type { Disk } from '../../disk/disk.js';
import { ComparisonTally, type CompareSummary } from '../../policy/model/compare-summary.js';
import type { SegmentNotKnown } from '../../policy/findings/segment-facts.js';
import { notKnownOf } from '../../policy/findings/segments/not-known.js';
import type { ComparedSegment } from '../../policy/model/compare-verdict.js';
import type { SegmentPiece } from '../../policy/digests/piece-calls.js';
import { NO_MENDING, type Mending } from '../../policy/assess/mending.js';
import { unreachedSegment, type UnreachedSegment } from '../../policy/seal/seal-standing.js';
import { listEarly } from '../../engine/copies/copy-files.js';
import { emptyRoots } from '../../engine/cluster/empty-roots.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { isUnlisted, refuseMisnamed, unknownNodes } from '../../engine/cluster/segment-targets.js';
import type { CopyReading } from '../../engine/reading/copy-reading.js';
import type { Job } from '../../engine/runtime/job-queue.js';
import { runEach, runEachHere, type JobRunner } from '../../engine/runtime/jobs.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { totalBytes } from '../../engine/runtime/progress.js';
import { mapAnswer, type AnswerStream } from '../../engine/runtime/stream.js';
import { chooseSegments, type ChosenSegment, type UncomparedSegment } from './choose-segments.js';
import type { CopiesCompared, CopiesToCompare } from './compare-copies.js';
import { compareJob } from './compare-job.js';
import { listNodes, type ListOptions } from './compared-nodes.js';
import { isSound, comparedSegment } from './compared-segment.js';
import { directoriesOf, unreadAt, type CopyToCompare } from './copy-location.js';

/** A piece, and the log root of the node that lacks it, on its host; `null` where an inventory does not tell. */
export type PlacedPiece = SegmentPiece & { readonly logRoot: string | null };

/** What is known once every segment was compared. */
export interface ComparisonEnd {
  readonly skipped: readonly UncomparedSegment[];
  /** Segments whose seal no copy reaches that could be read: nothing can fill the others. */
  readonly unreached: readonly UnreachedSegment[];
  /** What to copy between hosts, so that each copy can be mended; none where all log roots are here. */
  readonly pieces: readonly PlacedPiece[];
  /** What inventories leave open; absent if nothing. Copies are taken to agree there, and to fit their seal. */
  readonly notKnown?: readonly SegmentNotKnown[];
  /** What the metadata says of the segments whose copies are not sound: this makes the answer metadata for `repair`. */
  readonly topics: readonly TopicDocument[];
  /** Given nodes that no replica set has: their copies are stray. */
  readonly unknownNodes: readonly string[];
  /** When the oldest inventory was taken, in milliseconds since the Unix epoch; `null` without one. */
  readonly takenAt: bigint | null;
  readonly errors: readonly Problem[];
  readonly summary: CompareSummary;
}

export interface Comparison extends ComparisonEnd {
  /** In the order of their ids. */
  readonly segments: readonly ComparedSegment[];
}

/**
 * Compares the copies that the nodes hold of each segment, with each other and, given a snapshot, with
 * the metadata: then a segment's replica set is compared, else every given node. Changes nothing. The segments come in
 * the order of their ids, for any number of them, and at last the rest.
 *
 * @param options `progress` hears how the listing goes on; the reading's is the runner's.
 * @throws InvalidInputError for a node given twice, for a root that is missing or under two names, for an inventory
 *   that cannot be compared, and if no replica set has any of the nodes.
 */
export function compareStream(
  ...request: Parameters<typeof examineStream>
): AnswerStream<ComparedSegment, ComparisonEnd> {
  return mapAnswer(examineStream(...request), ({ segment }) => segment);
}

/** A compared segment, and all else that reading its copies has told. */
export interface ExaminedSegment {
  readonly segment: ComparedSegment;
  /** By node, stray ones too. */
  readonly readings: ReadonlyMap<string, CopyReading>;
  readonly copies: readonly CopyToCompare[];
  readonly mending: Mending;
  /** What judging has met. */
  readonly problems: readonly Problem[];
}

/** The comparison for who goes on from it. */
export async function* examineStream(
  disk: Disk,
  roots: readonly NodeRoot[],
  snapshot: Snapshot | null,
  options: ListOptions,
  runner: JobRunner,
): AnswerStream<ExaminedSegment, ComparisonEnd> {
  const cluster = await listNodes(disk, roots, options);
  const names = cluster.nodes.map(({ node }) => node);
  if (options.refusesMisnamed === true) refuseMisnamed(names, snapshot);
  const strangers = unknownNodes(names, snapshot);
  const errors = cluster.nodes.flatMap(({ problems }) => problems);
  const foreign = options.segments ? [] : (snapshot?.foreign ?? []);
  const skipped: UncomparedSegment[] = foreign.map(({ label }) => {
    return { segment: label, reason: 'foreign_id', stray: [] };
  });
  const unreached: UnreachedSegment[] = [];
  const pieces: PlacedPiece[] = [];
  const notKnown: SegmentNotKnown[] = [];
  const unsoundEntries: ListedSegment[] = [];
  const tally = new ComparisonTally(snapshot !== null);
  const selection = chooseSegments(cluster, snapshot, options, (other) => skipped.push(other));
  const jobOf = (segment: ChosenSegment) => jobFor(disk, segment);
  const outcomes =
    roots.length > 0
      ? runEach(runner, compareJob, selection, jobOf)
      : runEachHere(disk, compareJob, selection, jobOf);
  for await (const [{ entry, stray, input }, outcome] of outcomes) {
    const { segment: name, copies, aim } = input;
    const result: CopiesCompared = outcome.ok
      ? outcome.value
      : { readings: copies.map(({ place }) => unreadAt(place, [outcome.problem])), differs: [] };
    const { differs, mending = NO_MENDING, problems = [] } = result;
    const readings = new Map(copies.map(({ node }, at) => [node, itemAt(result.readings, at)]));
    for (const reading of result.readings) errors.push(...reading.problems);
    for (const piece of mending.pieces) {
      const { root = null } = copies.find(({ node }) => node === piece.for) ?? {};
      pieces.push({ segment: name, ...piece, logRoot: root });
    }
    notKnown.push(...notKnownOf(name, mending));
    if (entry === null && result.readings.every(isNothing)) continue;
    const segment = comparedSegment({
      segment: name,
      entry,
      unlisted: isUnlisted(name, snapshot),
      notSupplied: aim.absent,
      readings,
      stray,
      differs,
    });
    const shortfall = aim.seal && segment.seal && unreachedSegment(name, aim.seal, segment.seal);
    if (shortfall) unreached.push(shortfall);
    if (entry && !isSound(segment)) unsoundEntries.push(entry);
    tally.add(segment);
    yield { segment, readings, copies, mending, problems };
  }
  // Log roots without anything that a node writes may be volumes that are not mounted.
  const isMounted =
    cluster.segments().next().done !== true || emptyRoots(disk, roots).length < roots.length;
  const summary = tally.summary(isMounted && skipped.length === 0 && errors.length === 0);
  const topics = topicDocuments(unsoundEntries, snapshot?.nodes ?? []);
  return {
    skipped,
    unreached,
    pieces,
    ...(notKnown.length > 0 && { notKnown }),
    topics,
    unknownNodes: strangers,
    takenAt: cluster.takenAt,
    errors,
    summary,
  };
}

function jobFor(disk: Disk, { input }: ChosenSegment): Job<CopiesToCompare> {
  const paths = directoriesOf(input.copies);
  const early = paths.map((path) => listEarly(disk, path));
  return { path: paths[0] ?? input.segment, bytes: totalBytes(early), input: { early, ...input } };
}

/** No copy, or a directory without anything in it that means something: one that is nobody's replica was left over. */
function isNothing({ holding, problems, settled, unfinished }: CopyReading): boolean {
  if (holding.status === 'missing') return true;
  const isMarked = holding.fenced === true || settled !== null || unfinished !== undefined;
  return holding.status === 'empty' && problems.length === 0 && !isMarked;
}
