/*
 * Compares the salvaged metadata with the volumes and the surviving commands, whichever way it was inferred.
 * A violation is corrected if that is safe, named in the review if nothing can be done, and otherwise fails its range.
 */
import type { RangeState } from '../../../control-plane/raft/machine-state.js';
import {
  FEATURE_VERSIONS,
  newCommand,
  type RangeStart,
} from '../../../control-plane/raft/command-shapes.js';
import { parseSegmentName } from '../../../format/layout/names.js';
import { keyOf } from '../../../format/raft/term-access.js';
import type { Term } from '../../../format/raft/term.js';
import type { SalvageFinding } from '../../advice/plan/plan.js';
import type { Copies } from './copies.js';
import type { DraftLog } from './draft.js';
import { refuseSegment } from './refusal.js';
import { recordsEndOf } from './seals.js';
import { FIRST_OFFSET, type Losses } from './segments.js';
import { seqOf, type RaftCommand, type Consumer, type ConsumerProgress } from './survivors.js';
import {
  deletionsOf,
  hasGapBetween,
  hasSealBefore,
  rangeTraceOf,
  segmentTraceOf,
  mayBeReused,
  NEVER,
  type RangeTrace,
  type SegmentTrace,
} from './segment-trace.js';
import type { Traces } from './traces.js';
import { isMajority } from '../../../basics/majority.js';

export interface SalvageResult extends Pick<Losses, 'gaps'> {
  readonly draft: DraftLog;
  readonly traces: Traces;
  readonly copies: Copies;
  readonly commands: readonly RaftCommand[];
  readonly consumers: readonly Consumer[];
  /** Commands up to this index have the same effect as in the old log. */
  readonly lastCertain: number;
  /** The segments that a command of the new log deletes. */
  readonly deleted: ReadonlySet<SegmentTrace>;
  /** Whether the commits with this position were omitted. */
  readonly isAmbiguous: (range: RangeTrace, source: number) => boolean;
}

/**
 * Appends the corrections to the draft.
 *
 * @throws RefusedError `ERAFT`
 */
export function checkResult(result: SalvageResult): SalvageFinding[] {
  const { traces, consumers, commands } = result;
  const findings = [...traces.stored.values()].flatMap((segment) =>
    checkDirectory(result, segment),
  );
  findings.push(...checkDeletedTopics(result));
  for (const { segment } of traces.unusedDonations)
    findings.push({
      kind: 'donor',
      topic: String(parseSegmentName(segment)?.topic),
      subject: segment,
    });
  for (const consumer of consumers) findings.push(...rewind(result, consumer));
  reopenGroups(result);
  findings.push(...commands.flatMap((command) => shortenPurge(result, command)));
  return [...findings, ...commands.flatMap((command) => checkSetting(result, command))];
}

/** The sweep removes the directories of a topic whose deletion survives. The plan saves the records of any other. */
function checkDeletedTopics({ draft, traces, commands }: SalvageResult): SalvageFinding[] {
  const logged = new Set(
    commands.flatMap(({ kind, index }) => (kind === 'retire_topic' ? index : [])),
  );
  const retired = new Set(
    draft.state.deleted.flatMap(({ name, isRetired }) => (isRetired ? name : [])),
  );
  return [...traces.ofDeletedTopics]
    .filter(([name, { lifetime }]) => !logged.has(lifetime.deletedAt) || !retired.has(name))
    .map(([name, topic]) => ({ kind: 'deleted_topic', topic: topic.name, subject: name }));
}

