/*
 * A range that has expired completely begins again at segment 0. If the commands that say so are lost, the old
 * seals would truncate the new records, and the old deletions would leave them to the orphan sweep.
 */
import { parseSegmentName } from '../../format/layout/names.js';
import type { Copies } from './copies.js';
import { topicOf, type ObstacleRefusal } from './refusal.js';
import type { Losses } from './segments.js';
import type { RaftCommand } from './survivors.js';
import {
  commandsOf,
  deletionsOf,
  sealedExtentOf,
  firstUseOf,
  hasGapBetween,
  isHeldAt,
  rangeTraceOf,
  startOf,
  startsElsewhere,
  provenSuccessorOf,
  type RangeTrace,
  type SegmentTrace,
  type Traces,
} from './traces.js';

/** What the refusals of earlier attempts have shown about the ranges that began again. */
export class RestartGuesses {
  /** The topics with a restart that the record times do not support. */
  readonly #doubtful = new Set<string>();
  /** Those of them whose log rules that out, so that their segments are only overrun. */
  readonly #continued = new Set<string>();
  /** By the key of a range whose commands contradict each other, the gap that is tried as its restart. */
  readonly #assumed = new Map<
    string,
    { readonly gap: number; readonly refusal: ObstacleRefusal }
  >();

  assumedRestart({ key }: RangeTrace): number | undefined {
    return this.#assumed.get(key)?.gap;
  }

  accepts({ topic }: RangeTrace, { isNewer }: Restart): boolean {
    if (!isNewer) this.#doubtful.add(topic.name);
    return isNewer || !this.#continued.has(topic.name);
  }

  /** Returns `null` if there is another guess to try, and otherwise the refusal to report. */
  revise(
    refusal: ObstacleRefusal,
    traces: Traces,
    copies: Copies,
    losses: Losses,
  ): ObstacleRefusal | null {
    const { obstacle } = refusal;
    const id = 'segment' in obstacle ? parseSegmentName(obstacle.segment) : null;
    const topic = topicOf(obstacle);
    if (topic !== null && this.#doubtful.has(topic) && !this.#continued.has(topic)) {
      this.#continued.add(topic);
      return null;
    }
    if (!id) return refusal;
    const range = rangeTraceOf(traces.topic(id.topic), Number(id.range));
    const tried = this.#assumed.get(range.key) ?? { gap: firstUseOf(range), refusal };
    const gaps = hasLostTail(traces, losses) ? losses.gaps : losses.gaps.slice(0, -1);
    const gap = gaps.find((one) => one > tried.gap);
    if (gap === undefined || range.proven.some((one) => matchesSealBefore(one, gap, copies)))
      return tried.refusal;
    this.#assumed.set(range.key, { ...tried, gap });
    return null;
  }
}

/** Such a segment shows that the commands before `index` still describe the files. */
function matchesSealBefore(segment: SegmentTrace, index: number, copies: Copies): boolean {
  const seal = commandsOf(segment, 'seal_segment').at(-1);
  const extent = seal && seal.index < index ? sealedExtentOf(seal, segment.diskStart) : null;
  return extent !== null && deletionsOf(segment).length === 0 && copies.endsAt(segment, extent.end);
}

/** Whether the Raft files, or a directory that is newer than all commands of its range, show that the log went on. */
export function hasLostTail({ stored }: Traces, { isTailLost }: Losses): boolean {
  const isNewerThanLog = ({ range, seq }: SegmentTrace): boolean =>
    [...range.segments.values()].every((one) => one.seq < seq || one.commands.length === 0);
  return isTailLost || [...stored.values()].some(isNewerThanLog);
}

/** Returns the end of the log if every directory precedes the segment with which the log certainly begins the range. */
export function restartAfterLog(range: RangeTrace, { gaps }: Losses): number | undefined {
  const newest = range.proven.findLast(({ holders }) => holders.length > 0);
  const first = range.proven.find(({ commands }) => commands.length > 0);
  const isApart = newest && first && newest.seq + 1 < first.seq;
  return isApart && !hasGapBetween(gaps, 0, firstUseOf(range)) ? gaps.at(-1) : undefined;
}

interface Restart {
  /** The first segment whose files contradict its commands. */
  readonly segment: SegmentTrace;
  /** The gap in which the range began again. */
  readonly index: number;
  /** The segment's records have later times than the contradicted command. */
  readonly isNewer: boolean;
}

