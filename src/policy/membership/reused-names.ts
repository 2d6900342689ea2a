import { itemAt } from '../../basics/lists.js';
import type { Span, VersionOutline } from '../model/choice.js';
import type { Evidence } from '../model/evidence.js';
import { endOf, filesOf, sourceOf } from '../model/outline.js';
import type { CopyToAssess, AssessmentRequest } from '../model/assessment-request.js';
import { sourcesOf } from './histories.js';

/** Producers set timestamps, so only a large difference is worth a question. */
const MAX_AGE_AT_OPENING_MS = 24n * 60n * 60n * 1000n;

/** Whether a record is much older than the segment. `null` means unknown. */
export function predates(timestamp: bigint | null = null, openedAt: bigint | null = null): boolean {
  return timestamp !== null && openedAt !== null && openedAt - timestamp > MAX_AGE_AT_OPENING_MS;
}

/**
 * Finds copies that may belong to an earlier segment of the same name. Such a copy shares no record
 * with a trusted source, and either its records predate the segment, or it is a fenced follower of
 * an active segment that no other replica has written to.
 */
export function findSuspects<V extends VersionOutline>(
  evidence: Evidence<V>,
  spans: readonly Span<V>[],
  copies: readonly CopyToAssess[],
  { seal, activeFrom, prefer, without, openedAt = null, primary = null }: AssessmentRequest,
): Set<number> {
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
  // An exported range is passed on purpose, and is too short to share records with anything.
  const suspects = holders.filter(
    (source) => filesOf(outline.files, source).length > 0 && (isOld(source) || isLoneFence(source)),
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
