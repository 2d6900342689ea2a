/*
 * The metadata and the copies are read at different times, so a roll or an expiry on the running nodes can
 * look like a fault. Example: the Raft state lists s0, and n1 then deletes its copy, which appears short.
 */
import { copyName } from '../../control-plane/copy-key.js';
import { parseSegmentName } from '../../format/layout/names.js';
import type { CopyName } from './orphaned-fence.js';
import type { UnresolvedCopy } from './unresolved-copies.js';

interface BatchError {
  /** For a doubt about the metadata, the name of its segment. */
  readonly path: string;
  readonly code: string;
}

/** The findings for which a run changes no copy. */
export interface Doubts {
  readonly unresolved: readonly UnresolvedCopy[];
  /** The segments in which no copy reaches the seal. */
  readonly unreached: readonly string[];
  readonly errors: readonly BatchError[];
  /** Only for `plan-overrun`, whose exit code they affect. */
  readonly fencedFollowers?: readonly CopyName[];
}

export function hasDoubts({
  unresolved,
  unreached,
  errors,
  fencedFollowers = [],
}: Doubts): boolean {
  return unresolved.length + unreached.length + errors.length + fencedFollowers.length > 0;
}

/** One pass over the metadata and the sizes of all copies. */
export interface BatchReading extends Doubts {
  /** The nodes whose work can disturb the reading. */
  readonly running: readonly string[];
  /** The running nodes, if they serve while other nodes are stopped. */
  readonly peers: readonly string[];
  readonly selected: readonly CopyName[];
  readonly refused: readonly CopyName[];
  /** Every overrun, in this batch or not. */
  readonly overruns: readonly CopyName[];
  /** The segments on disk that look newer than the metadata. */
  readonly newer: readonly string[];
}

const alarmOfCopy = (copy: UnresolvedCopy): string => `${copy.finding} ${copyName(copy)}`;
const alarmOfFence = (copy: CopyName): string => `fenced ${copyName(copy)}`;
const alarmOfUnreached = (segment: string): string => `unreached ${segment}`;
const alarmOfError = ({ code, path }: BatchError): string => `${code} ${path}`;

/** Identifies each finding that the routine work of the running nodes may have caused. */
export function batchAlarms(reading: BatchReading): string[] {
  const { running, peers, selected, refused, unresolved, unreached, errors } = reading;
  const { fencedFollowers = [] } = reading;
  if (running.length === 0) return [];
  // If every node runs, a selected copy is no alarm: operators preview a settle before they stop its node.
  const selectedOnPeers = selected.filter(({ replica }) => peers.includes(replica));
  return [
    ...selectedOnPeers.map((copy) => `selected ${copyName(copy)}`),
    ...refused.map((copy) => `refused ${copyName(copy)}`),
    ...unresolved.filter(({ replica }) => running.includes(replica)).map(alarmOfCopy),
    ...fencedFollowers.filter(({ replica }) => running.includes(replica)).map(alarmOfFence),
    ...unreached.map(alarmOfUnreached),
    ...errors.map(alarmOfError),
  ];
}

/**
 * Returns the doubts of the latest reading that do not count, because the previous reading did not have them.
 * Rereading until no alarm is new would never end on a busy cluster. Example: r0 rolls during one reading, and r1
 * during the next. Each finds a segment that the Raft state does not list yet, and nothing is wrong.
 *
 * Both readings must take the metadata from the running nodes' own Raft state. A snapshot file never catches up.
 */
export function transientDoubts(previous: BatchReading, latest: BatchReading): Doubts {
  const known = new Set(batchAlarms(previous));
  const fresh = new Set(batchAlarms(latest).filter((alarm) => !known.has(alarm)));
  const toSettle = new Set([previous, latest].flatMap(segmentsToSettle));
  const outdatedTopics = topicsNeverListed(previous, latest);
  const isTransient = (alarm: string, segment: string): boolean =>
    fresh.has(alarm) && !toSettle.has(segment);
  const isTransientError = (error: BatchError): boolean => {
    if (!isTransient(alarmOfError(error), error.path)) return false;
    if (error.code === 'EMETADATA') return !outdatedTopics.has(topicOf(error.path));
    // An expiry deletes files while they are read. Routine work causes no other error.
    return error.code === 'ENOENT';
  };
  const fences = latest.fencedFollowers?.filter((copy) =>
    isTransient(alarmOfFence(copy), copy.segment),
  );
  return {
    unresolved: latest.unresolved.filter((copy) => isTransient(alarmOfCopy(copy), copy.segment)),
    unreached: latest.unreached.filter((name) => isTransient(alarmOfUnreached(name), name)),
    errors: latest.errors.filter(isTransientError),
    ...(fences && { fencedFollowers: fences }),
  };
}

/**
 * The segments with an overrun on a stopped node. A doubt about one counts at once, because it can be the only sign
 * that the overrun remains. Example: n3 has overrun s1, and the latest reading skips s1 because a change of its
 * replicas is not committed yet.
 */
function segmentsToSettle({ overruns, running }: BatchReading): string[] {
  return overruns.filter(({ replica }) => !running.includes(replica)).map(({ segment }) => segment);
}

/**
 * The topics with a newer segment that neither reading lists. The cause of their doubts persists, even if the doubted
 * segment changes. Example: s9 is never listed, and the active segment is s4 in one reading and s5 in the next.
 */
function topicsNeverListed(previous: BatchReading, latest: BatchReading): Set<string | undefined> {
  const earlier = new Set(previous.newer);
  return new Set(latest.newer.filter((segment) => earlier.has(segment)).map(topicOf));
}

function topicOf(segment: string): string | undefined {
  return parseSegmentName(segment)?.topic;
}
