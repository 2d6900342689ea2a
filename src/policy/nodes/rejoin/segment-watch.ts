/*
 * Follows the unhealthy segments of running nodes through several readings, and chooses what to read next. Only the
 * latest reading of a segment is judged. The first one shows how far its copies must have come since.
 */
import { jsonLine } from '../../../json/json-output.js';
import type { Snapshot } from '../../../control-plane/snapshot.js';
import { hasLogFile, type ComparedFacts } from '../../segment/assess/copy-state.js';
import { hasGrownOn, type SegmentReading } from '../../segment/assess/running-copies.js';
import { SuspectRules, type SuspectInputs, type SuspectVerdict } from '../../metadata/suspects.js';
import { judgeRunningSegment, stoppedHolders, type RunningJudgement } from './judge-segment.js';
import { isInFlight, readingStandings, type MetadataHistory } from './reading-standing.js';
import { deletionOfNamed } from '../../metadata/expiry.js';

const UNEXPLAINED: SuspectVerdict = { kind: 'unexplained', change: null };
const DELETED: SuspectVerdict = { kind: 'explained', notKnown: [], change: 'deleted' };

export interface WatchInputs extends SuspectInputs {
  /** Seen or assumed to run. */
  readonly running: readonly string[];
  readonly seenRunning: ReadonlySet<string>;
  /** How often a segment is read again without any sign of a roll or an expiry. */
  readonly patience: number;
}

export interface WatchedSegment {
  readonly first: ComparedFacts;
  readonly latest: SegmentReading;
  readonly verdict: SuspectVerdict;
  /** `null` unless the segment is listed, and every node was read and runs. */
  readonly judgement: RunningJudgement | null;
  /** Another reading could remove the finding. */
  readonly isSuspect: boolean;
  /** `latest` was compared with an entry that has changed since. */
  readonly isOutdated: boolean;
  /** The readings since the first one, or since the last sign of a roll or an expiry. */
  readonly rereads: number;
}

export interface Round {
  readonly state: MetadataHistory['latest'];
  /** The metadata with which the copies were compared. See `SuspectRules.nextReading`. */
  readonly compared: Snapshot;
  readonly requested: ReadonlySet<string>;
  readonly readings: ReadonlyMap<string, SegmentReading>;
  readonly hasErrors: (segment: string) => boolean;
}

export class SegmentWatch {
  readonly seenRunning: Set<string>;
  /** By name, every segment that was read again, whether or not it is watched. */
  readonly reread = new Map<string, ComparedFacts>();
  segments: readonly WatchedSegment[];
  readonly #inputs: WatchInputs;
  readonly #rules: SuspectRules;
  #snapshot: Snapshot;

  constructor(inputs: WatchInputs, readings: readonly SegmentReading[]) {
    this.#inputs = inputs;
    this.#rules = new SuspectRules(inputs);
    this.#snapshot = inputs.snapshot;
    this.seenRunning = new Set(inputs.seenRunning);
    this.segments = readings.map((latest) => {
      const { facts, preview } = latest;
      // The primary that a failover replaces is usually down.
      const nodes = preview.fencedFollowers ?? [...facts.copies.keys()];
      return {
        first: facts,
        latest,
        verdict: UNEXPLAINED,
        judgement: this.#judge(latest, facts),
        isSuspect:
          nodes.every((node) => inputs.running.includes(node)) && this.#rules.isSuspect(facts),
        isOutdated: false,
        rereads: 0,
      };
    });
  }

