import * as fs from 'node:fs';
import { constants } from 'node:os';
import { resolve, dirname } from 'node:path';
import { getSystemErrorMap, getSystemErrorName } from 'node:util';
import { isError } from '../basics/realms.js';
import { SPACE_ADVICE, StorageError } from '../errors.js';
import { birthTimeOf } from './birth-times.js';
import { confinedDisk, confinement } from './confined-disk.js';
import type {
  DirectoryEntry,
  Disk,
  FileKind,
  FileStat,
  OpenMode,
  OpenFileCheck,
  HeldBy,
} from './disk.js';
import { isLocalFileSystem, sharedFileSystem, storageKind, usableBlocks } from './file-systems.js';
import { askInterpreter, childProcess } from './interpreter.js';
import { isMountedElsewhere, realPath } from './real-path.js';

const { O_RDONLY, O_RDWR, O_WRONLY, O_CREAT, O_EXCL, O_NOFOLLOW, O_NONBLOCK } = fs.constants;
const { W_OK, X_OK } = fs.constants;

const FLAGS: Record<OpenMode, number> = {
  read: O_RDONLY | O_NONBLOCK,
  write: O_RDWR | O_NOFOLLOW | O_NONBLOCK,
  create: O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW,
};

/** The path of each open descriptor, for error messages. */
const openPaths = new Map<number, string>();

const systemDisk: Disk = {
  open: (path, mode, permissions = 0o600) => {
    const fd = withStorageError(path, () => openWaitingForLease(path, FLAGS[mode], permissions));
    openPaths.set(fd, path);
    return fd;
  },
  close: (fd) => {
    withStorageError(fd, () => fs.closeSync(fd));
    openPaths.delete(fd);
  },
  read: (fd, target, position) =>
    withStorageError(fd, () => fs.readSync(fd, target, 0, target.length, position)),
  write: (fd, source, position) =>
    withStorageError(fd, () => fs.writeSync(fd, source, 0, source.length, position)),
  truncate: (fd, size) => withStorageError(fd, () => fs.ftruncateSync(fd, size)),
  changeOwner: (fd, ownerId, groupId) =>
    withStorageError(fd, () => fs.fchownSync(fd, ownerId, groupId)),
  changeMode: (fd, mode) => withStorageError(fd, () => fs.fchmodSync(fd, mode)),
  copyAccessList: (model, fd) => withStorageError(fd, () => copyAccessList(model, fd)),
  sync: (fd) => withStorageError(fd, () => fs.fsyncSync(fd)),
  syncDirectory: (path) =>
    withStorageError(path, () => {
      const fd = fs.openSync(path, O_RDONLY);
      try {
        fs.fsyncSync(fd);
      } finally {
        fs.closeSync(fd);
      }
    }),
  stat: (path) => withStorageError(path, () => toStat(fs.statSync(path, { bigint: true }))),
  lstat: (path) => withStorageError(path, () => toStat(fs.lstatSync(path, { bigint: true }))),
  fstat: (fd) => withStorageError(fd, () => toStat(fs.fstatSync(fd, { bigint: true }))),
  readDirectory: (path) => withStorageError(path, () => listAscii(path) ?? listAsBytes(path)),
  someNames: (path, count) => withStorageError(path, () => firstNames(path, count)),
  realPath: (path) => withStorageError(path, () => realPath(path)),
  isMountedElsewhere: (path) => withStorageError(path, () => isMountedElsewhere(path)),
  readLink: (path) => withStorageError(path, () => fs.readlinkSync(path)),
  symbolicLink: (target, path) => withStorageError(path, () => fs.symlinkSync(target, path)),
  rename: (from, to) => withStorageError(from, () => fs.renameSync(from, to)),
  unlink: (path) => withStorageError(path, () => fs.unlinkSync(path)),
  makeDirectory: (path, permissions = 0o700) =>
    withStorageError(path, () => fs.mkdirSync(path, permissions)),
  removeDirectory: (path) => withStorageError(path, () => fs.rmdirSync(path)),
  freeBytes: (path, user) => withStorageError(path, () => freeBytes(path, user)),
  isLocal: (path) => withStorageError(path, () => isLocalFileSystem(path)),
  checkWritable: (path) =>
    withStorageError(path, () =>
      fs.accessSync(path, fs.statSync(path).isDirectory() ? W_OK | X_OK : W_OK),
    ),
  sharedFileSystem: (path) => withStorageError(path, () => sharedFileSystem(path)),
  storageKind: (path) => withStorageError(path, () => storageKind(path)),
  // The interpreter keeps the working directory in which it was started.
  whoHolds: (paths, by) =>
    paths[0] === undefined
      ? { kind: 'free' }
      : withStorageError(paths[0], () =>
          checkLeases(
            paths.map((path) => resolve(path)),
            by,
          ),
        ),
};

