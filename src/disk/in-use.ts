/*
 * Prevents writes to the files of a running node. /proc is scanned first, because it identifies the
 * process. If some processes are hidden, file leases are used as well. If neither method can rule
 * out a running node, the operator must confirm with --assume-stopped. Neither method sees another
 * machine, so that includes every shared file system.
 */
import { join } from 'node:path';
import { DATA_LOSS } from '../basics/next-command.js';
import { ASSUME_STOPPED_RISK, BEFORE_A_STOP } from '../basics/stop-advice.js';
import { sleepMs } from '../basics/sleep.js';
import { RefusedError, isStorageError, orNull } from '../errors.js';
import type { Disk, OpenFileCheck } from './disk.js';
import {
  findFileHolders,
  findNamesake,
  mayBeNode,
  type FileHolder,
  type NamedProcess,
  type ProcessScan,
} from './file-holders.js';
import { forgetInterpreterFailures } from './interpreter.js';
import { sharedFileSystemOf } from './mounts.js';
import { checkRaftWals, hasRaftDirectory, raftWals } from './raft-wal.js';
import { logFilesBelow, type WatchedFiles } from './watched-files.js';

/** Processes that do not block a write but should be reported. */
export interface Bystanders {
  /** Processes whose open files could not be inspected. */
  readonly unseen: readonly NamedProcess[];
  /** File leases could not rule out a writer among them, and the caller has accepted that. */
  readonly isInconclusive: boolean;
  /** Read-only `malachi` commands. They detect concurrent changes themselves. */
  readonly reading: readonly FileHolder[];
}

/** How long to wait for a reader to close its files. */
const READER_WAIT_MS = 1000;
const RETRY_INTERVAL_MS = 50;
/** Log directories where the wait timed out. Waiting again for every copy could take hours. */
const timedOutRoots = new Set<string>();

/** A log directory with at most this many log files gets a full check before every change. */
const SMALL_ROOT_FILES = 64;
/** A full check of a larger log directory is reused for this multiple of its duration. */
const REUSE_FACTOR = 10;
/** The last full check of each large log directory, if it passed. */
const passedChecks = new Map<string, { readonly bystanders: Bystanders; readonly until: number }>();

/** Call this when an operation begins. In a long-lived program, a failure must end only the call that it occurs in. */
export function forgetFailedChecks(): void {
  timedOutRoots.clear();
  forgetInterpreterFailures();
}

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
 * A full check visits every descriptor on the host, and one run can change thousands of copies. If
 * a copy is given and a full check has just passed, only that copy and the Raft WAL are checked again.
 *
 * @param assumeStopped proceed if the check is inconclusive.
 * @throws RefusedError `EINUSE` if a file is open, `EUNCHECKED` if the check is inconclusive.
 */
export function requireUnused(
  disk: Disk,
  watchedFiles: WatchedFiles,
  assumeStopped: boolean,
): Bystanders {
  const { root, directory } = watchedFiles;
  const passed = passedChecks.get(root);
  const isRecent = passed !== undefined && performance.now() < passed.until;
  if (isRecent && directory !== undefined && isCopyFree(disk, directory, watchedFiles))
    return passed.bystanders;
  passedChecks.delete(root);
  const isLarge =
    directory !== undefined && (passed !== undefined || isLargeRoot(disk, watchedFiles));
  const sharedBlocker = assumeStopped ? null : blockerFromSharing(disk, watchedFiles);
  const until = performance.now() + (timedOutRoots.has(root) ? 0 : READER_WAIT_MS);
  for (;;) {
    const startMs = performance.now();
    const { holders, namesake, unseen, visibilityLimit } = findFileHolders(disk, watchedFiles);
    const blindSpot = visibilityLimit ?? whyUnseen(unseen.find(mayBeNode));
    const isAllSeen = blindSpot === null && unseen.length === 0;
    const visibleBlocker = blockerAmong(holders);
    const writers = visibleBlocker || isAllSeen ? null : findWriters(disk, watchedFiles);
    const localBlocker = writers
      ? blockerFromLeases(disk, watchedFiles, writers, assumeStopped ? null : blindSpot)
      : visibleBlocker;
    // A detected node comes first. After that, running as root would not help on a shared file system.
    const isDetected = localBlocker?.error.code === 'EINUSE';
    const namesakeBlocker = assumeStopped ? null : blockerFromNamesake(root, namesake);
    const blocker = isDetected ? localBlocker : (namesakeBlocker ?? sharedBlocker ?? localBlocker);
    const endMs = performance.now();
    if (!blocker) {
      const bystanders = { unseen, isInconclusive: writers?.kind === 'unknown', reading: holders };
      if (isLarge)
        passedChecks.set(root, { bystanders, until: endMs + REUSE_FACTOR * (endMs - startMs) });
      return bystanders;
    }
    if (!blocker.isTransient) throw blocker.error;
    if (endMs > until) {
      timedOutRoots.add(root);
      throw blocker.error;
    }
    sleepMs(RETRY_INTERVAL_MS);
  }
}

/** Whether leases prove that no file of the copy is open, and find no writer of the Raft WAL. */
function isCopyFree(disk: Disk, directory: string, watchedFiles: WatchedFiles): boolean {
  const paths = disk
    .readDirectory(directory)
    .flatMap(({ name, kind, utf8 }) => (kind === 'file' && utf8 ? join(directory, name) : []));
  return (
    disk.whoHolds(paths, 'anybody').kind === 'free' &&
    checkRaftWals(disk, watchedFiles).kind !== 'held'
  );
}

