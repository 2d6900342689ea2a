import { basename, dirname, join } from 'node:path';
import { count } from '../basics/counting.js';
import { isMissing, LockWriteError, RefusedError, SPACE_ADVICE, StorageError } from '../errors.js';
import type { Disk } from './disk.js';
import { bestEffort, removeIfExists } from './durable.js';
import {
  abbreviate,
  currentProcess,
  processState,
  type ProcessIdentity,
} from './process-identity.js';

/*
 * A lock is a symlink whose target identifies the owning process, so the lock and its contents are
 * created atomically. Its name ends in a generation number. The target is shorter than 60 bytes, so
 * ext4 stores it in the inode, and a full volume can be locked.
 *
 * To take over a dead process's lock, a contender creates the next generation, which only one
 * contender can do. It removes the old lock afterwards, so it never removes a lock whose owner it
 * has not checked.
 */
const LOCK_PREFIX = 'malachi-toolkit.lock.';

export const LOCKED = 'ELOCKED';

/** How a file system without symlinks refuses one: FAT and exFAT, SMB, and FUSE. */
const NO_SYMLINK_CODES = new Set(['EPERM', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS']);

/** The longest expiry that fits in the target: three digits in base 36. */
const MAX_EXPIRY_MINUTES = 36 ** 3 - 1;

interface LockHolder extends ProcessIdentity {
  /** For an agent, how long its controller must be silent before the agent releases the lock. */
  readonly expirySeconds?: number | undefined;
}

export interface LogRootLock {
  readonly path: string;
  /** Idempotent. Ignores storage errors: a lock that remains is stale once the process exits. */
  release(): void;
}

/**
 * Locks a log directory against other `malachi` commands that write.
 *
 * @throws RefusedError `ELOCKED` if the lock's owner is alive or cannot be checked.
 */
export function lockLogRoot(
  disk: Disk,
  root: string,
  self: LockHolder = currentProcess(disk),
): LogRootLock {
  return takeLock(disk, root, LOCK_PREFIX, self, 'copy the volume to another file system');
}

export function isLockName(name: string): boolean {
  return name.startsWith(LOCK_PREFIX);
}

/** Describes the holder for which `lockLogRoot` would refuse; `null` if there is none. */
export function heldLock(disk: Disk, root: string): string | null {
  const reasons = listLocks(disk, root, LOCK_PREFIX).map((lock) =>
    whyHeld(disk, root, lock, currentProcess(disk)),
  );
  return reasons.find((reason) => reason !== null) ?? null;
}

/** Fails as `lockLogRoot` would, without taking the lock. */
export function requireUnlocked(disk: Disk, root: string): void {
  const reason = heldLock(disk, root);
  if (reason !== null) throw refused(root, reason);
}

/** Locks a single file. The lock is stored in the same directory. */
export function lockFile(disk: Disk, path: string): LogRootLock {
  const name = basename(path);
  const elsewhere = `write ${name} to another file system`;
  return takeLock(disk, dirname(path), `.${name}.lock.`, currentProcess(disk), elsewhere);
}

/** @param elsewhere what to do if the file system has no symlinks. */
function takeLock(
  disk: Disk,
  root: string,
  prefix: string,
  self: LockHolder,
  elsewhere: string,
): LogRootLock {
  const locks = listLocks(disk, root, prefix);
  for (const lock of locks) refuseIfHeld(disk, root, lock, self);

  const generation = Math.max(0, ...locks.map((lock) => lock.generation)) + 1;
  const path = join(root, `${prefix}${generation}`);
  const text = formatHolder(self);
  make(disk, root, text, path, elsewhere);
  const others = listLocks(disk, root, prefix).filter((lock) => lock.path !== path);
  try {
    for (const lock of others) refuseIfHeld(disk, root, lock, self);
    for (const lock of others) removeIfExists(disk, lock.path);
  } catch (error) {
    bestEffort(() => removeIfExists(disk, path));
    throw error;
  }

  let isHeld = true;
  return {
    path,
    release: () => {
      if (isHeld) bestEffort(() => readLock(disk, path) === text && removeIfExists(disk, path));
      isHeld = false;
    },
  };
}

interface FoundLock {
  readonly path: string;
  readonly generation: number;
}

function listLocks(disk: Disk, root: string, prefix: string): FoundLock[] {
  return disk
    .readDirectory(root)
    .filter(({ name }) => name.startsWith(prefix))
    .map(({ name }) => ({ path: join(root, name), generation: Number(name.slice(prefix.length)) }))
    .filter(({ generation }) => Number.isSafeInteger(generation));
}

function make(disk: Disk, root: string, text: string, path: string, elsewhere: string): void {
  try {
    disk.symbolicLink(text, path);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    if (error.code === 'EEXIST') {
      throw refused(root, 'another run acquired the lock at the same time: run the command again');
    }
    const advice = NO_SYMLINK_CODES.has(error.code)
      ? 'the lock is a symbolic link, which FAT, exFAT and some shared folders do not support. ' +
        `If the directory is writable, ${elsewhere}`
      : (SPACE_ADVICE[error.code] ?? 'check that the directory is writable');
    throw new LockWriteError(
      error.code,
      root,
      `${root}: cannot create the lock (${error.code}), so nothing was changed: ${advice}`,
      { cause: error },
    );
  }
}

function refuseIfHeld(disk: Disk, root: string, lock: FoundLock, self: ProcessIdentity): void {
  const reason = whyHeld(disk, root, lock, self);
  if (reason !== null) throw refused(root, reason);
}

/** Returns `null` if the lock is gone or its holder is dead. */
function whyHeld(disk: Disk, root: string, lock: FoundLock, self: ProcessIdentity): string | null {
  const text = readLock(disk, lock.path);
  if (text === null) return null;
  const shortHolder = parseHolder(text);
  const holder = shortHolder ?? parseJsonHolder(text);
  if (!holder)
    return `${lock.path} is not a valid lock: remove it if no other malachi command is running`;
  // The agent itself releases the lock, so only a holder that is known to run has an expiry.
  const expiry = shortHolder?.expirySeconds
    ? '. The process is the agent of a remote command. If that command has lost its connection, ' +
      `the lock expires ${count(shortHolder.expirySeconds / 60, 'minute')} after the last contact`
    : '';
  const isLocal = (): boolean => disk.isLocal(root);
  switch (processState(disk, holder, shortHolder ? abbreviate(self) : self, isLocal)) {
    case 'dead':
      return null;
    case 'alive':
      return `locked by process ${holder.pid}: wait for it to finish${expiry}`;
    case 'unknown':
      return (
        `locked by process ${holder.pid} on host ${holder.host}, which is not visible from here: ` +
        `wait for it to finish, or remove ${lock.path} if that process has ended`
      );
  }
}

/** Returns the lock's contents; `null` if it is gone, empty if it is not a symlink. */
function readLock(disk: Disk, path: string): string | null {
  try {
    return disk.readLink(path);
  } catch (error) {
    if (isMissing(error)) return null;
    if (error instanceof StorageError && error.code === 'EINVAL') return '';
    throw error;
  }
}

function formatHolder(holder: LockHolder): string {
  const { pid, startTime, bootId, pidNamespace, host } = abbreviate(holder);
  const start = startTime && Number(startTime).toString(36);
  const minutes = Math.ceil((holder.expirySeconds ?? Infinity) / 60);
  const expiry = minutes > MAX_EXPIRY_MINUTES ? '' : minutes.toString(36);
  return [pid, start, bootId, pidNamespace, expiry, host].join(':');
}

/** Returns an abbreviated identity; `null` if the text has another format. */
function parseHolder(text: string): LockHolder | null {
  const fields = /^(\d+):([\da-z]+)?:([\w-]+)?:([\w-]+)?:([\da-z]+)?:([\w.~-]*)$/.exec(text);
  if (!fields) return null;
  const [, pid, start, bootId = null, pidNamespace = null, expiry, host = ''] = fields;
  const startTime = start === undefined ? null : String(parseInt(start, 36));
  const expirySeconds = expiry === undefined ? undefined : parseInt(expiry, 36) * 60;
  return { pid: Number(pid), startTime, bootId, pidNamespace, host, expirySeconds };
}

/** Releases up to 0.3.0 stored the holder as JSON. */
function parseJsonHolder(text: string): ProcessIdentity | null {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null && 'pid' in value && 'host' in value
      ? (value as ProcessIdentity)
      : null;
  } catch {
    // The holder is then unknown, so the lock is never taken over.
    return null;
  }
}

function refused(root: string, reason: string): RefusedError {
  return new RefusedError(LOCKED, `${root}: refused, ${reason}`);
}
