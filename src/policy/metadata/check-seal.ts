import { larger, smaller } from '../../basics/bigints.js';
import {
  endOffset,
  type SealedSegment,
  type ListedSegment,
} from '../../control-plane/listed-segment.js';
import type { SealContext } from '../../documents/overrun-plan-document.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { successorOf } from '../../format/layout/names.js';
import type { OffsetRange } from '../../basics/offset-ranges.js';
import {
  firstRecordOffset,
  isSealedAroundRot,
  overrunOffset,
  sealOf,
  spanEnd,
  type Seal,
} from '../../control-plane/seal.js';
import { hasSealedSize, recordSizesOf, type CopyProbe } from './cluster-files.js';
import { ownEntryOf, type OwnState } from './contradictions.js';
import type { Doubt } from './staleness.js';
import { isMajority } from '../../basics/majority.js';
import { earliestFailoverEnd } from '../common/failover.js';

export const CLOCK_SKEW_MS = 60_000n;

/** Gathers what the metadata and the other copies say about a seal. A saved batch carries this to each host. */
export function sealContextOf(
  entry: SealedSegment,
  snapshot: Snapshot,
  copiesOf: CopiesOf,
): SealContext {
  const { byName, isCurrent, changedAt } = snapshot;
  const { name, isTimeUnreadable, legalHold, replicaSet } = entry;
  const sealedAt = latestSealTime(entry);
  return {
    segment: name,
    sealedAt: isCurrent ? null : sealedAt,
    ...(isTimeUnreadable && { isTimeUnreadable }),
    ...(legalHold && { legalHold }),
    gapFollows: unownedAfter(name, snapshot, () => recordSizesOf(copiesOf(name))) !== null,
    successorFollows: byName.get(successorOf(name))?.startOffset === endOffset(entry),
    // Complete Raft state can still be a backup that is older than the files.
    currentAt: isCurrent && sealedAt !== null ? larger(sealedAt, changedAt ?? sealedAt) : null,
    replicaSet,
  };
}

/**
 * Combines what a saved batch and the supplied metadata know about one seal. The earlier time wins, as in a merge of
 * snapshots, so metadata without a time does not erase that of the batch. Complete Raft state decides alone.
 */
export function mergeSealContexts(saved: SealContext | null, listed: SealContext): SealContext {
  const merged = { ...saved, ...listed };
  if (!saved || listed.currentAt !== null) return merged;

  const times = [saved.sealedAt ?? [], listed.sealedAt ?? []].flat();
  const sealedAt = times.length > 0 ? times.reduce(smaller) : null;
  return { ...merged, sealedAt, currentAt: saved.currentAt };
}

/** For a seal that the files have confirmed: keeps a host that sees only its own copy from doubting it again. */
export function withConfirmation(context: SealContext, copiesOf: CopiesOf): SealContext {
  const times = newerCopies(context, copiesOf).map(({ writtenAt }) => writtenAt);
  return times.length > 0 ? { ...context, confirmedUntil: times.reduce(larger) } : context;
}

/**
 * Like `withConfirmation`, for an excerpt of the metadata: drops the time of a seal that a newer copy has confirmed.
 * Example: a producer's clock is five minutes fast, n1 has exactly the sealed size, and n3 is short. The host
 * of n3 cannot see n1, so it would take its copy for a later segment of the same name, and refuse the repair.
 */
export function withoutMisleadingTime(
  entry: ListedSegment,
  copies: readonly CopyProbe[],
): ListedSegment {
  if (entry.state !== 'sealed') return entry;
  const newer = entry.isTimeUnreadable
    ? copies
    : writtenAfter(latestSealTime(entry), copies).map(({ copy }) => copy);
  if (!confirmsSeal(newer, sealOf(entry), [])) return entry;
  const undated = { ...entry, sealedAt: null };
  delete undated.sealedBefore;
  delete undated.isTimeUnreadable;
  return undated;
}

function latestSealTime({ sealedAt, sealedBefore }: SealedSegment): bigint | null {
  return sealedAt ?? sealedBefore ?? null;
}

/**
 * The offsets between a seal and the next listed segment, unless a segment that has expired had them.
 *
 * @param sizes of the segment's copies.
 */
