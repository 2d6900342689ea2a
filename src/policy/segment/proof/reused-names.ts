import { larger } from '../../../basics/bigints.js';
import { itemAt, sumOf } from '../../../basics/lists.js';
import type {
  CopyToAssess,
  AssessmentRequest,
  SegmentTarget,
} from '../model/assessment-request.js';
import type { Span, VersionOutline } from '../model/choice.js';
import type { Evidence } from '../model/evidence.js';
import { endOf, filesOf, sourceOf, type Source, type NamedFile } from '../model/outline.js';
import { groupByHistory, type FirstRecord } from './first-records.js';
import { sourcesOf } from './histories.js';
import { isMajority } from '../../../basics/majority.js';
import { isDeletionCommitted, type DeletedSegment } from '../../../control-plane/listed-segment.js';
import { endOfRecords } from '../../common/file-offsets.js';
import { skipRanges } from '../../../basics/offset-ranges.js';
import { holesOf } from '../../../control-plane/seal.js';

/** Producers set timestamps, so only a large difference is worth a question. */
const MAX_AGE_AT_OPENING_MS = 24n * 60n * 60n * 1000n;

/** Whether a record is much older than the segment. `null` means unknown. */
export function predates(timestamp: bigint | null = null, openedAt: bigint | null = null): boolean {
  return timestamp !== null && openedAt !== null && openedAt - timestamp > MAX_AGE_AT_OPENING_MS;
}

/** Whether the Raft log deletes a segment with the active one's name and start, which was sealed after this first record. */
export function fitsDeletedSegment(
  timestamp: bigint | null,
  { earlier = [], activeFrom, openedAt = null }: SegmentTarget,
): boolean {
  return earlier.some(({ startOffset, sealedAt }) => {
    const end = sealedAt ?? openedAt;
    return startOffset === activeFrom && (timestamp === null || end === null || timestamp <= end);
  });
}

/**
 * Finds the sources that are left over from a deleted segment of the same name. A repair replaces such
 * a copy without asking, and takes no record from it.
 *
 * Example: s0 had offsets 0 to 99 when n3 went down. The range expired and began again, and the new s0
 * has offsets 0 to 9 on n1 and n2. If n3 counted as a replica, it would be the longest, and preferring it
 * would replace 10 live records with expired ones. But if n3 has 6 records that it wrote as the primary
 * of the new s0, calling them a leftover would drop them uncounted. A doubtful copy therefore stays a
 * conflict: the operator chooses, and the plan saves and counts what it discards.
 */
export function findLeftovers(
  evidence: FirstRecords,
  copies: readonly CopyToAssess[],
  { earlier, seal, activeFrom, primary, absent, openedAt = null }: SegmentTarget,
): Set<number> {
  const liveStart = seal?.startOffset ?? activeFrom;
  if (earlier?.length === 0 || liveStart === null) return new Set();
  const areMost = (count: number): boolean => isMajority(count, copies.length + absent.length);
  const isLeftover = ({ source, name, role, start, time, bytes, allies, rivals }: Holder) => {
    // The first write opens a segment, so a live copy can be older than `openedAt`.
    const isNewer = rivals.some((rival) => time > rival.time);
    // Without a Raft log, only a copy outside the replica set is judged.
    if (!earlier) {
      if (role !== 'stray' || allies.length > 0 || isNewer) return false;
      // A copy that starts later may have lost its first file, and have what the replicas lack.
      return areMost(rivals.filter((rival) => start <= liveStart || rival.isWhole).length);
    }
    const entries = earlier.filter(({ startOffset }) => startOffset === start);
    if (entries.length === 0 || areMost(allies.length + absent.length)) return false;
    // A restart serves the primary's records, and a roll seals at their end. But a failover makes the longest copy
    // the primary, even if that is the whole deleted segment.
    const isOfPrimary = allies.some((ally) => ally.name === primary);
    const isServed = isOfPrimary && (seal?.byteSize ?? bytes) === bytes;
    const wasPromoted =
      seal !== null &&
      areMost(rivals.length) &&
      entries.some((entry) => isWholeOf(entry, { time, bytes, rivals }));
    if (isServed && !wasPromoted) return false;
    // Corruption hides the size of such a primary, but not the live records that healing has appended to it.
    const sealed = entries.filter(({ sealedAt }) => sealedAt !== undefined);
    const hasNewerRecords = (): boolean =>
      sealed.length > 0 && !sealed.some((entry) => predatesSeal(evidence, source, entry));
    if (seal && isOfPrimary && areMost(rivals.length) && hasNewerRecords()) return false;
    if (start < liveStart) return true;
    // A producer's wrong clock can only cause a needless question here, and discards nothing.
    if (isNewer) return false;
    // Neither its size nor its age ties this copy to the deleted entry, so it may be a second history.
    const isRecent = openedAt !== null && time >= openedAt;
    if (isRecent && entries.every(({ byteSize }) => byteSize !== bytes)) return false;
    if (areMost(rivals.length)) return true;
    // Without a majority, the copy itself must show that it belongs to the deleted entry.
    if (allies.some((ally) => ally.source !== source)) return false;
    if (role === 'stray' && !seal) return entries.some((entry) => entry.replicaSet.includes(name));
    const hasDeletedSize =
      bytes !== seal?.byteSize && entries.some(({ byteSize }) => byteSize === bytes);
    const isFenced = copies.some((copy) => copy.source === source && copy.fenced);
    return hasDeletedSize && (isFenced || rivals.length > 0);
  };
  const leftovers = holdersOf(evidence, liveStart, seal).filter(isLeftover);
  return new Set(leftovers.map(({ source }) => source));
}

