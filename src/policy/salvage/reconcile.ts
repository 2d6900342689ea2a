/*
 * Resolves the contradictions between the sources of evidence, before anything is inferred. The files always win:
 * over commands that describe an earlier segment of the same name, over saved metadata, and over donors.
 */
import { itemAt } from '../../basics/lists.js';
import { endOffset } from '../../control-plane/listed-segment.js';
import type { SalvageFinding } from '../plan/plan.js';
import type { Copies } from './copies.js';
import { refuseSegment } from './refusal.js';
import type { Losses } from './segments.js';
import { seqOf, type Command } from './survivors.js';
import {
  commandsOf,
  extentOf,
  hasDirectory,
  rankSegments,
  startOf,
  startsElsewhere,
  successorOf,
  type RangeTrace,
  type SegmentTrace,
  type Traces,
} from './traces.js';

export interface Reconciled extends Pick<Losses, 'gaps'> {
  readonly findings: readonly SalvageFinding[];
}

/**
 * Corrects the traces. Returns the gaps, including those that only a directory reveals.
 *
 * @param continued topics in which a range is taken to have begun again only if its record times agree.
 * @throws RefusedError `ERAFT` if the directories contradict a part of the log that has lost nothing.
 */
export function reconcile(
  traces: Traces,
  copies: Copies,
  losses: Losses,
  continued: ReadonlySet<string>,
): Reconciled {
  const findings: SalvageFinding[] = [];
  const gaps = [...losses.gaps];
  const isTailLost = losses.isTailLost || [...traces.stored.values()].some(isNewerThanLog);
  for (const range of traces.ranges()) {
    const topic = range.topic.name;
    const restart = findRestart(range, copies, { ...losses, isTailLost });
    if (restart && (restart.isNewer || !continued.has(topic))) {
      traces.restart(range, restart.index);
      findings.push({ kind: 'reused', topic, subject: restart.segment.name });
    }
    dropLeftovers(range, copies);
    const misplaced = range.proven.find(startsElsewhere);
    if (misplaced)
      throw refuseSegment(misplaced.name, 'does not start at the offset that the log registers');
    for (const { name, saved } of dropContradicted(range, copies))
      findings.push({ kind: saved ? 'saved' : 'donor', topic, subject: name });
    gaps.push(...joinOlderSegments(range, losses));
  }
  return { gaps: [...new Set(gaps)].sort((a, b) => a - b), findings };
}

function isNewerThanLog({ range, seq }: SegmentTrace): boolean {
  return [...range.segments.values()].every((one) => one.seq < seq || one.commands.length === 0);
}

/**
 * A range that has expired completely begins again at segment 0. If the commands that say so are lost, the old
 * seals would truncate the new records, and the old deletions would leave them to the orphan sweep.
 */
function findRestart(range: RangeTrace, copies: Copies, losses: Losses) {
  for (const segment of range.proven.filter(({ holders }) => holders.length > 0)) {
    const outdated = outdatedCommand(segment, copies, losses);
    if (!outdated || isContinued(segment, copies, losses)) continue;
    // A record time only raises the question whether a complete log is an old backup.
    const isNewer = outdated.time !== null && copies.isNewerThan(segment, outdated.time);
    const { gaps } = losses;
    const possible = (losses.isTailLost || isNewer ? gaps : gaps.slice(0, -1)).filter(
      (gap) => gap > outdated.index && gap < firstNewCommand(range, outdated.index),
    );
    const open = possible.filter((gap) => !isRetiredBetween(range, outdated.index, gap));
    const index =
      open.findLast((gap) => !isHeldAt(range, gap)) ?? (isNewer ? possible : open).at(-1);
    if (index !== undefined) return { segment, index, isNewer };
  }
  return null;
}

/** The seal that the server certainly accepted: no entry is lost between it and the registration. */
function certainSeal(segment: SegmentTrace, { gaps, lastSure }: Losses) {
  const [[registration], [seal]] = [
    commandsOf(segment, 'register_segment'),
    commandsOf(segment, 'seal_segment'),
  ];
  if (!seal || seal.index > lastSure) return null;
  const isUnbroken = !gaps.some(
    (gap) => gap < seal.index && gap > Number(registration?.index ?? -Infinity),
  );
  const extent = extentOf(seal, segment.diskStart ?? startOf(segment));
  return isUnbroken && extent ? { ...extent, command: seal } : null;
}