function isLargeRoot(disk: Disk, watchedFiles: WatchedFiles): boolean {
  const files = logFilesBelow(disk, watchedFiles.root, watchedFiles);
  for (let count = 0; count <= SMALL_ROOT_FILES; count++) if (files.next().done) return false;
  return true;
}

export type Activity = 'running' | 'stopped' | 'unknown';

/** Finds out whether a node has its Raft WAL or a file of its log directory open. */
export function observeNode(disk: Disk, watchedFiles: WatchedFiles): Activity {
  const listWals = () => orNull(() => raftWals(disk, watchedFiles).join(), isStorageError);
  const wals = listWals();
  const activity = activityOf(disk, watchedFiles);
  // A node that rotates its WAL during the check seems to have none open.
  return activity === 'running' || listWals() === wals ? activity : activityOf(disk, watchedFiles);
}

function activityOf(disk: Disk, watchedFiles: WatchedFiles): Activity {
  const { holders, unseen, visibilityLimit } = findFileHolders(disk, watchedFiles);
  if (holders.some(({ role }) => role === 'node' || role === 'writer')) return 'running';
  if (visibilityLimit === null && unseen.length === 0) return 'stopped';
  const { kind } = checkRaftWals(disk, watchedFiles);
  if (kind === 'held') return 'running';
  const mayBeHidden = visibilityLimit !== null || unseen.some(mayBeNode);
  return kind === 'unknown' && mayBeHidden ? 'unknown' : 'stopped';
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
  ['node', `the node is running. ${BEFORE_A_STOP}`],
  ['writer', `that process can write to the file, and may be a node. ${BEFORE_A_STOP}`],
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
  writers: OpenFileCheck,
  blindSpot: string | null,
): Blocker | null {
  const { root, directory } = watchedFiles;
  if (writers.kind === 'held') {
    return inUse(
      `a process that is not visible from here has ${writers.path} open: the node may be running. ${BEFORE_A_STOP}`,
    );
  }
  if (blindSpot === null) return null;
  if (writers.kind === 'unknown') return unchecked(root, blindSpot, writers);
  if (directory === undefined) return null;
  const result = disk.whoHolds([...logFilesBelow(disk, directory, watchedFiles)], 'anybody');
  return result.kind === 'free' ? null : unchecked(root, blindSpot, result);
}

/** An open file outranks an unknown result. A denied check outranks other unknown results, because it has a remedy. */
function findWriters(disk: Disk, watchedFiles: WatchedFiles): OpenFileCheck {
  const wals = checkRaftWals(disk, watchedFiles);
  if (wals.kind === 'held') return wals;
  const logs = disk.whoHolds([...logFilesBelow(disk, watchedFiles.root, watchedFiles)], 'writers');
  if (logs.kind === 'held') return logs;
  return logs.kind === 'free' || isDenied(wals) ? wals : logs;
}

function isDenied(check: OpenFileCheck): boolean {
  return check.kind === 'unknown' && check.isDenied === true;
}

function inUse(reason: string, isTransient = false): Blocker {
  return { error: new RefusedError('EINUSE', `refused, ${reason}`), isTransient };
}

function blockerFromNamesake(root: string, namesake: ProcessScan['namesake']): Blocker | null {
  if (!namesake) return null;

  const { pid, name, path } = namesake;
  const error = uncheckedError(
    `${root}: refused, process ${pid} (${name}) writes to ${path}, which has this node's name`,
    'check that this process does not use the log directory',
  );
  return { error, isTransient: false };
}

/** The error with which a change is refused if a node of the same name runs, with its Raft directory elsewhere. */
export function namesakeRefusal(disk: Disk, volumes: readonly WatchedFiles[]): RefusedError | null {
  const withoutRaft = volumes.filter((volume) => !hasRaftDirectory(disk, volume));
  if (withoutRaft.length === 0) return null;

  const found = orNull(() => findNamesake(disk, withoutRaft), isStorageError);
  return found && (blockerFromNamesake(found.root, found.namesake)?.error ?? null);
}

/** A shard can be a mount of its own, so the copy's directory decides once it is known. */
function blockerFromSharing(disk: Disk, { root, directory = root }: WatchedFiles): Blocker | null {
  const error = sharedVolumeRefusal(disk, directory);
  return error && { error, isTransient: false };
}

/** The error with which a change is refused if other machines can mount the directory. */
export function sharedVolumeRefusal(disk: Disk, directory: string): RefusedError | null {
  const name = sharedFileSystemOf(disk, directory);
  if (name === null) return null;
  const cause = `${directory} is on a shared file system (${name}), where a node on another machine cannot be detected`;
  return uncheckedError(`refused, ${cause}`, 'check that no machine runs a node on this volume');
}

function unchecked(
  root: string,
  blindSpot: string,
  check: Exclude<OpenFileCheck, { kind: 'free' }>,
): Blocker {
  const isHeld = check.kind === 'held';
  const reason = isHeld ? `a process that may be a node is reading ${check.path}` : check.reason;
  const safeStep = isDenied(check)
    ? "run malachi as the files' owner or as root (over SSH, use --sudo)"
    : 'check that no node is running on this volume';
  return {
    error: uncheckedError(`${root}: refused, ${blindSpot}, and ${reason}`, safeStep),
    isTransient: isHeld,
  };
}

function uncheckedError(finding: string, safeStep: string): RefusedError {
  return new RefusedError(
    'EUNCHECKED',
    `${finding}: ${safeStep}. ${BEFORE_A_STOP}. ${DATA_LOSS}${ASSUME_STOPPED_RISK}`,
  );
}