export function unownedAfter(
  segment: string,
  { unowned, byName, deleted, isExcerpt }: Snapshot,
  sizes: () => readonly (bigint | null)[],
): OffsetRange | null {
  const [gap, entry] = [unowned?.get(segment), byName.get(segment)];
  if (!gap || entry?.state !== 'sealed') return null;
  const successor = successorOf(segment);
  if (byName.has(successor)) return gap;
  if (isExcerpt) return null;

  // A TTL can have deleted the successor. Neither a snapshot nor the Raft state of a moved topic records that.
  const deletion = deleted?.get(successor)?.at(-1);
  const isExplained = deletion
    ? deletion.startOffset === gap.first
    : !isSizeContradicted(entry.byteSize, entry.replicaSet.length, sizes());
  return isExplained ? null : gap;
}

/** Whether enough of the given copies differ from the sealed size for a later write to have been acknowledged. */
function isSizeContradicted(
  byteSize: bigint,
  replicas: number,
  sizes: readonly (bigint | null)[],
): boolean {
  return isMajority(sizes.filter((size) => size !== byteSize).length, replicas);
}

/** Like the opposite of `isSizeContradicted`, but a replica that was not given may differ too. */
function isSizeConfirmed(
  byteSize: bigint,
  replicas: number,
  sizes: readonly (bigint | null)[],
): boolean {
  const matching = sizes.filter((size) => size === byteSize).length;
  const differing = Math.max(replicas, sizes.length) - matching;
  return !isMajority(differing, replicas);
}

/** Whether any two consecutive segments leave a gap. A gap across unlisted segments is the result of a TTL. */
export function hasUnexplainedGap({ unowned, byName }: Snapshot): boolean {
  return unowned?.keys().some((segment) => byName.has(successorOf(segment))) === true;
}

export interface SealFacts {
  readonly segment: string;
  /** Who claims the seal, for messages. */
  readonly source: string;
  readonly own: OwnState;
  /** The size of the replica set; `null` if unknown. */
  readonly replicas: number | null;
  /** For messages: the time of the seal is an upper bound. */
  readonly isTimeInexact?: boolean;
  readonly isLeftover: (segment: string) => boolean;
  /** `null` if the copies were not read. */
  readonly endOfCopies: bigint | null;
  readonly agreeingSizes: readonly number[];
}

type CopiesOf = (segment: string) => readonly CopyProbe[];

/** Checks whether the files contradict a seal to which the copies of a segment would be truncated or rewritten. */
export function checkSeal(
  seal: Seal,
  context: SealContext | null,
  facts: SealFacts,
  copiesOf: CopiesOf,
): Doubt | null {
  const { segment, endOfCopies, agreeingSizes } = facts;
  const gap = gapAfter(seal, context, facts, copiesOf);
  const isLarger = (copy: CopyProbe): boolean =>
    !isSealedAroundRot(seal) && exceeds(copy.logicalBytes(), seal.byteSize);
  const isOverrun = (): boolean =>
    exceeds(endOfCopies, overrunOffset(seal)) ||
    copiesOf(segment).some((copy) => isLarger(copy) || mayExceed(copy, overrunOffset(seal)));
  if (gap !== null && isOverrun()) return { reason: 'unowned', detail: gap };
  if (isExceededEverywhere(seal, facts, copiesOf))
    return {
      reason: 'exceeded',
      detail: `${facts.source} seals it at offset ${seal.endOffset}, where no segment starts`,
    };
  if (!context || agreeingSizes.includes(Number(seal.byteSize))) return null;
  return laterSegment(seal, context, facts, copiesOf) ?? newerHistory(seal, facts, copiesOf);
}

/**
 * A seal takes its length from a replica, so a copy ends there or the next segment starts there. If
 * neither holds, the seal is wrong. Example: the seal ends at offset 0, n2 has 20 records and n3 has 17.
 * Both replicas stored offsets 0 to 16, so settling would remove 17 acknowledged records.
 */
function isExceededEverywhere(
  seal: Seal,
  { segment, own }: SealFacts,
  copiesOf: CopiesOf,
): boolean {
  const { replicaSet = [] } = ownEntryOf(segment, own) ?? {};
  const copies = copiesOf(segment).filter(({ node }) => replicaSet.includes(node));
  return (
    replicaSet.length > 1 &&
    copies.length === replicaSet.length &&
    // Sizes are cheap, but preallocation makes them too large.
    copies
      .map((copy) => copy.logicalBytes())
      .every((size) => size !== null && size !== seal.byteSize) &&
    copiesOf(successorOf(segment)).every((copy) => copy.baseOffset() !== spanEnd(seal)) &&
    copies.every((copy) => mayExceed(copy, overrunOffset(seal))) &&
    copies.some((copy) => exceeds(copy.endOffset(), overrunOffset(seal)))
  );
}

