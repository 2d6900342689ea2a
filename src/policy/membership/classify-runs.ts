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
import { larger, smaller } from '../../basics/bigints.js';
import type { Interruptible } from '../../basics/interruptible.js';
import { addTo, itemAt } from '../../basics/lists.js';
import { isDamage } from '../../format/scan/tail.js';
import { mergeRanges, subtractRanges } from '../common/offset-ranges.js';
import { isCommittedBeyond, type AssessmentRequest } from '../model/assessment-request.js';
import type { Span, VersionOutline } from '../model/choice.js';
import type { Evidence } from '../model/evidence.js';
import {
  endOf,
  filesOf,
  ownerOf,
  sourceOf,
  startsFile,
  rangeOfRun,
  type Outline,
  type RunOutline,
} from '../model/outline.js';
import { isMajority } from '../../basics/majority.js';

type Runs = ReadonlySet<RunOutline>;
/** For each span, the runs that hold each version. */
type Rivalries = readonly (readonly (readonly RunOutline[])[])[];

/** Runs that have the same records from an offset on. */
interface Group {
  readonly offset: bigint;
  readonly runs: readonly RunOutline[];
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
  const first = others.map(({ firstOffset }) => firstOffset).reduce(smaller);
  const end = outline.runs.map(endOf).reduce(larger);
  // Sources that differ before the corruption have different histories, so compare those offsets too.
  const spans = yield* evidence.versions(
    starts.map((run) => run.firstOffset).reduce(smaller, first),
    end,
    [],
  );
  const rivalries = spans.map(runsByVersion);
  const groups = spans.flatMap(({ first: offset }, at) =>
    itemAt(rivalries, at).map((runs) => ({ offset, runs })),
  );
  const proven = withSharingRuns(starts, groups, 'first record');
  const related = withSharingRuns(starts, groups, 'any record');
  const { embedded, misplaced } = evidence.disprovenRuns?.(related) ?? {
    embedded: [],
    misplaced: [],
  };
  const disproven = new Set([
    ...misplaced,
    ...[proven, related].flatMap((witnesses) =>
      contradictedRuns(outline, rivalries, witnesses, request),
    ),
  ]);
  const isUnacknowledged = unacknowledged(outline, request);
  const { seal } = request;
  const isDisproven = (run: RunOutline): boolean =>
    disproven.has(run) ||
    (seal !== null && (run.firstOffset >= seal.endOffset || endOf(run) <= seal.startOffset)) ||
    isUnacknowledged(run);
  // A run that shares a later record has genuine records. Reject it only if none would be lost.
  const covered = mergeRanges([...proven].map(rangeOfRun));
  const isDispensable = (run: RunOutline): boolean =>
    !related.has(run) || subtractRanges([rangeOfRun(run)], covered).length === 0;
  const inValues = new Set(embedded);
  const certain = undisputedRuns(starts, groups, rivalries, proven);
  const doubtful = others.filter((run) => !certain.has(run) && !inValues.has(run));
  const rejected = new Set(
    doubtful.filter(
      (run) =>
        request.unproven === 'discard' ||
        (!proven.has(run) && isDisproven(run) && isDispensable(run)),
    ),
  );
  const unproven = new Set(doubtful.filter((run) => !rejected.has(run)));
  return evidence.withRuns({ embedded: inValues, rejected, unproven });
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
  const disputed = new Set(
    rivalries.flatMap((versions) => {
      const sides = versions.filter((runs) => runs.some((run) => proven.has(run)));
      return sides.length > 1 ? sides.flat() : [];
    }),
  );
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
  const divergent = new Set<string>();
  for (const versions of disputes) {
    const sides = versions.map((runs) => [...sourcesOf(runs.filter((run) => proven.has(run)))]);
    for (const side of sides)
      for (const rival of sides.filter((other) => other !== side).flat())
        for (const source of side) divergent.add(`${source} ${rival}`);
  }
  const disproves = (witness: RunOutline, run: RunOutline): boolean => {
    const [own, other] = [sourceOf(outline, run), sourceOf(outline, witness)];
    if (!proven.has(witness) || own === other) return proven.has(witness);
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
  const ends = outline.sources.flatMap(({ role }, source) => {
    const last = outline.runs.findLast((run) => sourceOf(outline, run) === source);
    const file = filesOf(outline.files, source).at(-1);
    if (role !== 'replica' || !file || (!last && !isDamage(file.verdict))) return [];
    const end = file.baseOffset + BigInt(file.records);
    const isClean =
      !isDamage(file.verdict) && file.namedEnd === null && last && endOf(last) === end;
    return [isClean ? end : null];
  });
  return (run) =>
    isMajority(
      ends.filter((end) => end !== null && end <= run.firstOffset).length,
      ends.length + absent.length,
    ) &&
    ownerOf(outline, run).name !== prefer &&
    !isCommittedBeyond(request, run.firstOffset);
}
