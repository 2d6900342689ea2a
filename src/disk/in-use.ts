/*
 * Prevents writes to the files of a running node. /proc is scanned first, because it identifies the
 * process. If some processes are hidden, file leases are used as well. If neither method can rule
 * out a running node, the operator must confirm with --yes.
 */
import { sleepMs } from '../basics/sleep.js';
import { RefusedError } from '../errors.js';
import type { Disk, OpenFileCheck } from './disk.js';
import { findFileHolders, mayBeNode, type FileHolder, type NamedProcess } from './file-holders.js';
import { checkRaftWals } from './raft-wal.js';
import { logFilesBelow, type WatchedFiles } from './watched-files.js';

/** Processes that do not block a write but should be reported. */
export interface Bystanders {
  /** Processes whose open files could not be inspected. */
  readonly unseen: readonly NamedProcess[];
  /** Read-only `malachi` commands. They detect concurrent changes themselves. */
  readonly reading: readonly FileHolder[];
}

/** How long to wait for a reader to close its files. */
const READER_WAIT_MS = 1000;
const RETRY_INTERVAL_MS = 50;
/** Log directories where the wait timed out. Waiting again for every copy could take hours. */
const timedOutRoots = new Set<string>();

/** A reason not to write. */
interface Blocker {
  readonly error: RefusedError;
  /** The condition may be transient, so the check is retried. */
  readonly isTransient: boolean;
}

/**
 * Checks that no other process has a file of the log directory open, except read-only `malachi`
 * commands.
 *
 * @param assumeUnused proceed if the check is inconclusive.
 * @throws RefusedError `EINUSE` if a file is open, `EUNCHECKED` if the check is inconclusive.
 */
export function requireUnused(
  disk: Disk,
  watchedFiles: WatchedFiles,
  assumeUnused: boolean,
): Bystanders {
  const until = performance.now() + (timedOutRoots.has(watchedFiles.root) ? 0 : READER_WAIT_MS);
  for (;;) {
    const { holders, unseen, visibilityLimit } = findFileHolders(disk, watchedFiles);
    const blindSpot = visibilityLimit ?? whyUnseen(unseen.find(mayBeNode));
    const isAllSeen = blindSpot === null && unseen.length === 0;
    const blocker =
      blockerAmong(holders) ??
      (isAllSeen ? null : blockerFromLeases(disk, watchedFiles, assumeUnused ? null : blindSpot));
    if (!blocker) return { unseen, reading: holders };
    if (!blocker.isTransient) throw blocker.error;
    if (performance.now() > until) {
      timedOutRoots.add(watchedFiles.root);
      throw blocker.error;
    }
    sleepMs(RETRY_INTERVAL_MS);
  }
}

/** Whether there is evidence of a running node. `false` does not prove that the node is stopped. */
export function isNodeRunning(disk: Disk, root: string): boolean {
  const { holders, unseen, visibilityLimit } = findFileHolders(disk, { root });
  if (holders.some(({ role }) => role === 'node' || role === 'writer')) return true;
  return (
    (visibilityLimit !== null || unseen.length > 0) && checkRaftWals(disk, { root }).kind === 'held'
  );
}

function whyUnseen(node: NamedProcess | undefined): string | null {
  if (!node) return null;
  return `process ${node.pid} (${node.name}) may be a Malachi node, but its open files are not visible`;
}

/** Returns the most serious conflict among the visible processes. */
function blockerAmong(holders: readonly FileHolder[]): Blocker | null {
  const harmful = holders.filter(({ role }) => role !== 'toolkit');
  for (const [role, advice] of ADVICE_BY_ROLE) {
    const first = harmful.find((holder) => holder.role === role);
    if (!first) continue;
    const more = harmful.length > 1 ? ` (${harmful.length} processes have files open)` : '';
    const finding = `process ${first.pid} (${first.name}) has ${first.path} open${more}`;
    return inUse(`${finding}: ${advice}`, role === 'reader' || role === 'closed');
  }
  return null;
}

/** Advice for each role, most serious first. */
const ADVICE_BY_ROLE = [
  ['node', 'stop the node first'],
  ['writer', 'stop the process first'],
  ['reader', 'wait for the process to finish'],
  // The process may be a writer that reopens its files, so the scan is repeated.
  ['closed', 'wait for the process to finish'],
] as const;

/**
 * Checks with file leases, for use when some processes are not visible.
 *
 * @param blindSpot why a node could be hidden; `null` to accept an inconclusive result.
 */
function blockerFromLeases(
  disk: Disk,
  watchedFiles: WatchedFiles,
  blindSpot: string | null,
): Blocker | null {
  const { directory } = watchedFiles;
  const writers = findWriters(disk, watchedFiles);
  if (writers.kind === 'held') {
    return inUse(
      `a process that is not visible from here has ${writers.path} open: stop the node first`,
    );
  }
  if (blindSpot === null) return null;
  if (writers.kind === 'unknown') return unchecked(`${blindSpot}, and ${writers.reason}`);
  if (directory === undefined) return null;
  const result = disk.whoHolds([...logFilesBelow(disk, directory, watchedFiles)], 'anybody');
  if (result.kind === 'free') return null;
  const reason =
    result.kind === 'held'
      ? `a process that may be a node is reading ${result.path}`
      : result.reason;
  return unchecked(`${blindSpot}, and ${reason}`, result.kind === 'held');
}

/** The WAL check is cheap, so it is never cached. An open file outranks an unknown result. */
function findWriters(disk: Disk, watchedFiles: WatchedFiles): OpenFileCheck {
  const wals = checkRaftWals(disk, watchedFiles);
  if (wals.kind === 'held') return wals;
  const logs = checkLogFiles(disk, watchedFiles);
  return logs.kind === 'free' ? wals : logs;
}

/** Cached results of slow checks, by log directory, with their expiry times. */
const cachedChecks = new Map<string, { readonly answer: OpenFileCheck; readonly until: number }>();
/** Checks faster than this are not cached. */
const MIN_CACHED_CHECK_MS = 20;
/** Cache a check for this multiple of its duration: one run can change thousands of copies. */
const CACHE_DURATION_FACTOR = 10;

function checkLogFiles(disk: Disk, watchedFiles: WatchedFiles): OpenFileCheck {
  const { root } = watchedFiles;
  const startMs = performance.now();
  const earlier = cachedChecks.get(root);
  if (earlier && startMs < earlier.until) return earlier.answer;
  const result = disk.whoHolds([...logFilesBelow(disk, root, watchedFiles)], 'writers');
  const endMs = performance.now();
  const durationMs = endMs - startMs;
  const isLong = durationMs > MIN_CACHED_CHECK_MS && result.kind === 'free';
  if (isLong)
    cachedChecks.set(root, { answer: result, until: endMs + CACHE_DURATION_FACTOR * durationMs });
  return result;
}

function inUse(reason: string, isTransient = false): Blocker {
  return { error: new RefusedError('EINUSE', `refused, ${reason}`), isTransient };
}

function unchecked(reason: string, isTransient = false): Blocker {
  const advice = 'make sure that the node is stopped, then add --yes';
  return { error: new RefusedError('EUNCHECKED', `refused, ${reason}: ${advice}`), isTransient };
}