/**
 * Whether the copy has a record at or after the offset `end`, intact or not. Otherwise one flipped bit on n3 would
 * make its copy appear to end at the seal, and permit truncating the only intact copy on n2.
 */
export function mayExceed(copy: CopyProbe, end: bigint): boolean {
  return exceeds(copy.endOffset(), end) || copy.corruptTailOffset() === end;
}

/**
 * Describes why the offsets after the seal would belong to no segment; `null` if they would belong to one.
 * Example: a mistyped snapshot seals s0 at offset 25, n1 has it up to 30, and s1 starts at 30. An overrun
 * repeats offsets of the next segment, but offsets 25 to 29 exist nowhere else, so settling would lose them.
 */
function gapAfter(
  seal: Seal,
  context: SealContext | null,
  { segment, source, own, isLeftover }: SealFacts,
  copiesOf: CopiesOf,
): string | null {
  const end = spanEnd(seal);
  const claim = `${source} seals it at offset ${end}`;
  const successor = successorOf(segment);
  const isFollowed = context?.successorFollows || ownEntryOf(successor, own)?.startOffset === end;
  if (isFollowed && !context?.gapFollows) return null;
  // A copy that has lost its first file starts later, so the earliest start counts.
  const starts = copiesOf(successor).flatMap((copy) => copy.baseOffset() ?? []);
  const start = starts.length > 0 ? starts.reduce(smaller) : null;
  if (exceeds(start, end) && !isLeftover(successor))
    return `${claim}, but ${successor} starts at ${start} on disk`;
  return context?.gapFollows ? `${claim}, but starts the next segment later` : null;
}

/**
 * Detects a seal that describes an earlier segment of the same name. A range that has expired
 * completely restarts at segment 0, so an old snapshot can give a new segment an old length.
 *
 * Example: a snapshot from March seals s0 at offset 10. The range expired in April, and the new s0 has
 * offsets 0 to 59 on n1, n2 and n3. Settling would remove 50 acknowledged records from every replica.
 * The first record is from May, which raises the doubt. A producer's fast clock would raise it too, so
 * the doubt is dropped if copies have exactly the sealed size, or the next segment starts at the seal.
 */
function laterSegment(
  seal: Seal,
  context: SealContext,
  { segment, source, replicas, isTimeInexact }: SealFacts,
  copiesOf: CopiesOf,
): Doubt | null {
  const newer = newerCopies(context, copiesOf);
  const [first] = newer;
  if (!first) return null;
  const sizes = recordSizesOf(copiesOf(segment));
  if (replicas !== null && isSizeConfirmed(seal.byteSize, replicas, sizes)) return null;
  const isConfirmed = confirmsSeal(
    newer.map(({ copy }) => copy),
    seal,
    copiesOf(successorOf(segment)),
  );
  if (isConfirmed) return null;
  const { sealedAt, currentAt, isTimeUnreadable } = context;
  if (isTimeUnreadable)
    return {
      reason: 'reused',
      detail: `sealed_at in ${source} is unreadable, and no copy that was read confirms the seal`,
      restsOnSealedAt: true,
    };
  const conflict = `but its first record on ${first.copy.node} is from ${timeText(first.writtenAt)}`;
  if (sealedAt === null)
    return {
      reason: 'reused',
      detail: `${source} describes it as of ${timeText(currentAt)}, ${conflict}`,
      restsOnTimestamps: true,
    };
  return {
    reason: 'reused',
    detail: `sealed_at in ${source} is ${timeText(sealedAt)}${isTimeInexact ? ' at the latest' : ''}, ${conflict}`,
    restsOnSealedAt: true,
    restsOnTimestamps: true,
  };
}

/**
 * Detects a reused name by its two histories, even if a producer backdates its records. Example: an old snapshot
 * seals s0 at offset 4. n2 was down and still has that s0, so its size seems to confirm the seal. n1 and n3 start
 * with a newer record and have 5 records. They are a write quorum, so offset 4 was acknowledged.
 */
function newerHistory(
  seal: Seal,
  { segment, replicas, own }: SealFacts,
  copiesOf: CopiesOf,
): Doubt | null {
  if (replicas === null) return null;
  const newest = newestOfHistories(copiesOf(segment), seal);
  if (!newest) return null;
  // A Raft majority that has this seal, and has changed since those records, decides.
  const knownUntil = own.kind === 'majority' && ownEntryOf(segment, own) && own.snapshot.changedAt;
  if (knownUntil && newest.startedAt <= knownUntil) return null;
  const longer = newest.copies.filter((copy) => mayExceed(copy, overrunOffset(seal)));
  if (!isMajority(longer.length, replicas)) return null;
  // A next segment that is older than this history is a leftover too, and confirms nothing.
  const successors = copiesOf(successorOf(segment)).filter(
    (copy) => (copy.firstIntactTimestamp() ?? newest.startedAt) + CLOCK_SKEW_MS >= newest.startedAt,
  );
  if (confirmsSeal(newest.copies, seal, successors)) return null;
  return {
    reason: 'reused',
    detail: `its copies have different first records, and the newer copies are a write quorum with records beyond offset ${seal.endOffset}`,
  };
}

