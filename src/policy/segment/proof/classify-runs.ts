/*
 * Decides which intact frames are records of the segment. A valid checksum shows only that a frame is
 * intact: it may come from a misdirected write, or be part of a corrupt record's value. Each run is
 * proven, rejected or unproven. docs/internals/record-verification.md explains why.
 *
 * 1. Proven: the run starts its file at the offset in the file's name, or starts a donor file, or shares its first
 *    record with a proven run, or a manifest's hash confirms it. If two proven runs contradict each other, that is a
 *    conflict, and whatever only they prove counts as unproven.
 * 2. Rejected: the run is not proven, and any of these is true:
 *    - Its offsets are outside the seal, or cannot fit its position in the file (`placement.ts`).
 *    - It is embedded in another frame.
 *    - It starts after the clean end of most replicas of an active segment, so it was never acknowledged.
 *    - It contradicts a proven record of its own copy, or of a replica that has not diverged from that copy.
 * 3. Unproven: everything else.
 *
 * The functions below have the exceptions, such as a run that a consumer has read, or one on the node of `--prefer`.
 */
import { larger, smaller } from '../../../basics/bigints.js';
import type { Interruptible } from '../../../basics/interruptible.js';
import { addTo } from '../../../basics/lists.js';
import { isDamage } from '../../../format/scan/tail.js';
import { mergeRanges, subtractRanges } from '../../../basics/offset-ranges.js';
import { isCommittedBeyond, type AssessmentRequest } from '../model/assessment-request.js';
import type { Span, VersionOutline } from '../model/choice.js';
import type { Evidence } from '../model/evidence.js';
import {
  endOf,
  filesOf,
  hasDiscardedTail,
  ownerOf,
  sourceOf,
  startsFile,
  rangeOfRun,
  type Outline,
  type RunOutline,
} from '../model/outline.js';
import { isMajority } from '../../../basics/majority.js';

type Runs = ReadonlySet<RunOutline>;
/** For each span, the runs that hold each version. */
type Rivalries = readonly (readonly (readonly RunOutline[])[])[];

/** Runs that have the same records from an offset on. */
interface Group {
  readonly offset: bigint;
  readonly runs: readonly RunOutline[];
}

/** Which runs agree, and which contradict each other. */
interface Comparison {
  readonly rivalries: Rivalries;
  readonly groups: readonly Group[];
}

interface Proof {
  readonly proven: Runs;
  /** The proven runs whose proof does not depend on either side of a conflict. */
  readonly undisputed: Runs;
  /** The proven runs, and those that share only a later record with them. */
  readonly related: Runs;
}

/** Returns the evidence without the rejected runs, and with the unproven runs marked. */
export function* classifyRuns<V extends VersionOutline>(
  evidence: Evidence<V>,
  request: AssessmentRequest,
): Interruptible<Evidence<V>> {
  const { outline } = evidence;
  const starts = outline.runs.filter((run) => startsFile(outline.files, run));
  const others = outline.runs.filter((run) => !startsFile(outline.files, run));
  if (others.length === 0) return evidence;

  // 1. Proven.
  const comparison = yield* compareRuns(evidence);
  const proof = proveRuns(starts, comparison);

  // 2. Rejected.
  const placement = evidence.disprovenRuns?.(proof.related) ?? { embedded: [], misplaced: [] };
  const embedded = new Set(placement.embedded);
  const doubtful = others.filter((run) => !proof.undisputed.has(run) && !embedded.has(run));
  const isRejected = rejectionRule(outline, request, comparison, proof, placement.misplaced);
  const rejected = new Set(doubtful.filter(isRejected));

  // 3. Unproven.
  const unproven = new Set(doubtful.filter((run) => !rejected.has(run)));
  return evidence.withRuns({ embedded, rejected, unproven });
}