/** A listed directory has the start and the size of its entry, and its records are on its replicas. */
function checkDirectory(result: SalvageResult, segment: SegmentTrace): SalvageFinding[] {
  const { draft, copies, lastCertain } = result;
  const { name, range, id, diskStart } = segment;
  const listed = draft.listed(segment);
  if (!listed) return checkUnlisted(result, segment);
  const { startOffset, seal, replicas } = listed;
  if (diskStart !== null && diskStart !== startOffset)
    throw refuseSegment(name, 'does not start at the offset that the log registers');
  const end = seal ? startOffset + seal.length : (copies.longestEnd(segment) ?? startOffset);
  const lost = seal?.lost;
  const recordsEnd = recordsEndOf({ end, lost });
  // Copies that all end before the seal are an ordinary loss, unless they may be those of a later segment.
  const isShorterSegment = mayBeReused(segment) && (copies.longestEnd(segment) ?? end) < recordsEnd;
  if (seal && (isShorterSegment || !copies.sizeFits(segment, { end, bytes: seal.byteSize, lost })))
    throw refuseSegment(name, 'has another size than its seal');
  const isExceeded = copies.mostlyExceed(segment, end);
  if (isExceeded && !isOverrun(result, segment, end))
    throw refuseSegment(name, 'has records beyond its seal');
  const better =
    isExceeded && needsConfirmation(result, segment, replicas, end)
      ? copies.holdingReplicas(segment, replicas)
      : copies.betterReplicas(segment, replicas, recordsEnd);
  if (better) draft.insert(range.topic.name, name, newCommand.setReplicas(id, better));
  // After a gap, nothing shows whether the server accepted a purge.
  const isHidden =
    end > startOffset &&
    listed.range.purges.some(({ index, offset }) => index > lastCertain && offset > startOffset);
  return isHidden ? [{ kind: 'early_purge', topic: range.topic.name, subject: name }] : [];
}

/** The plan saves the records of every directory that this names. */
function checkUnlisted(result: SalvageResult, segment: SegmentTrace): SalvageFinding[] {
  const { copies, deleted, lastCertain } = result;
  const { name, range, holders, isStray } = segment;
  const isGone = copies.isMostlyGone(segment) || !copies.hasRecords(segment);
  if (!isStray && !(deleted.has(segment) && (isGone || wentOnWithout(result, segment))))
    throw refuseSegment(name, 'cannot be listed');
  // After a gap, the server may have refused the deletion under a hold whose entry is lost.
  const isConfirmed =
    copies.isMostlyGone(segment) &&
    deletionsOf(segment).some(
      ({ index }) =>
        (index <= lastCertain && hasSealBefore(segment, index)) || holders.length === 0,
    );
  return isConfirmed ? [] : [{ kind: 'unlisted', topic: range.topic.name, subject: name }];
}

/**
 * Whether the range has gone on without a deleted segment that most replicas still have. A later segment shows that only
 * if no entries are lost between the deletions and its registration. Example: an old log ends with the deletion of s0 to
 * s4. A restarted node then wrote a new s0, and a node that had kept its counter continued with s5.
 */
function wentOnWithout(result: SalvageResult, segment: SegmentTrace): boolean {
  const { copies, gaps } = result;
  // A write quorum would have left copies that agree.
  const isUnacknowledged =
    copies.lostVolumes === 0 && copies.mayDiverge(segment) && copies.sharedStart(segment) === null;
  const lastDeletion = segment.range.proven
    .flatMap(deletionsOf)
    .reduce((last, { index }) => Math.max(last, index), 0);
  return laterStored(result, segment).some(
    ({ holders, commands }) =>
      holders.length >= segment.holders.length &&
      (isUnacknowledged || commands.some(({ index }) => !hasGapBetween(gaps, lastDeletion, index))),
  );
}

/**
 * Whether the next stored segment starts at `end`, on as many nodes as have more records. Example: n1 and n2
 * have s0 up to offset 12. An s1 from offset 10 on both shows a seal at 10. On n3 alone it may be an orphan,
 * and offsets 10 and 11 may have been acknowledged.
 */
function isOverrun(result: SalvageResult, segment: SegmentTrace, end: bigint): boolean {
  const { copies } = result;
  const later = laterStored(result, segment);
  const [next] = later;
  if (next?.diskStart !== end) return false;
  if (segment.diskStart === end) {
    const evidence = emptySealEvidence(result, segment, later, end);
    if (evidence !== 'plausible') return evidence === 'confirmed';
  }
  const skipsNoName = next.seq - segment.seq === Number(next.rank) - Number(segment.rank);
  const longer = copies.countLonger(segment, end);
  // If every replica goes beyond all later directories, those may be orphans. Only a record of the seal then decides a tie.
  const rangeEnd = copies.longestEnd(later.at(-1) ?? next) ?? end;
  const mayBeOrphan =
    copies.lostVolumes === 0 &&
    copies.countLonger(segment, rangeEnd) === segment.holders.length &&
    !(hasSealBefore(segment, Infinity) || next.commands.length > 0 || next.saved);
  return skipsNoName && next.holders.length >= longer + (mayBeOrphan ? 1 : 0);
}