/** The real file system. */
export const nodeDisk: Disk =
  confinement === undefined ? systemDisk : confinedDisk(systemDisk, confinement);

/**
 * statfs counts free space in fragments, but Node 26.0 only exposes the block size. The two are equal
 * on local file systems. On virtiofs and FUSE a block can be hundreds of times larger.
 */
function freeBytes(path: string, user?: 'self' | 'any'): number {
  const stats = fs.statfsSync(path);
  const { blocks, bavail, bsize, files, ffree } = stats;
  if (user !== undefined && files > 0 && ffree === 0) return 0;
  // ramfs and an unlimited tmpfs report no size. Unlike Infinity, this value survives JSON.
  if (blocks === 0) return Number.MAX_SAFE_INTEGER;
  if (process.platform !== 'linux' || isLocalFileSystem(path))
    return (user === 'any' ? bavail : usableBlocks(stats)) * bsize;
  const { stdout } = childProcess().spawnSync('stat', ['-f', '-c', '%S', '--', path]);
  return bavail * (Number(String(stdout)) || bsize);
}

function copyAccessList(model: string, fd: number): void {
  const path = openPaths.get(fd);
  if (process.platform !== 'linux' || path === undefined) return;
  // Use absolute paths: the helper's working directory may differ from ours.
  const result = askInterpreter('acl', [resolve(model), resolve(path)]);
  const errno = result.kind === 'unavailable' ? -constants.errno.ENOSYS : -Number(result.line);
  if (errno < 0) throw Object.assign(new Error(path), { errno, code: getSystemErrorName(errno) });
}

/**
 * A non-blocking open fails with EAGAIN while another process has a lease. Retry in blocking mode,
 * since the lease is soon released or broken.
 */
function openWaitingForLease(path: string, flags: number, permissions: number): number {
  try {
    return fs.openSync(path, flags, permissions);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error;
    return fs.openSync(path, flags & ~O_NONBLOCK, permissions);
  }
}

/** Linux errors that Node.js reports as "Unknown system error". */
const UNNAMED_ERRORS: [number, [string, string]][] = [
  [-74, ['EBADMSG', 'bad message']],
  [-117, ['EUCLEAN', 'structure needs cleaning']],
  [-122, ['EDQUOT', 'disk quota exceeded']],
];

let errorTexts: ReturnType<typeof getSystemErrorMap> | undefined;

function withStorageError<T>(subject: string | number, call: () => T): T {
  // A missing file is routine, and its stack traces would cost more than the system call.
  const { stackTraceLimit } = Error;
  Reflect.set(Error, 'stackTraceLimit', 0);
  try {
    return call();
  } catch (error) {
    if (isError(error) && 'code' in error && typeof error.code === 'string') {
      const path = typeof subject === 'string' ? subject : (openPaths.get(subject) ?? 'a file');
      // Cached because rebuilding the map costs more than the failed system call.
      errorTexts ??= new Map([
        ...(process.platform === 'linux' ? UNNAMED_ERRORS : []),
        ...getSystemErrorMap(),
      ]);
      const [code, text] = errorTexts.get(Number('errno' in error && error.errno)) ?? [error.code];
      const failure = text === undefined ? error.message : `${path}: ${text} (${code})`;
      const advice = SPACE_ADVICE[code];
      throw new StorageError(code, path, advice ? `${failure}: ${advice}` : failure, {
        cause: error,
      });
    }
    throw error;
  } finally {
    Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
  }
}

interface Kinded {
  isFile(): boolean;
  isDirectory(): boolean;
  isSymbolicLink(): boolean;
}

interface ListedEntry {
  readonly name: Buffer;
  readonly kinded: Kinded;
}

const NOT_ASCII = /[\u0080-\uffff]/;

/** Fast path without a buffer per name; `null` if a name is not ASCII or an entry vanished. */
function listAscii(path: string): DirectoryEntry[] | null {
  try {
    const entries = fs.readdirSync(path, { withFileTypes: true });
    if (entries.some(({ name }) => NOT_ASCII.test(name))) return null;
    return entries
      .map((entry) => ({ name: entry.name, kind: kindOf(entry), utf8: true }))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  } catch (error) {
    if (isVanishedEntry(error)) return null;
    throw error;
  }
}

function listAsBytes(path: string): DirectoryEntry[] {
  return listDirectory(path)
    .sort((a, b) => Buffer.compare(a.name, b.name))
    .map(toEntry);
}