/** Compares all offsets, because sources that differ before the corruption have different histories. */
function* compareRuns<V extends VersionOutline>(evidence: Evidence<V>): Interruptible<Comparison> {
  const { outline } = evidence;
  const { runs } = outline;
  const first = runs.map(({ firstOffset }) => firstOffset).reduce(smaller);
  const end = runs.map(endOf).reduce(larger);
  const spans = yield* evidence.versions(first, end, []);

  const groupsBySpan = spans.map((span) =>
    runsByVersion(span).map((holders): Group => ({ offset: span.first, runs: holders })),
  );
  const rivalries = groupsBySpan.map((groups) =>
    groups.filter((group) => !mayHaveExpired(outline, group)).map((group) => group.runs),
  );
  return { rivalries, groups: groupsBySpan.flat() };
}

/**
 * Whether only leftovers and doubtful tails have this version. Such a version cannot disprove another.
 * Example: n1 has live records at offsets 6 to 9, after corruption. n2 lagged, and healing gave it expired ones there.
 */
function mayHaveExpired(outline: Outline, { offset, runs }: Group): boolean {
  return runs.every((run) => {
    const { isLeftover, doubtfulFrom, discardedFrom } = ownerOf(outline, run);
    const tail = doubtfulFrom ?? discardedFrom;
    return isLeftover === true || (tail !== undefined && tail <= offset);
  });
}

/** @param starts the runs that are proven by their place in a file. */
function proveRuns(starts: readonly RunOutline[], { rivalries, groups }: Comparison): Proof {
  const proven = withSharingRuns(starts, groups, 'first record');
  return {
    proven,
    undisputed: undisputedRuns(starts, groups, rivalries, proven),
    related: withSharingRuns(starts, groups, 'any record'),
  };
}

/**
 * Returns a test for the runs to reject, among those that are in doubt.
 *
 * @param misplaced the runs whose offsets cannot fit their position in the file.
 */
function rejectionRule(
  outline: Outline,
  request: AssessmentRequest,
  { rivalries }: Comparison,
  { proven, related }: Proof,
  misplaced: Iterable<RunOutline>,
): (run: RunOutline) => boolean {
  // If there is a doubtful tail, the option discards only the tail: the unproven records before it may be live.
  if (request.unproven === 'discard' && !hasDiscardedTail(outline)) return () => true;

  const { seal } = request;
  const isOutsideSeal = (run: RunOutline): boolean =>
    seal !== null && (run.firstOffset >= seal.endOffset || endOf(run) <= seal.startOffset);
  const isUnacknowledged = unacknowledged(outline, request);
  const refuted = new Set([
    ...misplaced,
    ...contradictedRuns(outline, rivalries, proven, request),
    ...contradictedRuns(outline, rivalries, related, request),
  ]);

  // A run that shares a later record has genuine records. Reject it only if none would be lost.
  const covered = mergeRanges([...proven].map(rangeOfRun));
  const isDispensable = (run: RunOutline): boolean =>
    !related.has(run) || subtractRanges([rangeOfRun(run)], covered).length === 0;

  return (run) => {
    if (proven.has(run)) return false;
    const isDisproven = refuted.has(run) || isOutsideSeal(run) || isUnacknowledged(run);
    return isDisproven && isDispensable(run);
  };
}

function runsByVersion({ versions }: Span<VersionOutline>): RunOutline[][] {
  return versions.map(({ holders }) => holders.map(({ run }) => run));
}

/**
 * Extends a set of runs with every run that shares a record with one of them. Only a run's first record
 * proves it: a foreign block can end where the segment's own frames resume, without a corrupt byte.
 */
function withSharingRuns(
  starts: readonly RunOutline[],
  groups: readonly Group[],
  shared: 'first record' | 'any record',
): Runs {
  const groupsOf = new Map<RunOutline, Group[]>();
  for (const group of groups) for (const run of group.runs) addTo(groupsOf, run, group);

  const result = new Set(starts);
  // Iterating over a set also visits the elements that are added meanwhile.
  for (const run of result)
    for (const { offset, runs } of groupsOf.get(run) ?? [])
      for (const other of runs)
        if (shared === 'any record' || other.firstOffset === offset) result.add(other);
  return result;
}

/**
 * The runs whose proof does not depend on a run that contradicts another proven run. One of those two
 * is foreign or discarded, and so may be whatever it proves.
 */