/** @param retiredAt returns the index from which the range can have no new segment. */
export function findRestart(
  range: RangeTrace,
  copies: Copies,
  losses: Losses,
  retiredAt: () => number,
): Restart | null {
  for (const segment of range.proven.filter(({ holders }) => holders.length > 0)) {
    const outdated = outdatedCommand(segment, copies, losses);
    if (!outdated || isContinued(segment, copies, losses)) continue;
    // A complete log may be an old backup if the records are newer, or several replicas have a deleted segment.
    const isNewer = outdated.time !== null && copies.isNewerThan(segment, outdated.time);
    const isBack = outdated.name === 'delete_segment' && segment.holders.length > 1;
    const gaps = losses.isTailLost || isNewer || isBack ? losses.gaps : losses.gaps.slice(0, -1);
    const firstNew = firstNewCommand(range, gaps.find((gap) => gap > outdated.index) ?? Infinity);
    const possible = gaps.filter(
      (gap) => gap > outdated.index && gap < firstNew && gap < retiredAt(),
    );
    const index = possible.findLast((gap) => !isHeldAt(range, gap)) ?? possible.at(-1);
    if (index !== undefined) return { segment, index, isNewer };
  }
  return null;
}

/** The seal that the server certainly accepted: no entry is lost between it and the registration. */
function certainSeal(segment: SegmentTrace, { gaps, lastSure }: Losses) {
  const [registration] = commandsOf(segment, 'register_segment');
  const [seal] = commandsOf(segment, 'seal_segment');
  if (!seal || seal.index > lastSure) return null;
  if (registration && seal.index < registration.index && !hasGapBetween(gaps, 0, seal.index))
    return null;
  const isUnbroken = !hasGapBetween(gaps, registration?.index ?? -Infinity, seal.index);
  const extent = sealedExtentOf(seal, segment.diskStart ?? startOf(segment));
  return isUnbroken && extent ? { ...extent, command: seal } : null;
}

/** Whether a surviving command deletes the segment, and its files are just what a replica that missed this would keep. */
export function isOrphan(segment: SegmentTrace, copies: Copies): boolean {
  const [seal] = commandsOf(segment, 'seal_segment');
  const deletion = deletionsOf(segment).at(-1);
  const extent = seal && sealedExtentOf(seal, startOf(segment));
  if (!deletion || !extent) return false;
  return (
    (copies.longestEnd(segment) ?? startOf(segment)) === extent.end &&
    copies.sizeFits(segment, extent) &&
    (deletion.time === null || !copies.isNewerThan(segment, deletion.time))
  );
}

/** The last command that cannot be about the segment on disk. */
function outdatedCommand(
  segment: SegmentTrace,
  copies: Copies,
  losses: Losses,
): RaftCommand | undefined {
  const seal = certainSeal(segment, losses);
  const deletion = deletionsOf(segment).at(-1);
  if (seal && deletion && deletion.index > seal.command.index)
    return isOrphan(segment, copies) ? undefined : deletion;
  const registrations = commandsOf(segment, 'register_segment');
  if (startsElsewhere(segment)) return seal?.command ?? registrations[0];
  if (!seal)
    return deletion?.time && copies.isNewerThan(segment, deletion.time) ? deletion : undefined;
  const differs = copies.mostlyExceed(segment, seal.end) || !copies.sizeFits(segment, seal);
  return differs ||
    (isRegisteredAgain(segment, seal.command, losses) && copies.longestEnd(segment) !== seal.end)
    ? seal.command
    : undefined;
}

function isRegisteredAgain(segment: SegmentTrace, seal: RaftCommand, { gaps }: Losses): boolean {
  const last = commandsOf(segment, 'register_segment').at(-1);
  return last !== undefined && hasGapBetween(gaps, seal.index, last.index);
}

/** Whether the files continue the range as the log describes it, so that the segment is merely overrun or damaged. */
function isContinued(segment: SegmentTrace, copies: Copies, losses: Losses): boolean {
  const seal = certainSeal(segment, losses);
  const next = provenSuccessorOf(segment);
  const follows = (later: SegmentTrace): boolean =>
    !seal ||
    (later.seq === segment.seq + 1
      ? later.diskStart === seal.end
      : Number(later.diskStart) >= seal.end);
  if (seal && !copies.sizeFits(segment, seal)) return false;
  const isLatest = (next?.commands ?? []).every(
    ({ index }) => index < Number(segment.commands.at(-1)?.index),
  );
  if (
    seal &&
    isLatest &&
    isRegisteredAgain(segment, seal.command, losses) &&
    !copies.endsAt(segment, seal.end)
  )
    return false;
  const rivals = seal ? copies.countLonger(segment, seal.end) : 0;
  const sealedAt = seal?.command.time ?? null;
  const isNewer = sealedAt !== null && copies.isNewerThan(segment, sealedAt);
  // A directory that may be left over from expired segments confirms nothing.
  const isLive = (later: SegmentTrace): boolean =>
    later.holders.length >= Math.max(1, rivals) &&
    deletionsOf(later).length === 0 &&
    !(isNewer && copies.predates(later, segment));
  if (seal && next && isLive(next) && next.diskStart === seal.end) return true;
  if (seal && next?.seq === segment.seq + 1 && (startOf(next) ?? seal.end) !== seal.end)
    return false;
  return segment.range.proven.some(
    (later) =>
      later.seq > segment.seq &&
      isLive(later) &&
      follows(later) &&
      commandsOf(later, 'register_segment').length > 0 &&
      !outdatedCommand(later, copies, losses),
  );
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