/**
 * Whether an overrun may be live, although too few replicas have it to be protected (`exceeded-seals.ts`). Example: n2 is
 * lost. Only n1 has s0, up to offset 15 and without a fence, and only n1 has s1, from offset 10. That s1 may be a leftover.
 *
 * Only the nodes with a copy are then listed as replicas. They are a majority beyond the seal, so neither this plan
 * nor a later command truncates the records until the operator confirms that seal.
 */
function needsConfirmation(
  result: SalvageResult,
  segment: SegmentTrace,
  replicas: readonly string[],
  end: bigint,
): boolean {
  const { copies } = result;
  const longer = copies.countLonger(segment, end);
  if (segment.isFenced || isMajority(longer, replicas.length)) return false;
  // The log names the replicas, and those without a copy have their volumes, so no majority had the records.
  if (hasSealBefore(segment, Infinity) && copies.haveVolumes(replicas)) return false;

  const [next] = laterStored(result, segment);
  return next !== undefined && next.holders.length <= longer;
}

/**
 * Whether a seal may remove every record of the remaining copies. They must be at most half the replica
 * set. Example: of two replicas, n1 has the record of a failed first write, and n2's fence is gone.
 *
 * The alternative is that the range has begun again: n1's record is live, and the later segments are orphans.
 * A deletion normally reaches most replicas, so a later segment on a majority is assumed to be live.
 *
 * Otherwise, if n2 still has its volume, a surviving seal shows that the write was never acknowledged. If the
 * volume is lost, the successor's equal start is the only evidence. At offset 0 that proves nothing,
 * because a range that begins again starts there too.
 */
function emptySealEvidence(
  { draft, copies }: SalvageResult,
  segment: SegmentTrace,
  later: readonly SegmentTrace[],
  start: bigint,
): 'confirmed' | 'plausible' | 'none' {
  const { replicas = [] } = draft.listed(segment) ?? {};
  if (isMajority(copies.countLonger(segment, start), replicas.length)) return 'none';
  if (later.some(({ holders }) => isMajority(holders.length, replicas.length))) return 'confirmed';
  const isPlausible = copies.haveVolumes(replicas)
    ? hasSealBefore(segment, Infinity)
    : start > FIRST_OFFSET;
  return isPlausible ? 'plausible' : 'none';
}

function laterStored(
  { draft, copies }: SalvageResult,
  { range, seq }: SegmentTrace,
): SegmentTrace[] {
  return range.proven.filter(
    (later) => later.seq > seq && copies.hasRecords(later) && draft.listed(later),
  );
}

/** No consumer may skip the records that its range receives next. A consumer that moves back reads records again. */
function rewind(
  { draft, traces, isAmbiguous }: SalvageResult,
  { topic, group, progress }: Consumer,
): SalvageFinding[] {
  const positions = [...progress].flatMap(([seq, bySource]): (readonly [Term, Term])[] => {
    if (seq < traces.topic(topic).lifetime.floor) return [];
    const range = rangeTraceOf(traces.topic(topic), seq);
    const state = draft.state.ranges.get(range.key);
    // A topic that is created again would inherit the position.
    const isInherited = [...bySource].some(
      ([source, { furthest }]) => furthest > 0 && !isAmbiguous(range, source),
    );
    if (!state && isInherited) return [[range.id, { tuple: [0n, 0n] }] as const];
    if (!state?.isActive) return [];
    const cursors = [...bySource].flatMap(([source, position]) => {
      const parent = state.parents[source];
      const offset =
        source === state.parents.length
          ? safeOffset(position, state, range)
          : parent === undefined
            ? null
            : parentOffset(position, bySource, draft.state.ranges.get(parent));
      return offset === null || isAmbiguous(range, source) ? [] : { source, offset };
    });
    const [first] = cursors.sort((a, b) => a.source - b.source);
    return first ? [[range.id, { tuple: [BigInt(first.source), first.offset] }] as const] : [];
  });
  if (positions.length === 0) return [];
  draft.insert(topic, group, newCommand.commitOffsets(topic, group, positions));
  return [{ kind: 'rewound', topic, subject: group }];
}

/**
 * Returns `null` if the position can stay. One beyond an active segment stays too: it proves a loss, which the
 * diagnosis reports until a donor or placeholders have closed the gap.
 */