/** Whether a copy has the size of a segment whose deletion is committed, and began before that segment was sealed, unlike its rivals. */
function isWholeOf(
  entry: DeletedSegment,
  { time, bytes, rivals }: Pick<Holder, 'time' | 'bytes' | 'rivals'>,
): boolean {
  const { byteSize, sealedAt } = entry;
  if (!isDeletionCommitted(entry) || byteSize !== bytes || sealedAt === undefined) return false;
  return time <= sealedAt && rivals.every((rival) => rival.time > sealedAt);
}

/**
 * Whether no record of a source is newer than the seal of a deleted segment. An inventory has only
 * the first timestamp, and passes. A repair has the files.
 *
 * Example: n3 returns with 6 of the 24 expired records, and healing appends the live records 6 to 23. With records of
 * one size, the copy then looks like the whole deleted segment, but it may have the only intact copy of a live record.
 */
export function predatesSeal(
  evidence: Pick<Evidence<VersionOutline>, 'lastNewerOffset'>,
  source: number,
  { sealedAt }: DeletedSegment,
): boolean {
  return sealedAt !== undefined && (evidence.lastNewerOffset?.(source, sealedAt) ?? null) === null;
}

/**
 * A copy outside the replica set whose history is not the segment's. Its node keeps it while the name is
 * listed. If healing adds that node to the replica set, the node serves this copy in place of the live records.
 *
 * - `expired`: the Raft log deletes the segment that the copy belongs to
 * - `outvoted`: no Raft log is available, but most replicas have another history that is no older
 * - `disputed`: no first record ties the copy to a replica or to a deleted segment, so its other records decide
 * - `unidentified`: its first record is corrupt, and the Raft log shows that the name was reused
 */
export interface ForeignCopy {
  readonly node: string;
  readonly kind: 'expired' | 'outvoted' | 'disputed' | 'unidentified';
}

/** @param leftovers the result of `findLeftovers`. */
export function findForeignCopies(
  evidence: FirstRecords,
  leftovers: ReadonlySet<number>,
  { earlier, seal, activeFrom }: SegmentTarget,
): ForeignCopy[] {
  const { sources, files } = evidence.outline;
  const liveStart = seal?.startOffset ?? activeFrom;
  if (liveStart === null || sources.every(({ role }) => role !== 'stray')) return [];
  const startsLiveFile = (offset: bigint): boolean =>
    files.some((file) => file.baseOffset === offset && sources[file.source]?.role === 'replica');
  const holders = holdersOf(evidence, liveStart, seal);
  const kindOf = (source: number): ForeignCopy['kind'] | null => {
    const [first] = filesOf(files, source);
    const start = first?.baseOffset ?? liveStart;
    if (leftovers.has(source)) {
      if (earlier?.every(isDeletionCommitted)) return 'expired';
      // A former replica may have lost only its first files.
      return start > liveStart && startsLiveFile(start) ? null : 'outvoted';
    }
    const holder = holders.find((known) => known.source === source);
    if (holder) return start === liveStart && holder.allies.length === 0 ? 'disputed' : null;
    const startsCorrupt = first?.records === 0 && first.verdict === 'rot';
    return startsCorrupt && earlier?.length ? 'unidentified' : 'disputed';
  };
  return sources.flatMap(({ name, role }, source) => {
    const kind = role === 'stray' ? kindOf(source) : null;
    return kind ? { node: name, kind } : [];
  });
}

