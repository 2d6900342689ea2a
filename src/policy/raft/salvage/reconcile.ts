/*
 * Resolves the contradictions between the sources of evidence, before anything is inferred. The files always win:
 * over commands that describe an earlier segment of the same name, over saved metadata, and over donors.
 */
import { itemAt } from '../../../basics/lists.js';
import type { SalvageFinding } from '../../advice/plan/plan.js';
import type { Copies } from './copies.js';
import { savedExtentOf } from './seals.js';
import type { Losses } from './segments.js';
import {
  hasDirectory,
  rankSegments,
  startOf,
  NEVER,
  deletionsOf,
  type RangeTrace,
  type SegmentTrace,
} from './segment-trace.js';
import { isDeletion } from './survivors.js';
import type { Traces } from './traces.js';

export interface Reconciled extends Pick<Losses, 'gaps'> {
  readonly findings: readonly SalvageFinding[];
}

/**
 * Corrects the traces. Returns the gaps, including those that only a directory reveals.
 *
 * @param contradicted the keys of the ranges that have failed the check against the files.
 */
export function reconcile(
  traces: Traces,
  copies: Copies,
  losses: Losses,
  contradicted: ReadonlySet<string>,
): Reconciled {
  const findings: SalvageFinding[] = [];
  const gaps = [...losses.gaps];
  for (const range of traces.ranges()) {
    const topic = range.topic.name;
    if (contradicted.has(range.key)) {
      findings.push({ kind: 'reused', topic, subject: `${topic}-r${range.seq}` });
      for (const { name } of range.proven.filter(isOnlyInLog))
        findings.push({ kind: 'unlisted', topic, subject: name });
      traces.restart(range, NEVER);
    }
    for (const segment of unconfirmedDeletions(range, copies)) {
      findings.push({ kind: 'reused', topic, subject: segment.name });
      segment.isSpared = true;
      traces.omit(segment, isDeletion);
    }
    correctStarts(range, copies);
    followChosenHistory(range, copies);
    dropLeftovers(range, copies);
    dropExpiredPrefix(range, copies);
    dropDetachedSuffix(range, copies);
    for (const { name, saved } of dropContradicted(range, copies))
      findings.push({ kind: saved ? 'saved' : 'donor', topic, subject: name });
    gaps.push(...joinOlderSegments(range, losses));
  }
  return { gaps: [...new Set(gaps)].sort((a, b) => a - b), findings };
}

function isOnlyInLog(segment: SegmentTrace): boolean {
  return !hasDirectory(segment) && !segment.saved && deletionsOf(segment).length === 0;
}

/**
 * A deletion counts if most replicas lack that segment or, since retention deletes in order, a later deleted one.
 * If n1, n2 and n3 all have a deleted s0, a lost command may have reused its name, and the nodes would sweep live records.
 */
function unconfirmedDeletions({ proven }: RangeTrace, copies: Copies): SegmentTrace[] {
  const deleted = proven.filter((segment) => deletionsOf(segment).length > 0);
  const lastConfirmed = deleted.findLastIndex((segment) => copies.isMostlyGone(segment));
  return deleted.slice(lastConfirmed + 1);
}

/**
 * A leftover can start before the live segment of its name. Example: n1 and n2 have s0 up to offset 2 and s1 from
 * offset 3, and n3 has an expired s1 from offset 2. Its start would seal s0 at 2, and truncate an acknowledged record.
 */
function correctStarts({ proven }: RangeTrace, copies: Copies): void {
  for (const [at, segment] of proven.entries()) {
    const [previous, start] = [proven[at - 1], copies.sharedStart(segment)];
    if (previous && start !== null && start === copies.longestEnd(previous))
      segment.diskStart = start;
  }
}

/**
 * The operator's choice in a tie extends to the segments that follow. Example: n1 has s0 up to offset 5, and n3 has
 * another s0 up to offset 2 and an s1 from offset 3. If n1 is preferred, that s1 must not seal s0 after three records.
 */
function followChosenHistory(range: RangeTrace, copies: Copies): void {
  for (const [at, segment] of range.proven.entries()) {
    const previous = range.proven[at - 1];
    if (!previous || segment.commands.length > 0 || segment.saved) continue;
    const nodes = copies.continuingRejected(segment, previous);
    if (nodes.length === 0) continue;
    segment.rejectedOn = nodes;
    const start = copies.liveStart(segment);
    if (start === null) segment.isStray = true;
    else segment.diskStart = start;
  }
  rankSegments(range);
}

/**
 * Two directories can claim the same offsets, because a replica that missed a deletion keeps its copy after the range
 * has begun again. The later one yields if fewer nodes have it. On a tie, it yields if the log deletes it and its successors.
 * Example: n1 and n2 have s0 with offsets 0 to 9, and only n3 has an s1 from offset 4. Listing s1 would seal s0
 * at 4, and truncate six acknowledged records.
 */
