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
import { findRestart, hasLostTail, restartAfterLog, type RestartGuesses } from './restarts.js';
import { retirementsOf, type Sources } from './topic-history.js';
import {
  hasDirectory,
  hasSealBefore,
  rankSegments,
  startOf,
  startsElsewhere,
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
 * @throws RefusedError `ERAFT` if the directories contradict a part of the log that has lost nothing.
 */
export function reconcile(
  traces: Traces,
  copies: Copies,
  losses: Losses & Pick<Sources, 'versions'>,
  guesses: RestartGuesses,
): Reconciled {
  const findings: SalvageFinding[] = [];
  const gaps = [...losses.gaps];
  const isTailLost = hasLostTail(traces, losses);
  const retirements = new Map<string, ReadonlyMap<number, number>>();
  const retiredAt = ({ topic, seq }: RangeTrace): number => {
    if (!retirements.has(topic.name))
      retirements.set(topic.name, retirementsOf(topic, { ...losses, copies }));
    return retirements.get(topic.name)?.get(seq) ?? Infinity;
  };
  for (const range of traces.ranges()) {
    const topic = range.topic.name;
    const assumed = guesses.assumedRestart(range) ?? restartAfterLog(range, losses);
    if (assumed !== undefined) {
      traces.restart(range, assumed);
      findings.push({ kind: 'reused', topic, subject: `${topic}-r${range.seq}` });
    }
    const restart = findRestart(range, copies, { ...losses, isTailLost }, () => retiredAt(range));
    if (restart && guesses.accepts(range, restart)) {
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

/**
 * A replica that missed a deletion keeps the directory, even after the range has begun again. Such a directory
 * starts where the earlier segment did, or at offsets that more replicas have in the previous segment.
 */
function dropLeftovers(range: RangeTrace, copies: Copies): void {
  let written: SegmentTrace | undefined;
  for (const [at, segment] of range.proven.entries()) {
    const previous = range.proven[at - 1];
    const { commands, diskStart, earlierStart, holders } = segment;
    if (previous && commands.length === 0) {
      const isOld =
        diskStart !== null &&
        diskStart === earlierStart &&
        !copies.endsAt(written ?? previous, diskStart);
      const rivals =
        diskStart === null || hasSealBefore(previous, Infinity)
          ? 0
          : copies.countLonger(previous, diskStart);
      const isOutvoted = (one: SegmentTrace): boolean =>
        one.commands.length === 0 && one.holders.length < rivals;
      segment.isStray =
        previous.isStray ||
        isOld ||
        (holders.length > 0 && isOutvoted(segment) && range.proven.slice(at).every(isOutvoted));
    }
    if (diskStart !== null) written = segment;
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
