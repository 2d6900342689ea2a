import { itemAt, sumOf } from '../../basics/lists.js';
import type {
  CopyToAssess,
  AssessmentRequest,
  SegmentTarget,
} from '../model/assessment-request.js';
import type { Span, VersionOutline } from '../model/choice.js';
import type { Evidence } from '../model/evidence.js';
import { endOf, filesOf, sourceOf, type FileOutline } from '../model/outline.js';
import { sourcesOf } from './histories.js';
import { isMajority } from '../../basics/majority.js';

/** Producers set timestamps, so only a large difference is worth a question. */
const MAX_AGE_AT_OPENING_MS = 24n * 60n * 60n * 1000n;

/** Whether a record is much older than the segment. `null` means unknown. */
export function predates(timestamp: bigint | null = null, openedAt: bigint | null = null): boolean {
  return timestamp !== null && openedAt !== null && openedAt - timestamp > MAX_AGE_AT_OPENING_MS;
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
 *
 * Sources whose first records have different timestamps share no history. A copy's `allies` are the
 * replicas with its history, and its `rivals` those with another one at the live segment's start.
 */
export function findLeftovers(
  evidence: Pick<Evidence<VersionOutline>, 'outline' | 'firstTimestamp'>,
  copies: readonly CopyToAssess[],
  { earlier, seal, activeFrom, primary, absent, openedAt = null }: SegmentTarget,
): Set<number> {
  const liveStart = seal?.startOffset ?? activeFrom;
  if (earlier?.length === 0 || liveStart === null) return new Set();
  const holders = evidence.outline.sources.flatMap(({ name, role }, source) => {
    const files = filesOf(evidence.outline.files, source);
    const [start, time] = [files[0]?.baseOffset, evidence.firstTimestamp(source)];
    if (start === undefined || time === null || files[0]?.records === 0) return [];
    const bytes = BigInt(sumOf(files, ({ validBytes }) => validBytes));
    return { source, name, role, start, time, bytes, isWhole: isWhole(files, seal) };
  });
  const replicas = holders.filter(({ role }) => role === 'replica');
  const areMost = (count: number): boolean => isMajority(count, copies.length + absent.length);
  const isLeftover = ({ source, name, role, start, time, bytes }: (typeof holders)[number]) => {
    const entries = (earlier ?? []).filter(({ startOffset }) => startOffset === start);
    const allies = replicas.filter((other) => other.start === start && other.time === time);
    const rivals = replicas.filter((other) => other.start === liveStart && !allies.includes(other));
    // Without a Raft log, only a copy that the nodes would ignore and delete is judged.
    if (!earlier) {
      // A copy that starts later may have lost its first file, and have what the replicas lack.
      const witnesses = rivals.filter((rival) => start <= liveStart || rival.isWhole);
      return role === 'stray' && allies.length === 0 && areMost(witnesses.length);
    }
    if (entries.length === 0 || areMost(allies.length + absent.length)) return false;
    // A restart serves the primary's records, and a roll seals at their end.
    if (allies.some((ally) => ally.name === primary) && (seal?.byteSize ?? bytes) === bytes)
      return false;
    if (start < liveStart) return true;
    // Neither its size nor its age ties this copy to the deleted entry, so it may be a second history.
    // A producer's fast clock can only cause a needless question here, and discards nothing.
    const isRecent = openedAt !== null && time >= openedAt;
    if (isRecent && entries.every(({ byteSize }) => byteSize !== bytes)) return false;
    if (areMost(rivals.length)) return true;
    // Without a majority, the copy itself must show that it belongs to the deleted entry.
    const isFenced = copies.some((copy) => copy.source === source && copy.fenced);
    return (
      allies.every((ally) => ally.source === source) &&
      entries.some((entry) =>
        role === 'stray' && !seal
          ? entry.replicaSet.includes(name)
          : entry.byteSize === bytes && seal?.byteSize !== bytes && (isFenced || rivals.length > 0),
      )
    );
  };
  return new Set(holders.filter(isLeftover).map(({ source }) => source));
}

/** Whether each file reaches the next one, and the last one reaches the seal or is not corrupt. */
function isWhole(files: readonly FileOutline[], seal: SegmentTarget['seal']): boolean {
  return files.every(({ baseOffset, records, verdict }, at) => {
    const end = files[at + 1]?.baseOffset ?? seal?.endOffset;
    if (end === undefined) return verdict !== 'rot';
    return baseOffset !== null && baseOffset + BigInt(records) >= end;
  });
}

/**
 * Finds copies that may belong to an earlier segment of the same name. Such a copy shares no record
 * with a trusted source, and either its records predate the segment, or it is a fenced follower of
 * an active segment that no other replica has written to.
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
  const isOld = (source: number): boolean => predates(evidence.firstTimestamp(source), openedAt);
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
  const suspects = holders
    .filter(mayBeEarlier)
    .filter(
      (source) =>
        filesOf(outline.files, source).length > 0 && (isOld(source) || isLoneFence(source)),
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
