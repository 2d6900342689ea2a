/* Applies the rules for stopped nodes and for running ones to one reading of a segment. */
import type { Snapshot } from '../../../control-plane/snapshot.js';
import { hasLogFile, type ComparedFacts } from '../../segment/assess/copy-state.js';
import type { SegmentReading } from '../../segment/assess/running-copies.js';
import type { SegmentOffsetRange } from '../../../basics/offset-ranges.js';
import { offsetsToDigest } from '../../segment/findings/segments.js';
import { isPurged } from '../../metadata/check-metadata.js';
import {
  allCopiesOf,
  countOtherRecords,
  liveSegmentOf,
  peersIn,
  differsFrom,
  questionsAbout,
  withoutNewRecords,
} from './live-segment.js';
import { faultyPeers, isCatchingUp } from './peer-faults.js';
import { judgeCopy, type Cause, type Obstacle } from './verdicts.js';
import { larger } from '../../../basics/bigints.js';
import { intactEndOf } from '../../segment/model/copy-holding.js';
import { soleFaultOf, soleHolderOf, type SoleFault } from './sole-fault.js';

export interface SegmentJudgement {
  readonly obstacles: readonly Obstacle[];
  /** The running nodes whose copies have a fault. */
  readonly faulty: readonly string[];
  /** Those of `faulty` that differ from another running replica. */
  readonly diverged: readonly string[];
}

export const NO_FINDINGS: SegmentJudgement = { obstacles: [], faulty: [], diverged: [] };

export interface LiveContext {
  /** The latest metadata. */
  readonly snapshot: Snapshot;
  readonly running: readonly string[];
  /** By segment that was checked again. See `withoutNewRecords`. */
  readonly requiredEnds: ReadonlyMap<string, bigint>;
  /** The segments that were read just before a routine roll. Their verdicts do not depend on its seal. */
  readonly rolled?: ReadonlySet<string>;
}

/** Returns `null` for a segment that is unlisted or purged. */
export function judgeSegment(
  reading: SegmentReading,
  { snapshot, running, requiredEnds, rolled }: LiveContext,
): SegmentJudgement | null {
  const { segment } = reading.facts;
  const entry = snapshot.byName.get(segment);
  const live = liveSegmentOf(reading, snapshot, running);
  if (!live || isPurged(entry)) return null;
  if (entry?.uncertain && !rolled?.has(segment))
    return judgeAllAs('changing', reading.facts, running);
  const obstacles = live.copies.flatMap((copy): Obstacle[] => {
    const cause = copy.isRunning ? null : judgeCopy(copy, live);
    const loss = cause === 'diverged' && { records: countOtherRecords(copy, reading) };
    return cause ? [{ node: copy.node, cause, segment, ...loss }] : [];
  });
  const peers = peersIn(live);
  return {
    obstacles,
    faulty: faultyPeers(withoutNewRecords(live, requiredEnds.get(segment))),
    diverged: peers.filter((peer) => differsFrom(peer, peers)).map(({ node }) => node),
  };
}

export interface RunningJudgement {
  /** The server resolves every difference between the copies. */
  readonly isCatchingUp: boolean;
  /** Every replica has every sealed record, and at most a blank tail. */
  readonly isHarmless: boolean;
  readonly soleFault: SoleFault | null;
  readonly soleHolder: string | null;
}

/** Like `judgeSegment`, if every node runs. Returns `null` for a segment that is unlisted or has an unread replica. */
export function judgeRunningSegment(
  reading: SegmentReading,
  first: ComparedFacts,
  { snapshot, running }: Pick<LiveContext, 'snapshot' | 'running'>,
): RunningJudgement | null {
  const latest = liveSegmentOf(reading, snapshot, running);
  if (!latest || reading.facts.notSupplied.length > 0) return null;
  const ends = allCopiesOf(first).flatMap(([, copy]) => intactEndOf(copy) ?? []);
  const live = withoutNewRecords(latest, ends.reduce(larger, 0n));
  const catchesUp = isCatchingUp(live);
  const { sealedEnd } = live;
  return {
    isCatchingUp: catchesUp,
    isHarmless:
      catchesUp && sealedEnd !== null && peersIn(live).every(({ end }) => end >= sealedEnd),
    soleFault: soleFaultOf(live),
    soleHolder: soleHolderOf(live),
  };
}

/** Gives every stopped node that has a copy the same obstacle, and finds no fault on the running nodes. */
export function judgeAllAs(
  cause: Cause | null,
  facts: ComparedFacts,
  running: readonly string[],
): SegmentJudgement {
  const { segment } = facts;
  const obstacles = stoppedHolders(facts, running).flatMap((node) =>
    cause ? { node, cause, segment } : [],
  );
  return { ...NO_FINDINGS, obstacles };
}

export function stoppedHolders(facts: ComparedFacts, running: readonly string[]): string[] {
  return allCopiesOf(facts).flatMap(([node, copy]) =>
    (hasLogFile(copy) || copy.fenced) && !running.includes(node) ? node : [],
  );
}

/**
 * The offsets that need one digest per record. Example: n3 has 7 of the 10 records of a range. Its digest
 * differs from that of its peers in any case, so it cannot show whether those 7 are the same records.
 */
export function offsetsToCompare(
  reading: SegmentReading,
  running: readonly string[],
): SegmentOffsetRange[] {
  const { segment } = reading.facts;
  const questions = allCopiesOf(reading.facts).flatMap(([node, copy]) =>
    running.includes(node) ? [] : questionsAbout(copy, reading),
  );
  return offsetsToDigest(questions.map((question) => ({ ...question, segment })));
}
