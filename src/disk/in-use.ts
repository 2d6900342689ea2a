import { sleepMs } from '../basics/sleep.js';
import { RefusedError } from '../errors.js';
import type { Disk, HeldAnswer } from './disk.js';
import { findFileHolders, mayBeNode, type FileHolder, type NamedProcess } from './file-holders.js';
import { checkRaftWals } from './raft-wal.js';
import { logFilesBelow, type WatchedFiles } from './watched-files.js';

/** Processes that do not keep a run from its work, and are worth a note. */
export interface Bystanders {
  /** Those that could not be looked at, and are no node's by their name. */
  readonly unseen: readonly NamedProcess[];
  /** Commands of this toolkit that read: they see a file change, as they would under a node. */
  readonly reading: readonly FileHolder[];
}

/** Whoever reads a file may be done with it soon. */
const READER_WAIT_MS = 1000;
const LOOK_AGAIN_MS = 50;
/** Log roots of which somebody went on reading: to wait again for each of thousands of copies would take hours. */
const inVain = new Set<string>();

/** Why files are not to be touched. */
interface Obstacle {
  readonly error: RefusedError;
  /** It may pass by itself. */
  readonly passes: boolean;
}

/**
 * Refuses to go on while another process has a file of a log root open, unless it is one of this toolkit that reads.
 *
 * @param assumeUnused go on where that cannot be told.
 * @throws RefusedError `EINUSE` naming the process; `EUNCHECKED` if it cannot be told.
 */
export function requireUnused(
  disk: Disk,
  watchedFiles: WatchedFiles,
  assumeUnused: boolean,
): Bystanders {
  const until = performance.now() + (inVain.has(watchedFiles.root) ? 0 : READER_WAIT_MS);
  for (;;) {
    const { holders, unseen, blindness } = findFileHolders(disk, watchedFiles);
    const blindSpot = blindness ?? whyUnseen(unseen.find(mayBeNode));
    const isAllSeen = blindSpot === null && unseen.length === 0;
    const obstacle =
      obstacleAmong(holders) ??
      (isAllSeen ? null : obstacleByKernel(disk, watchedFiles, assumeUnused ? null : blindSpot));
    if (!obstacle) return { unseen, reading: holders };
    if (!obstacle.passes) throw obstacle.error;
    if (performance.now() > until) {
      inVain.add(watchedFiles.root);
      throw obstacle.error;
    }
    sleepMs(LOOK_AGAIN_MS);
  }
}

/** Whether there is evidence of a running node. `false` does not prove that the node is stopped. */
export function isNodeRunning(disk: Disk, root: string): boolean {
  const { holders, unseen, blindness } = findFileHolders(disk, { root });
  if (holders.some(({ role }) => role === 'node' || role === 'writer')) return true;
  return (blindness !== null || unseen.length > 0) && checkRaftWals(disk, root).kind === 'held';
}

function whyUnseen(node: NamedProcess | undefined): string | null {
  if (!node) return null;
  return `process ${node.pid} (${node.name}) may be a node's, and which files it has open cannot be seen`;
}

/** What the processes that were seen say. */
function obstacleAmong(holders: readonly FileHolder[]): Obstacle | null {
  const harmful = holders.filter(({ role }) => role !== 'toolkit');
  for (const [role, way] of WAYS) {
    const first = harmful.find((holder) => holder.role === role);
    if (!first) continue;
    const more = harmful.length > 1 ? `, as have ${harmful.length - 1} more` : '';
    const finding = `process ${first.pid} (${first.name}) has ${first.path} open${more}`;
    return inUse(`${finding}: ${way}`, role === 'reader');
  }
  return null;
}

/** What to do about each, the worst first. */
const WAYS = [
  ['node', 'stop the node first'],
  ['writer', 'end it first'],
  ['reader', 'wait for its end'],
] as const;

/**
 * What the kernel says, where not every process can be seen.
 *
 * @param blindSpot why a node may be among those that are not; `null` if that need not be known.
 */
function obstacleByKernel(
  disk: Disk,
  watchedFiles: WatchedFiles,
  blindSpot: string | null,
): Obstacle | null {
  const { directory } = watchedFiles;
  const writers = findWriters(disk, watchedFiles);
  if (writers.kind === 'held') {
    return inUse(
      `a process that is not seen from here has ${writers.path} open: stop the node first`,
    );
  }
  if (blindSpot === null) return null;
  if (writers.kind === 'unknown') return unchecked(`${blindSpot}, and ${writers.reason}`);
  if (directory === undefined) return null;
  const answer = disk.whoHolds([...logFilesBelow(disk, directory, watchedFiles)], 'anybody');
  if (answer.kind === 'free') return null;
  const reason =
    answer.kind === 'held' ? `one of them reads ${answer.path}, a node maybe` : answer.reason;
  return unchecked(`${blindSpot}, and ${reason}`, answer.kind === 'held');
}

/** The WAL check is cheap, so it is never cached. An open file outranks an unknown result. */
function findWriters(disk: Disk, watchedFiles: WatchedFiles): HeldAnswer {
  const wals = checkRaftWals(disk, watchedFiles.root);
  if (wals.kind === 'held') return wals;
  const logs = askAboutRoot(disk, watchedFiles);
  return logs.kind === 'free' ? wals : logs;
}

/** Answers about large log roots, which take long: when each was given, and until when it counts. */
const answers = new Map<string, { readonly answer: HeldAnswer; readonly until: number }>();
/** A log root that is asked about in less time than this is asked about whenever it is due. */
const SHORT_MS = 20;
/** So many times as long as it took, an answer about a whole log root counts: copies follow each other by the thousand. */
const LASTS_TIMES = 10;

function askAboutRoot(disk: Disk, watchedFiles: WatchedFiles): HeldAnswer {
  const { root } = watchedFiles;
  const startMs = performance.now();
  const earlier = answers.get(root);
  if (earlier && startMs < earlier.until) return earlier.answer;
  const answer = disk.whoHolds([...logFilesBelow(disk, root, watchedFiles)], 'writers');
  const endMs = performance.now();
  const durationMs = endMs - startMs;
  const isLong = durationMs > SHORT_MS && answer.kind === 'free';
  if (isLong) answers.set(root, { answer, until: endMs + LASTS_TIMES * durationMs });
  return answer;
}

function inUse(reason: string, passes = false): Obstacle {
  return { error: new RefusedError('EINUSE', `refused, ${reason}`), passes };
}

function unchecked(reason: string, passes = false): Obstacle {
  const way = 'make sure that the node is stopped, then add --yes';
  return { error: new RefusedError('EUNCHECKED', `refused, ${reason}: ${way}`), passes };
}