function listDirectory(path: string): ListedEntry[] {
  try {
    const entries = fs.readdirSync(path, { withFileTypes: true, encoding: 'buffer' });
    return entries.map((entry) => ({ name: entry.name, kinded: entry }));
  } catch (error) {
    if (!isVanishedEntry(error)) throw error;
    return listOneByOne(path);
  }
}

function firstNames(path: string, count: number): string[] {
  const directory = fs.opendirSync(path, { bufferSize: count });
  try {
    const names: string[] = [];
    for (let entry; names.length < count && (entry = directory.readSync());) names.push(entry.name);
    return names;
  } finally {
    directory.closeSync();
  }
}

/**
 * Whether a listing failed because an entry vanished, such as a process in /proc. This happens when
 * the file system reports no entry types and Node.js has to lstat each entry.
 */
function isVanishedEntry(error: unknown): boolean {
  const { code, syscall } = error as NodeJS.ErrnoException;
  return code === 'ENOENT' && syscall === 'lstat';
}

function listOneByOne(path: string): ListedEntry[] {
  return fs.readdirSync(path, { encoding: 'buffer' }).flatMap((name) => {
    const entry = Buffer.concat([Buffer.from(`${path}/`), name]);
    const stats = fs.lstatSync(entry, { throwIfNoEntry: false });
    return stats ? [{ name, kinded: stats }] : [];
  });
}

function kindOf(thing: Kinded): FileKind {
  if (thing.isFile()) return 'file';
  if (thing.isDirectory()) return 'directory';
  return thing.isSymbolicLink() ? 'link' : 'other';
}

function toStat(stats: fs.BigIntStats): FileStat {
  return {
    kind: kindOf(stats),
    size: Number(stats.size),
    mtimeNs: stats.mtimeNs,
    identity: `${stats.dev}:${stats.ino}`,
    ctimeNs: stats.ctimeNs,
    birthNs: birthTimeOf(stats),
    ownerId: Number(stats.uid),
    groupId: Number(stats.gid),
    permissions: Number(stats.mode) & 0o7777,
    linkCount: Number(stats.nlink),
  };
}

function toEntry({ name: bytes, kinded }: ListedEntry): DirectoryEntry {
  const name = bytes.toString('utf8');
  return { name, kind: kindOf(kinded), utf8: Buffer.from(name, 'utf8').equals(bytes) };
}

/*
 * Detects open files across containers and users. The kernel grants a lease (fcntl F_SETLEASE) only
 * if no other process has the file open in a conflicting mode.
 *
 * The lease is released immediately. If it were kept during a change, a process opening the file
 * would block and then receive the old, replaced inode.
 */

/** Checks the files in order and reports the first that is open. */
function checkLeases(paths: readonly string[], by: HeldBy): OpenFileCheck {
  if (process.platform !== 'linux') {
    return { kind: 'unknown', reason: 'the check for open files requires Linux' };
  }
  const directories = new Set(paths.map((path) => dirname(path)));
  if (![...directories].every(isLocalFileSystem)) {
    return { kind: 'unknown', reason: 'the file system may be shared with other machines' };
  }
  const result = askInterpreter(by, paths);
  if (result.kind === 'unavailable') return checkFailed(result.reason);
  return parseResponse(paths, result.line) ?? checkFailed('the helper sent an invalid response');
}

function checkFailed(cause: string): OpenFileCheck {
  return { kind: 'unknown', reason: `the check for open files failed because ${cause}` };
}

function parseResponse(paths: readonly string[], text: string): OpenFileCheck | null {
  const [heldAt, unknownAt, errno] = text.split(' ').map(Number);
  if (heldAt === undefined || unknownAt === undefined || errno === undefined) return null;
  const path = paths[heldAt];
  if (path !== undefined) return { kind: 'held', path };
  const at = paths[unknownAt];
  if (at === undefined) return { kind: 'free' };
  if (errno === constants.errno.EACCES) {
    const reason = `this user is not permitted to check whether ${at} is open (EACCES)`;
    return { kind: 'unknown', reason, isDenied: true };
  }
  return {
    kind: 'unknown',
    reason: `the kernel could not check whether ${at} is open (${errnoName(errno)})`,
  };
}

/** Unlike `getSystemErrorName`, also knows the errors that libuv lacks, such as `ENOLCK`. */
function errnoName(errno: number): string {
  const known = Object.entries(constants.errno).find(([, number]) => number === errno);
  const [name] = known ?? new Map(UNNAMED_ERRORS).get(-errno) ?? [`errno ${errno}`];
  return name;
}