/** The last command that cannot be about the segment on disk. */
function outdatedCommand(
  segment: SegmentTrace,
  copies: Copies,
  losses: Losses,
): Command | undefined {
  const [seal, deletion] = [
    certainSeal(segment, losses),
    commandsOf(segment, 'delete_segment').at(-1),
  ];
  if (seal && deletion && deletion.index > seal.command.index) {
    const isOrphan =
      (copies.longestEnd(segment) ?? startOf(segment)) === seal.end &&
      copies.sizeFits(segment, seal);
    const isNewer = deletion.time !== null && copies.isNewerThan(segment, deletion.time);
    return isNewer || !isOrphan ? deletion : undefined;
  }
  const registrations = commandsOf(segment, 'register_segment');
  if (startsElsewhere(segment)) return seal?.command ?? registrations[0];
  if (!seal)
    return deletion?.time && copies.isNewerThan(segment, deletion.time) ? deletion : undefined;
  const isRegisteredAgain = losses.gaps.some(
    (gap) => seal.command.index < gap && gap < Number(registrations.at(-1)?.index),
  );
  const differs = copies.mostlyExceed(segment, seal.end) || !copies.sizeFits(segment, seal);
  return differs || (isRegisteredAgain && copies.longestEnd(segment) !== seal.end)
    ? seal.command
    : undefined;
}

/** Whether the files continue the range as the log describes it, so that the segment is merely overrun or damaged. */
function isContinued(segment: SegmentTrace, copies: Copies, losses: Losses): boolean {
  const [seal, next] = [certainSeal(segment, losses), successorOf(segment)];
  const follows = (later: SegmentTrace): boolean =>
    !seal ||
    (later.seq === segment.seq + 1
      ? later.diskStart === seal.end
      : Number(later.diskStart) >= seal.end);
  if (seal && !copies.sizeFits(segment, seal)) return false;
  if (seal && next && next.holders.length > 0 && next.diskStart === seal.end) return true;
  return segment.range.proven.some(
    (later) =>
      later.seq > segment.seq &&
      later.holders.length > 0 &&
      follows(later) &&
      commandsOf(later, 'register_segment').length > 0 &&
      !outdatedCommand(later, copies, losses),
  );
}

/** A replica that missed a deletion keeps the directory, even after the range has begun again. */
function dropLeftovers(range: RangeTrace, copies: Copies): void {
  for (const [at, segment] of range.proven.entries()) {
    const { commands, diskStart, earlierStart } = segment;
    const previous = range.proven[at - 1];
    if (!previous || commands.length > 0) continue;
    const isOld = diskStart !== null && diskStart === earlierStart;
    segment.isStray = previous.isStray || (isOld && !copies.endsAt(previous, diskStart));
  }
  rankSegments(range);
}

/** The index of the first command after `index` that only a new segment of the same name explains. */
function firstNewCommand({ segments }: RangeTrace, index: number): number {
  const indexes = [...segments.values()].flatMap((segment) => {
    const [seal, ...laterSeals] = commandsOf(segment, 'seal_segment');
    const registrations = commandsOf(segment, 'register_segment');
    const repeats = registrations.filter((one) => seal && one.index > seal.index);
    const ofDisk = registrations.filter(
      ({ args }) => args[3] === segment.diskStart && args[3] !== registrations[0]?.args[3],
    );
    return [...repeats, ...ofDisk, ...laterSeals.filter(({ args }) => args[1] !== seal?.args[1])];
  });
  return indexes.reduce(
    (first, one) => (one.index > index ? Math.min(first, one.index) : first),
    Infinity,
  );
}

function isHeldAt({ topic }: RangeTrace, index: number): boolean {
  const hold = topic.holds.findLast((one) => one.index < index);
  return hold !== undefined && hold.args[1] !== 'nil';
}

function isRetiredBetween({ topic, seq }: RangeTrace, after: number, before: number): boolean {
  return topic.changes.some(
    ({ index, args }) => after < index && index < before && args.some((id) => seqOf(id) === seq),
  );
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
    const [previous, next] = [range.proven[at - 1], range.proven[at + 1]];
    const start = startOf(segment);
    if (isSupplied(segment) && start !== null) {
      const overlapsPrevious =
        previous && copies.mostlyExceed(previous, start) && previous.saved?.state !== 'sealed';
      if (overlapsPrevious || start > ((next && startOf(next)) ?? start)) return true;
    }
    if (!saved) return false;
    if (saved.startOffset !== (diskStart ?? start)) return true;
    if (saved.state === 'active') return false;
    const seal = { end: endOffset(saved), bytes: saved.byteSize };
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
  const older = range.proven.filter(({ seq }) => seq < first.seq).reverse();
  for (const [at, segment] of older.entries())
    segment.isStray =
      segment.seq !== first.seq - 1 - at ||
      !hasDirectory(segment) ||
      older[at - 1]?.isStray === true;
  rankSegments(range);
  return older.some(({ isStray }) => !isStray) ? [index - 0.5] : [];
}