function undisputedRuns(
  starts: readonly RunOutline[],
  groups: readonly Group[],
  rivalries: Rivalries,
  proven: Runs,
): Runs {
  const disputed = new Set<RunOutline>();
  for (const versions of rivalries) {
    const sides = versions.filter((runs) => runs.some((run) => proven.has(run)));
    if (sides.length > 1) for (const run of sides.flat()) disputed.add(run);
  }
  if (disputed.size === 0) return proven;

  const isUndisputed = (run: RunOutline): boolean => !disputed.has(run);
  const links = groups.map((group) => ({ ...group, runs: group.runs.filter(isUndisputed) }));
  return withSharingRuns(starts.filter(isUndisputed), links, 'first record');
}

/**
 * Returns the runs that contradict a proven record of their own source, or of a replica with the same
 * history. A version that more sources hold is exempt, and no replica can disprove the preferred node.
 * Example: a misdirected write put another topic's offsets 40 to 45 after corruption on n3, and n1 reads
 * other records there from the start of its file. Keeping n3's frames could serve the other topic's data.
 */
function contradictedRuns(
  outline: Outline,
  rivalries: Rivalries,
  proven: Runs,
  { prefer }: AssessmentRequest,
): RunOutline[] {
  const disputes = rivalries.filter(({ length }) => length > 1);
  const sourcesOf = (runs: readonly RunOutline[]) =>
    new Set(runs.map((run) => sourceOf(outline, run)));

  // The pairs of sources whose proven records differ.
  const divergent = new Set<string>();
  for (const versions of disputes) {
    const sides = versions.map((runs) => [...sourcesOf(runs.filter((run) => proven.has(run)))]);
    for (const side of sides)
      for (const rival of sides.filter((other) => other !== side).flat())
        for (const source of side) divergent.add(`${source} ${rival}`);
  }

  const disproves = (witness: RunOutline, run: RunOutline): boolean => {
    if (!proven.has(witness)) return false;

    const [own, other] = [sourceOf(outline, run), sourceOf(outline, witness)];
    if (own === other) return true;

    const isPeer =
      ownerOf(outline, witness).role === 'replica' && !divergent.has(`${own} ${other}`);
    return isPeer && ownerOf(outline, run).name !== prefer;
  };

  return disputes.flatMap((versions) =>
    versions.flatMap((runs) => {
      const rivals = versions
        .filter((other) => other !== runs && sourcesOf(other).size >= sourcesOf(runs).size)
        .flat();
      return runs.filter((run) => !proven.has(run) && rivals.some((one) => disproves(one, run)));
    }),
  );
}

/**
 * Returns a test for runs that lie beyond the clean end of most replicas of an active segment. A
 * write is acknowledged only once a majority has stored it. An empty replica may be a new disk.
 * Example: n1 and n2 end cleanly at offset 20, and n3 has a frame for offset 35 after corruption. Taking
 * that frame for a record would report offsets 20 to 34 as lost, although no majority ever had them.
 */
function unacknowledged(
  outline: Outline,
  request: AssessmentRequest,
): (run: RunOutline) => boolean {
  const { activeFrom, absent, prefer } = request;
  if (activeFrom === null) return () => false;

  const ends = replicaEnds(outline);
  return (run) =>
    isMajority(
      ends.filter((end) => end !== null && end <= run.firstOffset).length,
      ends.length + absent.length,
    ) &&
    ownerOf(outline, run).name !== prefer &&
    !isCommittedBeyond(request, run.firstOffset);
}

/** For each replica that is not empty: the offset at which it ends cleanly, or `null` if it does not. */
function replicaEnds(outline: Outline): (bigint | null)[] {
  const ends: (bigint | null)[] = [];
  for (const [source, { role }] of outline.sources.entries()) {
    const file = filesOf(outline.files, source).at(-1);
    if (role !== 'replica' || !file) continue;

    const last = outline.runs.findLast((run) => sourceOf(outline, run) === source);
    const isDamaged = isDamage(file.verdict);
    if (!last && !isDamaged) continue;

    const end = file.baseOffset + BigInt(file.records);
    const isClean = !isDamaged && file.namedEnd === null && last && endOf(last) === end;
    ends.push(isClean ? end : null);
  }
  return ends;
}
