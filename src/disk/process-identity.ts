import { hostname } from 'node:os';
import { hasCode, orNull } from '../errors.js';
import type { Disk } from './disk.js';

/** Names one process for good: a pid alone is given out again. What the platform does not tell is `null`. */
export interface ProcessIdentity {
  readonly pid: number;
  /** Clock ticks from the machine's start to the process's. */
  readonly startTime: string | null;
  /** One for each start of the machine. */
  readonly bootId: string | null;
  /** The space that the pid is counted in; containers have their own. */
  readonly pidNamespace: string | null;
  readonly host: string;
}

/** `unknown` for a process of another machine or container, which cannot be looked at from here. */
export type ProcessState = 'alive' | 'dead' | 'unknown';

export function currentProcess(disk: Disk): ProcessIdentity {
  return {
    pid: process.pid,
    startTime: readStatus(disk, process.pid)?.startTime ?? null,
    bootId: readOfProcess(disk, '/proc/sys/kernel/random/boot_id')?.trim() ?? null,
    pidNamespace: pidNamespace(disk),
    host: hostname(),
  };
}

/** The space that this process's number is counted in; `null` where `/proc` does not tell. */
export function pidNamespace(disk: Disk): string | null {
  return orNull(() => disk.readLink('/proc/self/ns/pid'), isGone);
}

/**
 * What is known of the process that took a lock.
 *
 * @param self the process that asks.
 * @param isLocal whether no other machine can work on the files that the lock is for.
 */
export function processState(
  disk: Disk,
  holder: ProcessIdentity,
  self: ProcessIdentity,
  isLocal: () => boolean,
): ProcessState {
  if (holder.host !== self.host) return 'unknown';
  if (holder.bootId !== self.bootId) {
    // The same name can be another machine's, a clone or a container in the same role. Files that are this one's alone
    // were its own before it was started anew, too.
    if (!isLocal()) return 'unknown';
    if (holder.bootId !== null && self.bootId !== null) return 'dead';
  }
  if (holder.pidNamespace !== self.pidNamespace) return 'unknown';
  const status = readStatus(disk, holder.pid);
  if (status && holder.startTime !== null) {
    return status.startTime === holder.startTime && !status.ended ? 'alive' : 'dead';
  }
  // It has ended, or the system hides it.
  if (!answersSignals(holder.pid)) return 'dead';
  return holder.startTime === null ? 'alive' : 'unknown';
}

/** Whether there is a process with this number, as far as this one can see. */
export function answersSignals(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM';
  }
}

interface ProcessStatus {
  readonly startTime: string;
  /** A zombie: it only waits to be counted. */
  readonly ended: boolean;
}

/** `null` if the process has ended, or is hidden from this user. */
function readStatus(disk: Disk, pid: number): ProcessStatus | null {
  const text = orNull(() => readOfProcess(disk, `/proc/${pid}/stat`), isDenied);
  if (text === null) return null;
  // The name stands in brackets and may hold anything; the state follows, and 19 fields on the start time.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const [state = '', startTime = ''] = [fields[0], fields[19]];
  return { startTime, ended: state === 'Z' || state === 'X' };
}

/** Reads a file below a process's `/proc` directory; `null` if the process has gone. */
export function readOfProcess(disk: Disk, path: string): string | null {
  return orNull(() => readPseudoFile(disk, path), isGone);
}

/** Whether an error under `/proc/<pid>` says that the process has ended. */
export const isGone = hasCode('ENOENT', 'ENOTDIR', 'ESRCH');

/** Whether it says that the process is hidden from this user. */
export const isDenied = hasCode('EACCES', 'EPERM');

/** Reads a file that claims to be empty and is made when it is read. */
function readPseudoFile(disk: Disk, path: string): string {
  const fd = disk.open(path, 'read');
  try {
    const bytes = Buffer.alloc(4096);
    return bytes.toString('utf8', 0, disk.read(fd, bytes, 0));
  } finally {
    disk.close(fd);
  }
}