/**
 * Whether a snapshot's primary has an older history than a write quorum of other nodes. Example: the snapshot lists
 * s0 as active on n3, which then went down. The range expired and began again on n1 and n2. A restart serves
 * their records, so the choice that keeps those of n3 must not come first.
 */
export function hasOutdatedPrimary(
  evidence: FirstRecords,
  { earlier, activeFrom, primary, replicas }: SegmentTarget,
): boolean {
  if (earlier || activeFrom === null || replicas === undefined) return false;
  const holders = holdersOf(evidence, activeFrom, null);
  const own = holders.find(({ name }) => name === primary);
  if (!own) return false;
  const newer = holders.filter(({ role, time }) => role !== 'donor' && time > own.time);
  return groupByHistory(newer).some(({ length }) => isMajority(length, replicas));
}

type FirstRecords = Pick<
  Evidence<VersionOutline>,
  'outline' | 'firstTimestamp' | 'lastNewerOffset' | 'hasPlaceholder'
>;

/** A source whose first record is intact. */
interface KnownSource extends Pick<Source, 'name' | 'role'> {
  readonly source: number;
  readonly start: bigint;
  readonly time: bigint;
  readonly first: FirstRecord;
  readonly bytes: bigint;
  readonly isWhole: boolean;
}

interface Holder extends KnownSource {
  /** The replicas with this history. */
  readonly allies: readonly KnownSource[];
  /** The replicas with another history, at the live segment's start. */
  readonly rivals: readonly KnownSource[];
}

function holdersOf(
  evidence: FirstRecords,
  liveStart: bigint,
  seal: SegmentTarget['seal'],
): Holder[] {
  const holes = seal ? holesOf(seal) : [];
  const known = evidence.outline.sources.flatMap(({ name, role }, source) => {
    const files = filesOf(evidence.outline.files, source);
    const [firstFile] = files;
    const time = evidence.firstTimestamp(source);
    if (!firstFile || time === null || firstFile.records === 0) return [];
    // If the first offset is lost, a healed copy starts later than the original file.
    const isAtStart = skipRanges(holes, firstFile.baseOffset) === skipRanges(holes, liveStart);
    const start = isAtStart ? liveStart : firstFile.baseOffset;
    // See `placeholder-histories.ts`.
    if (evidence.hasPlaceholder(source, start)) return [];
    const bytes = BigInt(sumOf(files, ({ validBytes }) => validBytes));
    const first = { offset: start, identity: time };
    return { source, name, role, start, time, first, bytes, isWhole: isWhole(files, seal) };
  });
  const replicas = known.filter(({ role }) => role === 'replica');
  return groupByHistory(known).flatMap((history) => {
    const allies = replicas.filter((one) => history.includes(one));
    const rivals = replicas.filter((one) => one.start === liveStart && !history.includes(one));
    return history.map((one) => ({ ...one, allies, rivals }));
  });
}

/** Whether each file reaches the next one, and the last one reaches the seal or is not corrupt. */
function isWhole(files: readonly NamedFile[], seal: SegmentTarget['seal']): boolean {
  const holes = seal ? holesOf(seal) : [];
  return files.every((file, at) => {
    const end = files[at + 1]?.baseOffset ?? seal?.endOffset;
    if (end === undefined) return file.verdict !== 'rot';
    return skipRanges(holes, endOfRecords(file)) >= end;
  });
}

/**
 * Finds copies that may belong to an earlier segment of the same name. Such a copy shares no record
 * with a trusted source, and either its records predate the segment, or it is a fenced follower of
 * an active segment that no other replica has written to, or `findDetached` returns it.
 * Example: a new s0 is still empty on n1 and n2, and n3 has a fenced s0 with offsets 0 to 99. Without this
 * question, a resync would copy 100 expired records into the live segment.
 */