function safeOffset(
  { furthest, last, index }: ConsumerProgress,
  state: RangeState,
  { restartedAt }: RangeTrace,
): bigint | null {
  if (index < restartedAt) return last > 0 ? FIRST_OFFSET : null;
  if (state.activeSegments > 0) return null;
  const resumesAt = state.sealedEnd ?? FIRST_OFFSET;
  return (restartedAt > 0 ? last : furthest) > resumesAt ? resumesAt : null;
}

/** A retired range cannot grow, so a consumer that is still reading it moves back to its end. */
function parentOffset(
  { last, index }: ConsumerProgress,
  bySource: ReadonlyMap<number, ConsumerProgress>,
  parent: RangeState | undefined,
): bigint | null {
  const end = parent?.sealedEnd ?? null;
  const isCurrent = [...bySource.values()].every((other) => other.index <= index);
  return isCurrent && end !== null && last > end ? end : null;
}

/**
 * A commit fences all lower generations, so a group whose openings are lost could never commit again. A group's epoch
 * starts at the floor that the deleted topics have left, so the state machine must count the openings.
 */
function reopenGroups({ draft, traces, consumers }: SalvageResult): void {
  if (draft.version < FEATURE_VERSIONS.consumerGroups) return;
  for (const { topic, group, epoch, progress } of consumers) {
    const { floor } = traces.topic(topic).lifetime;
    if (floor > 0 && progress.keys().every((range) => range < floor)) continue;
    while (draft.epochOf(topic, group) < epoch)
      draft.insert(topic, group, newCommand.openGroup(topic, group));
  }
}

/** A purge beyond the offset at which its range resumes would hide the next records. It is made to end there. */
function shortenPurge(result: SalvageResult, command: RaftCommand): SalvageFinding[] {
  const { kind, topic, index } = command;
  if (kind !== 'set_range_starts' || topic === null) return [];
  const findings: SalvageFinding[] = [];
  const starts = (command.starts ?? []).map((start): RangeStart => {
    const { rangeId, offset } = start;
    const state = result.draft.state.ranges.get(keyOf(rangeId));
    if (!state?.isActive || !state.purges.some((one) => one.index === index)) return start;
    const range = rangeTraceOf(result.traces.topic(topic), Number(seqOf(rangeId)));
    const end = nextOffset(state, range, result.copies);
    if ((offset ?? end) <= end) return start;
    findings.push({ kind: 'shortened_purge', topic, subject: `${topic}-r${range.seq}` });
    return { rangeId, offset: end };
  });
  if (findings.length > 0)
    result.draft.replace(command, topic, newCommand.setRangeStarts(topic, starts));
  return findings;
}

function nextOffset(state: RangeState, range: RangeTrace, copies: Copies): bigint {
  const active = [...state.segments].findLast(({ seal }) => !seal);
  if (!active) return state.sealedEnd ?? FIRST_OFFSET;
  return copies.longestEnd(segmentTraceOf(range, Number(active.seq))) ?? active.startOffset;
}

/** Every surviving hold, purge and policy binding is in effect, or named. */
function checkSetting(
  { draft, traces, lastCertain }: SalvageResult,
  command: RaftCommand,
): SalvageFinding[] {
  const { index, topic } = command;
  if (topic === null || !traces.isCurrent(command)) return [];
  // The fallback can shorten a range, so that a purge from before the first gap passes its end.
  const isRebuilt = ({ rangeId }: RangeStart): boolean =>
    traces.topics.get(topic)?.ranges.get(Number(seqOf(rangeId)))?.restartedAt === NEVER;
  const purged = command.kind === 'set_range_starts' ? (command.starts ?? []) : [];
  if (index <= lastCertain && !purged.some(isRebuilt)) return [];
  const finding = (kind: SalvageFinding['kind']) => [{ kind, topic, subject: topic }];
  // The salvage raises no machine version on the word of a command.
  const isInEffect = draft.state.topics.has(topic) && command.since <= draft.version;
  if (command.kind === 'set_topic_hold' && !isInEffect && command.request !== 'release')
    return finding('hold');
  if (command.kind === 'bind_topic_policy' && !isInEffect) return finding('binding');
  return draft.hasRefusedPurge(command) ? finding('purge') : [];
}
