import { hostname } from 'node:os';
import { isError } from '../basics/realms.js';
import { hasCode, orNull } from '../errors.js';
import type { Disk } from './disk.js';

/** Identifies a process even if its PID is reused. Fields that the platform lacks are `null`. */
export interface ProcessIdentity {
  readonly pid: number;
  /** Clock ticks between boot and the start of the process. */
  readonly startTime: string | null;
  /** Changes on every boot. */
  readonly bootId: string | null;
  /** Distinguishes equal PIDs in different containers. */
  readonly pidNamespace: string | null;
  readonly host: string;
}

/** `unknown` if the process cannot be inspected, for example on another host or container. */
export type ProcessState = 'alive' | 'dead' | 'unknown';

export function currentProcess(disk: Disk): ProcessIdentity {
  return {
    pid: process.pid,
    startTime: readStatus(disk, process.pid)?.startTime ?? null,
    bootId: readProcFile(disk, '/proc/sys/kernel/random/boot_id')?.trim() ?? null,
    pidNamespace: pidNamespace(disk),
    host: hostname(),
  };
}

/** Replaces the long fields, which are only compared for equality, with digests of 36 bits or more. */
export function abbreviate(identity: ProcessIdentity): ProcessIdentity {
  const { bootId, pidNamespace, host } = identity;
  // Loaded on demand, because reading commands import this module and rarely meet a lock.
  const { createHash } = process.getBuiltinModule('node:crypto');
  const digest = (text: string, length: number): string =>
    createHash('sha256').update(text).digest('base64url').slice(0, length);
  return {
    ...identity,
    bootId: bootId === null ? null : digest(bootId, 8),
    pidNamespace: pidNamespace === null ? null : digest(pidNamespace, 6),
    host: /^[\w.-]{0,23}$/.test(host)
      ? host
      : `${host.replace(/[^\w.-]/g, '').slice(0, 16)}~${digest(host, 6)}`,
  };
}

/** Returns this process's PID namespace; `null` if `/proc` does not provide it. */
export function pidNamespace(disk: Disk): string | null {
  return orNull(() => disk.readLink('/proc/self/ns/pid'), isGone);
}

/**
 * Determines whether the owner of a lock is still running.
 *
 * @param isLocal whether the locked files are accessible only to this machine.
 */
export function processState(
  disk: Disk,
  holder: ProcessIdentity,
  self: ProcessIdentity,
  isLocal: () => boolean,
): ProcessState {
  if (holder.host !== self.host) return 'unknown';
  if (holder.bootId !== self.bootId) {
    // A clone or container can share the host name. A different boot ID therefore proves a reboot
    // only if the file system is local.
    if (!isLocal()) return 'unknown';
    if (holder.bootId !== null && self.bootId !== null) return 'dead';
  }
  if (holder.pidNamespace !== self.pidNamespace) return 'unknown';
  const status = readStatus(disk, holder.pid);
  if (status && holder.startTime !== null) {
    return status.startTime === holder.startTime && !status.ended ? 'alive' : 'dead';
  }
  // The process has exited or is hidden from /proc.
  if (!processExists(holder.pid)) return 'dead';
  return holder.startTime === null ? 'alive' : 'unknown';
}

/** Whether the PID exists in this namespace. */
export function processExists(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return isError(error) && 'code' in error && error.code === 'EPERM';
  }
}

interface ProcessStatus {
  readonly startTime: string;
  /** The process is a zombie: it has exited but has not been reaped. */
  readonly ended: boolean;
}

/** The fields of `/proc/<pid>/stat`, from the state on; `null` if the process has ended or is hidden. */
export function readStatFields(disk: Disk, pid: number | 'self'): string[] | null {
  const text = orNull(() => readProcFile(disk, `/proc/${pid}/stat`), isDenied);
  // The parenthesised name before the state can contain any character.
  return text === null ? null : text.slice(text.lastIndexOf(')') + 2).split(' ');
}

function readStatus(disk: Disk, pid: number): ProcessStatus | null {
  const fields = readStatFields(disk, pid);
  if (!fields) return null;
  const [state = '', startTime = ''] = [fields[0], fields[19]];
  return { startTime, ended: state === 'Z' || state === 'X' };
}

/** Reads a file below a process's `/proc` directory; `null` if the process has gone. */
export function readProcFile(disk: Disk, path: string): string | null {
  return orNull(() => readPseudoFile(disk, path), isGone);
}

/** Whether an error under `/proc/<pid>` means that the process has exited. */
export const isGone = hasCode('ENOENT', 'ENOTDIR', 'ESRCH');

/** Whether an error under `/proc/<pid>` means that the process is hidden from this user. */
export const isDenied = hasCode('EACCES', 'EPERM');

/** Reads up to 4 KiB of a /proc file. Such files report a size of zero. */
function readPseudoFile(disk: Disk, path: string): string {
  const fd = disk.open(path, 'read');
  try {
    const bytes = Buffer.alloc(4096);
    return bytes.toString('utf8', 0, disk.read(fd, bytes, 0));
  } finally {
    disk.close(fd);
  }
}