export function findSuspects<V extends VersionOutline>(
  evidence: Evidence<V>,
  spans: readonly Span<V>[],
  copies: readonly CopyToAssess[],
  request: AssessmentRequest,
): Set<number> {
  const { seal, activeFrom, prefer, without, earlier, openedAt = null, primary = null } = request;
  const { outline } = evidence;
  const groups = spans.flatMap(({ versions }) => versions.map((one) => sourcesOf(outline, one)));
  const holders = [...new Set(groups.flat())];
  // No node deletes a backup, so it outlives its segment. If a replica has records, those decide instead.
  const expired = earlier?.filter(({ sealedAt }) => sealedAt !== undefined);
  const isExpiredDonor = (source: number): boolean =>
    holders.every((one) => itemAt(outline.sources, one).role === 'donor') &&
    fitsDeletedSegment(evidence.firstTimestamp(source), { ...request, earlier: expired });
  const isOld = (source: number): boolean =>
    predates(evidence.firstTimestamp(source), openedAt) || isExpiredDonor(source);
  const matchesSeal = (source: number): boolean => {
    const lastRun = outline.runs.findLast((run) => sourceOf(outline, run) === source);
    if (!seal || !lastRun || endOf(lastRun) !== seal.endOffset) return false;
    const ownSpans = spans.flatMap(({ first, end, versions }) => {
      const version = versions.find((one) => sourcesOf(outline, one).includes(source));
      return version ? ({ kind: 'known', first, end, version } as const) : [];
    });
    const { least, most } = evidence.sizeOf(ownSpans);
    return least <= seal.byteSize && (seal.byteSize <= most || ownSpans.length < spans.length);
  };
  const nameOf = (source: number): string => itemAt(outline.sources, source).name;
  const isLoneFence = (source: number): boolean =>
    activeFrom !== null &&
    primary !== null &&
    nameOf(source) !== primary &&
    holders.length === 1 &&
    copies.some((copy) => copy.source === source) &&
    copies.every((copy) => copy.fenced === (copy.source === source));
  // If the Raft log shows that the name is new, only a donor can come from another segment.
  const mayBeEarlier = (source: number): boolean =>
    earlier?.length !== 0 || itemAt(outline.sources, source).role === 'donor';
  // An exported range is passed on purpose, and is too short to share records with anything.
  const detached = findDetached(evidence, copies, request);
  const suspects = holders.filter(
    (source) =>
      detached.includes(source) ||
      (mayBeEarlier(source) &&
        filesOf(outline.files, source).length > 0 &&
        (isOld(source) || isLoneFence(source))),
  );
  const isSuspect = (source: number | null): boolean => suspects.some((one) => one === source);
  const isConfirmed =
    groups.some((group) => group.some(isSuspect) && !group.every(isSuspect)) ||
    (suspects.length > 1 && suspects.some((source) => nameOf(source) === primary)) ||
    suspects.some(matchesSeal);
  // A replica that has no copy can be preferred from another host, where it is not given.
  const hasAlternative =
    copies.some(({ source }) => !isSuspect(source)) ||
    (prefer !== null && without.includes(prefer));
  return new Set(isConfirmed || !hasAlternative ? [] : suspects);
}

/**
 * Finds the replicas of an active segment that start beyond the end of the history that a majority has intact.
 * Example: n1 and n2 have s1 with offsets 3 and 4, and n3 has an expired s1 from offset 6. That copy
 * does not prove that offset 5 existed. If n2's volume is lost, n1 alone raises the same question, provided that
 * its records are newer than those with the higher offsets.
 */
function findDetached(
  evidence: FirstRecords,
  copies: readonly CopyToAssess[],
  { activeFrom, absent }: SegmentTarget,
): number[] {
  const { outline } = evidence;
  if (activeFrom === null) return [];
  const startOf = (source: number | null) =>
    filesOf(outline.files, source)[0]?.baseOffset ?? activeFrom;
  const later = copies.flatMap(({ source }) =>
    source !== null && startOf(source) > activeFrom ? source : [],
  );
  if (later.length === 0) return [];
  const holders = holdersOf(evidence, activeFrom, null);
  const isShared = holders.some(
    ({ start, allies }) =>
      start === activeFrom &&
      isMajority(allies.filter((ally) => ally.isWhole).length, copies.length + absent.length),
  );
  const isOutOfOrder = (source: number): boolean => {
    const copy = holders.find((holder) => holder.source === source);
    return copy?.rivals.some((rival) => rival.isWhole && rival.time > copy.time) === true;
  };
  const end = outline.runs
    .filter((run) => !later.includes(sourceOf(outline, run)))
    .map(endOf)
    .reduce(larger, activeFrom);
  return later.filter((source) => startOf(source) > end && (isShared || isOutOfOrder(source)));
}