  /** Chooses the segments to read next, and whether to replay the Raft state before them. */
  nextReading(isRetry: boolean) {
    const due = this.segments.filter((one) => this.#isDue(one));
    const next = this.#rules.nextReading(
      due.map(({ first }) => first),
      isRetry,
    );
    const needsReplay = (one: WatchedSegment): boolean =>
      isInFlight(one.first.segment, this.#snapshot) ||
      // Retention may have been deleting the copies. The Raft state alone shows that.
      (!isRetry && !one.isSuspect && !isHarmless(one));
    const open = this.segments.filter(({ verdict }) => verdict.kind === 'unexplained');
    return {
      ...next,
      readsRaft: next.readsRaft || (this.#inputs.usesRaft && open.some(needsReplay)),
    };
  }

  add({ state, compared, requested, readings, hasErrors }: Round): void {
    const { snapshot, running } = this.#inputs;
    const standingOf = readingStandings({ first: snapshot, before: this.#snapshot, latest: state });
    this.#snapshot = state.snapshot;
    for (const [name, { facts }] of readings) this.reread.set(name, facts);
    const rolls = this.#rules.findRolls(this.reread);
    this.segments = this.segments.map((one): WatchedSegment => {
      const { first } = one;
      const { segment } = first;
      if (one.verdict.kind === 'explained' && !this.#isDue(one)) return one;
      const standing = standingOf(segment);
      const latest = readings.get(segment);
      // A blank tail is harmless whether or not the deletion is committed.
      const isDeleted = standing === 'expired' || (standing === 'unlisted' && isHarmless(one));
      // Without a recorded deletion, the sweep may be removing live records because the metadata was lost.
      const isSwept =
        requested.has(segment) && !latest && deletionOfNamed(segment, state) === 'committed';
      if (isSwept || (isDeleted && stoppedHolders(first, running).length === 0))
        return { ...one, verdict: DELETED, judgement: null, isOutdated: false };
      if (!latest) {
        const isOutdated =
          standing === 'changed' || (standing !== 'current' && !one.latest.facts.unlisted);
        return { ...one, isOutdated, isSuspect: one.isSuspect && !requested.has(segment) };
      }
      for (const node of first.copies.keys())
        if (hasGrownOn(node, first, latest.facts)) this.seenRunning.add(node);
      const verdict = this.#rules.verdictOf(first, latest, compared, rolls);
      const hasMoved = phaseOf(latest) !== phaseOf(one.latest);
      const isSuspect = one.isSuspect || (hasMoved && stoppedHolders(first, running).length === 0);
      return {
        first,
        latest,
        verdict:
          hasErrors(segment) || !isSuspect ? { ...UNEXPLAINED, change: verdict.change } : verdict,
        judgement: this.#judge(latest, first),
        isSuspect,
        isOutdated: false,
        rereads: hasMoved ? 0 : one.rereads + 1,
      };
    });
  }

  #isDue(one: WatchedSegment): boolean {
    const { first, verdict, judgement, isSuspect, isOutdated, rereads } = one;
    if (isOutdated) return true;
    // Until a slow follower has caught up, a busy primary seems to have the only copy of its last records.
    const isSettled = verdict.kind === 'explained' ? !judgement?.soleHolder : isHarmless(one);
    if (isSettled || !isSuspect) return false;
    const { wasReread, patience } = this.#inputs;
    const canChange = [...first.copies.keys()].some(
      (node) => wasReread(node) && this.seenRunning.has(node),
    );
    return rereads < (canChange ? patience : 1);
  }

  #judge(reading: SegmentReading, first: ComparedFacts): RunningJudgement | null {
    const { running, nodes } = this.#inputs;
    if (running.length < nodes.length) return null;
    return judgeRunningSegment(reading, first, { snapshot: this.#snapshot, running });
  }
}

/** Whether the copies differ only by blank tails. */
export function isHarmless({ judgement }: WatchedSegment): boolean {
  return judgement?.isHarmless === true;
}

/** What a roll or an expiry changes, and a write does not. */
function phaseOf({ facts: { control, copies } }: SegmentReading): string {
  const states = [...copies.values()].map((copy) => ({
    isFenced: copy.fenced === true,
    isStored: hasLogFile(copy) && copy.status !== 'unreadable',
  }));
  return jsonLine({ control, states });
}