function dropLeftovers(range: RangeTrace, copies: Copies): void {
  const stored = range.proven.filter(({ diskStart }) => diskStart !== null);
  const lastUndeleted = stored.findLastIndex(
    ({ diskStart, earlierStart }) => earlierStart !== diskStart && earlierStart !== 'unknown',
  );
  let previous: SegmentTrace | undefined;
  for (const [at, segment] of stored.entries()) {
    const { commands, diskStart, holders } = segment;
    // A registration at another offset says nothing about this directory.
    const isNamed = commands.some(
      (command) => command.kind !== 'register_segment' || command.startOffset === diskStart,
    );
    if (previous && diskStart !== null && !isNamed && holders.length > 0) {
      const lead = copies.countLonger(previous, diskStart) - holders.length;
      segment.isStray = lead > 0 || (lead === 0 && at > lastUndeleted);
    }
    if (!segment.isStray) previous = segment;
  }
  rankSegments(range);
}

/**
 * A node that was down keeps the oldest segments, while their successors expire everywhere. Example:
 * only n3 has s0 with offsets 0 to 9, no node has s1, and all have s2 from offset 20. Listing s0 would
 * report offsets 10 to 19 as lost, and ask for placeholders. It stays unlisted, and the plan saves its records.
 */
function dropExpiredPrefix(range: RangeTrace, copies: Copies): void {
  const { proven } = range;
  const mayBeLive = (segment: SegmentTrace): boolean =>
    segment.commands.length > 0 ||
    segment.saved !== null ||
    segment.holders.length === 0 ||
    (copies.hasRecords(segment) && !copies.isMostlyGone(segment));
  for (const [at, segment] of proven.slice(0, -1).entries()) {
    if (mayBeLive(segment)) break;
    if (itemAt(proven, at + 1).seq > segment.seq + 1)
      for (const older of proven.slice(0, at + 1)) older.isStray = true;
  }
  rankSegments(range);
}

/**
 * A directory on a minority does not prove that the records before it existed. Example: the range has begun
 * again, and n1 and n2 have s0 with offsets 0 to 2. Only n3 has an s2 from offset 12. Listing s2 would report
 * offsets 3 to 11 as lost. It stays unlisted, and the plan saves its records.
 */
function dropDetachedSuffix(range: RangeTrace, copies: Copies): void {
  const { proven } = range;
  for (const [at, previous] of [...proven.entries()].reverse()) {
    const later = proven.slice(at + 1).filter(({ isStray }) => !isStray);
    const [start, end] = [later[0]?.diskStart ?? null, copies.longestEnd(previous)];
    if (start === null || end === null || start <= end) continue;
    // A fenced predecessor may itself be the leftover, so then most replicas must lack the segment.
    const isMinority = (segment: SegmentTrace): boolean =>
      !copies.mayBeAcknowledged(segment, previous) &&
      (!previous.isFenced || copies.isMostlyGone(segment));
    const isUnconfirmed = (segment: SegmentTrace): boolean =>
      segment.commands.length === 0 &&
      segment.saved === null &&
      segment.holders.length > 0 &&
      isMinority(segment);
    if (later.every(isUnconfirmed)) for (const segment of later) segment.isStray = true;
  }
  rankSegments(range);
}

/**
 * If the files contradict the saved metadata or a donor, these may describe earlier segments of the same
 * names, so they are ignored for the whole range. Returns the contradicted segments as they were.
 */
function dropContradicted(range: RangeTrace, copies: Copies): SegmentTrace[] {
  const isSupplied = (one: SegmentTrace): boolean =>
    one.holders.length === 0 && one.commands.length === 0;
  const contradicted = range.proven.filter((segment, at) => {
    const { saved, diskStart } = segment;
    const previous = range.proven[at - 1];
    const next = range.proven[at + 1];
    const start = startOf(segment);
    if (isSupplied(segment) && start !== null) {
      const overlapsPrevious =
        previous && copies.mostlyExceed(previous, start) && previous.saved?.state !== 'sealed';
      if (overlapsPrevious || start > ((next && startOf(next)) ?? start)) return true;
    }
    if (!saved) return false;
    if (saved.startOffset !== (diskStart ?? start)) return true;
    if (saved.state === 'active') return false;
    const seal = savedExtentOf(saved);
    if (!copies.sizeFits(segment, seal)) return true;
    return next?.seq === segment.seq + 1 && !isSupplied(next)
      ? (startOf(next) ?? seal.end) !== seal.end
      : copies.mostlyExceed(segment, seal.end);
  });
  const before = contradicted.map((segment) => ({ ...segment }));
  if (before.length === 0) return [];
  for (const segment of range.segments.values()) {
    segment.saved = null;
    if (segment.holders.length === 0) segment.diskStart = null;
  }
  rankSegments(range);
  return before;
}

/**
 * An earlier salvage did not know a segment that was copied back later, so the log has no gap for it. Such
 * segments get one if they directly precede the first registered segment. Otherwise they stay unlisted.
 */
function joinOlderSegments(range: RangeTrace, { gaps }: Losses): number[] {
  const first = [...range.segments.values()]
    .filter(({ commands }) => commands.length > 0)
    .sort((a, b) => a.seq - b.seq)[0];
  const index = first?.commands[0]?.index;
  if (!first || index === undefined || index > itemAt(gaps, 0)) return [];
  if (!range.proven.some((one) => one.seq >= first.seq && hasDirectory(one))) return [];
  const older = range.proven.filter(({ seq }) => seq < first.seq).reverse();
  for (const [at, segment] of older.entries())
    segment.isStray =
      segment.seq !== first.seq - 1 - at ||
      !hasDirectory(segment) ||
      older[at - 1]?.isStray === true;
  rankSegments(range);
  return older.some(({ isStray }) => !isStray) ? [index - 0.5] : [];
}