/**
 * Returns `null` unless the copies have several histories. A copy whose first record is corrupt, or whose first
 * file is lost, starts no history of its own: its first intact record assigns it to one.
 */
function newestOfHistories(copies: readonly CopyProbe[], seal: Seal) {
  const dated = datedCopies(copies);
  if (new Set(dated.map(({ writtenAt }) => writtenAt)).size < 2) return null;
  const startOf = (copy: CopyProbe) =>
    copy.baseOffset() === firstRecordOffset(seal) ? copy.firstTimestamp() : null;
  const starts = copies.flatMap((copy) => startOf(copy) ?? []);
  if (starts.length === 0) return null;
  const startedAt = starts.reduce(larger);
  // Within one history, a later record can be slightly older than the first, because producers' clocks differ.
  const skewOf = (copy: CopyProbe): bigint => (startOf(copy) === null ? CLOCK_SKEW_MS : 0n);
  const newest = dated
    .filter(({ copy, writtenAt }) => writtenAt + skewOf(copy) >= startedAt)
    .map(({ copy }) => copy);
  return newest.length < dated.length ? { startedAt, copies: newest } : null;
}

/** Whether one of these copies has exactly the sealed size, or its node starts the next segment at the seal. */
function confirmsSeal(
  copies: readonly CopyProbe[],
  seal: Seal,
  successors: readonly CopyProbe[],
): boolean {
  const following = successors.filter((copy) => copy.baseOffset() === spanEnd(seal));
  return copies.some(
    (copy) => following.some(({ node }) => node === copy.node) || hasSealedSize(copy, seal),
  );
}

/** The copies whose first record is newer than anything that is known about the seal, or may be. */
function newerCopies(context: SealContext, copiesOf: CopiesOf) {
  const { segment, confirmedUntil, isTimeUnreadable } = context;
  if (isTimeUnreadable && confirmedUntil === undefined) return datedCopies(copiesOf(segment));

  const knownUntil = confirmedUntil ?? context.sealedAt ?? context.currentAt;
  return knownUntil === null ? [] : writtenAfter(knownUntil, copiesOf(segment));
}

function writtenAfter(time: bigint | null, copies: readonly CopyProbe[]) {
  if (time === null) return [];
  return datedCopies(copies).filter(({ writtenAt }) => writtenAt > time + CLOCK_SKEW_MS);
}

function datedCopies(copies: readonly CopyProbe[]) {
  return copies.flatMap((copy) => {
    const writtenAt = copy.firstIntactTimestamp();
    return writtenAt === null ? [] : { copy, writtenAt };
  });
}

/**
 * Detects a failover that the metadata lacks. Example: a snapshot lists the segment as active, n2 and n3
 * are fenced at offsets 15 and 14, and n1 ends at 17. If the seal was committed since, offsets 15 and 16
 * are an overrun, and a resync would spread it.
 */
export function checkFences(
  { name, primary, replicaSet, startOffset }: ListedSegment,
  copiesOf: CopiesOf,
): Doubt | null {
  const replicas = copiesOf(name).filter(({ node }) => replicaSet.includes(node));
  const fences = replicas
    .filter((copy) => copy.fencedBytes() !== null)
    // A replica that was fenced before its first record has no log file. A corrupt tail only makes the end earlier.
    .map((copy) => ({ end: copy.endOffset() ?? startOffset, isPrimary: copy.node === primary }));
  const end = earliestFailoverEnd(fences, replicaSet.length);
  if (end === null) return null;
  const longer = replicas.find((copy) => exceeds(copy.endOffset(), end));
  return longer
    ? { reason: 'fenced', detail: `${longer.node} has records from offset ${end} onward` }
    : null;
}

/** A producer can set a time that is no date. */
function timeText(epochMs: bigint | null): string {
  return new Date(Number(epochMs)).toJSON() ?? `${epochMs} ms`;
}

function exceeds(value: bigint | null, limit: bigint): boolean {
  return value !== null && value > limit;
}
