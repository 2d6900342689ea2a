import { StorageError, isStorageError, orNull } from '../errors.js';
import type { Disk, FileStat } from './disk.js';
import { pathExists } from './durable.js';
import { isGone, pidNamespace, readProcFile, isDenied } from './process-identity.js';
import { isRaftWal, mayBeRaftWal } from './raft-wal.js';
import { FilesOfRoot, type WatchedFiles } from './watched-files.js';

export interface NamedProcess {
  readonly pid: number;
  /** The kernel's process name (at most 15 bytes), or `[hidden]` or `[ended]`. */
  readonly name: string;
}

type DescriptorUse = 'writer' | 'reader' | 'toolkit' | 'closed';

/** A process that has a file open. */
export interface FileHolder extends NamedProcess {
  /** The file, as the process sees it. */
  readonly path: string;
  /**
   * - `node`: an Erlang VM in any access mode, or any process that writes to the Raft WAL
   * - `writer`: another program with the file open for writing
   * - `reader`: another program with the file open read-only
   * - `toolkit`: a `malachi` command with the file open read-only
   * - `closed`: a program that closed the file during the scan, so its access mode is unknown
   */
  readonly role: 'node' | DescriptorUse;
}

/** The result of scanning `/proc` for open files. */
export interface ProcessScan {
  readonly holders: readonly FileHolder[];
  /** A process that writes to a WAL for which `mayBeRaftWal` holds. */
  readonly namesake: Omit<FileHolder, 'role'> | null;
  /** Processes that could not be inspected and either run as the files' owner or may be a node. */
  readonly unseen: readonly NamedProcess[];
  /** Why `/proc` may omit some processes; `null` if it lists all of them. */
  readonly visibilityLimit: string | null;
}

/**
 * Finds other processes with open files in a log directory. Files are matched by path and by inode,
 * which covers links, bind mounts and deleted files. Only the watched copy's files are matched
 * under arbitrary names outside the directory.
 */
export function findFileHolders(disk: Disk, watchedFiles: WatchedFiles): ProcessScan {
  const holders: FileHolder[] = [];
  const unseen: NamedProcess[] = [];
  let namesake: ProcessScan['namesake'] = null;
  const visibilityLimit = findVisibilityLimit(disk);
  const files = new FilesOfRoot(disk, watchedFiles);
  // If /proc belongs to another PID namespace, this process has a different PID there.
  const self = Number(orNull(() => disk.readLink('/proc/self'), isGone) ?? process.pid);
  const pids = listProcesses(disk);
  const kernelThreads = listKernelThreads(disk, pids);
  for (const pid of pids) {
    if (pid === self || kernelThreads.has(pid)) continue;
    try {
      const holder = findHolder(disk, pid, files, watchedFiles);
      if (holder?.role === 'namesake') namesake ??= holder;
      else if (holder) holders.push(holder);
    } catch (error) {
      // Failing to inspect another process is not fatal.
      if (!(error instanceof StorageError)) throw error;
      const uninspected = { pid, name: processName(disk, pid) };
      const { user, parent } = userAndParentOf(disk, pid);
      // Ignore our own helper processes.
      if (parent === self) continue;
      if (mayBeNode(uninspected) || files.isOwner(user)) unseen.push(uninspected);
    }
  }
  return { holders, namesake, unseen, visibilityLimit };
}

/**
 * Finds only the `namesake` of `findFileHolders`, for any of several log directories. One pass serves all of them, and
 * examines no file but a WAL, so that a dry run stays cheap.
 */
export function findNamesake(
  disk: Disk,
  volumes: readonly WatchedFiles[],
): { readonly root: string; readonly namesake: Namesake } | null {
  const pids = listProcesses(disk);
  const kernelThreads = listKernelThreads(disk, pids);
  for (const pid of pids) {
    if (pid === process.pid || kernelThreads.has(pid)) continue;

    const directory = `/proc/${pid}/fd`;
    for (const { name } of orNull(() => disk.readDirectory(directory), isStorageError) ?? []) {
      const path = orNull(() => disk.readLink(`${directory}/${name}`), isStorageError);
      if (path === null) continue;

      const volume = volumes.find((watched) => mayBeRaftWal(disk, watched, pid, path));
      const namesake = volume && orNull(() => namesakeAt(disk, pid, name, path), isStorageError);
      if (namesake) return { root: volume.root, namesake };
    }
  }
  return null;
}

function namesakeAt(disk: Disk, pid: number, descriptor: string, path: string): Namesake | null {
  if (useOf(disk, pid, descriptor, path) !== 'writer') return null;
  return { pid, name: processName(disk, pid), path, role: 'namesake' };
}

/** The host's initial PID namespace, from which all processes are visible. */
const FIRST_PID_NAMESPACE = 'pid:[4026531836]';

function findVisibilityLimit(disk: Disk): string | null {
  const namespace = pidNamespace(disk);
  if (namespace === null) return 'this system does not show which files are open';
  if (namespace !== FIRST_PID_NAMESPACE) return 'processes outside this container are not visible';
  // PID 1 belongs to root. If it is visible, /proc does not hide other users' processes.
  return pathExists(disk, '/proc/1') ? null : 'processes of other users are not visible';
}

/** Malachi nodes run in the Erlang VM (BEAM). */
const NODE_PROGRAM = /^beam\b/;
/** Names reported for a hidden process and for one that has exited. */
const HIDDEN = '[hidden]';
const ENDED = '[ended]';

/** Matches by name regardless of user, because a node can use files that it does not own. */
export function mayBeNode({ name }: NamedProcess): boolean {
  return NODE_PROGRAM.test(name) || name === HIDDEN;
}

function listProcesses(disk: Disk): number[] {
  const entries = orNull(() => disk.readDirectory('/proc'), isGone) ?? [];
  return entries.map(({ name }) => Number(name)).filter(Number.isSafeInteger);
}

/** The parent of all kernel threads. In a container, this PID is an ordinary process. */
const KTHREADD = 2;

/**
 * Kernel threads have no descriptors, and are most of the processes on a server. The result may be
 * incomplete: not every kernel lists children, and only the start of a long list is read.
 */
function listKernelThreads(disk: Disk, pids: readonly number[]): Set<number> {
  const read = (name: string): string | null =>
    orNull(() => readProcFile(disk, `/proc/${KTHREADD}/${name}`), isStorageError);
  if (!pids.includes(KTHREADD) || !read('stat')?.startsWith(`${KTHREADD} (kthreadd) S 0 `))
    return new Set();
  // A space follows each PID, so the last field is empty or truncated.
  const children = read(`task/${KTHREADD}/children`)?.split(' ').slice(0, -1) ?? [];
  return new Set([KTHREADD, ...children.map(Number)]);
}

/** Devices that nearly every process has open. */
const DEVICE = /^\/dev\/(?:null|zero|u?random|tty|pts\/)/;

type Namesake = Omit<FileHolder, 'role'> & { readonly role: 'namesake' };

/** Returns the process's riskiest use of the files; `null` if it has none open or has exited. */
function findHolder(
  disk: Disk,
  pid: number,
  files: FilesOfRoot,
  watched: WatchedFiles,
): FileHolder | Namesake | null {
  const directory = `/proc/${pid}/fd`;
  const descriptors = orNull(() => disk.readDirectory(directory), isGone) ?? [];
  let holder: FileHolder | null = null;
  let namesake: Namesake | null = null;
  for (const { name: number } of descriptors) {
    const link = `${directory}/${number}`;
    const path = orNull(() => disk.readLink(link), isGone);
    if (path === null || !path.startsWith('/') || DEVICE.test(path)) continue;
    const stat = (): FileStat | null => statOf(disk, link);
    const isWal = isRaftWal(disk, watched, path, stat);
    const isWatched = files.has(path, stat);
    if (!isWal && !isWatched) {
      if (mayBeRaftWal(disk, watched, pid, path)) namesake ??= namesakeAt(disk, pid, number, path);
      continue;
    }

    const name = processName(disk, pid);
    if (isWatched && NODE_PROGRAM.test(name)) return { pid, name, path, role: 'node' };
    const use = useOf(disk, pid, number, path);
    if (use === 'writer') return { pid, name, path, role: isWal ? 'node' : use };
    // Reading the WAL does not conflict with a change to the log directory.
    if (!isWatched && use !== 'closed') continue;
    if (use === 'toolkit') holder ??= { pid, name: commandOf(disk, pid) ?? name, path, role: use };
    else holder = { pid, name, path, role: use };
  }
  return holder ?? namesake;
}

/** O_ACCMODE and O_NONBLOCK, as shown in /proc/PID/fdinfo. */
const ACCESS_MODE = 0o3;
const O_NONBLOCK = 0o4000;

/**
 * Classifies a descriptor that was open on `path`. The process can close the descriptor and reuse
 * its number at any time, so the flags count only if they are equal before and after the path is
 * confirmed.
 */
function useOf(disk: Disk, pid: number, descriptor: string, path: string): DescriptorUse {
  const use = useByFlags(disk, pid, descriptor);
  const current = orNull(() => disk.readLink(`/proc/${pid}/fd/${descriptor}`), isGone);
  return current === path && useByFlags(disk, pid, descriptor) === use ? use : 'closed';
}

/**
 * Every release of `malachi` reads with O_NONBLOCK and nodes never do. Nothing else distinguishes
 * `malachi` from other Node.js programs. An open descriptor with unreadable flags counts as a writer.
 */
function useByFlags(disk: Disk, pid: number, descriptor: string): DescriptorUse {
  const read = (): string => readProcFile(disk, `/proc/${pid}/fdinfo/${descriptor}`) ?? ENDED;
  const text = orNull(read, isStorageError);
  if (text === ENDED) return 'closed';
  const octal = text?.match(/^flags:\s*([0-7]+)/m)?.[1];
  if (octal === undefined) return 'writer';
  const flags = Number.parseInt(octal, 8);
  if ((flags & ACCESS_MODE) !== 0) return 'writer';
  return flags & O_NONBLOCK ? 'toolkit' : 'reader';
}

/** Returns a name such as `malachi scrub` from the command line; `null` for other programs. */
function commandOf(disk: Disk, pid: number): string | null {
  const line = orNull(() => readProcFile(disk, `/proc/${pid}/cmdline`), isStorageError);
  if (line === null) return null;
  const words = line.split('\0');
  const at = words.findIndex((word) => /(?:^|\/)malachi(?:\.[cm]?js)?$/.test(word));
  return at < 0 ? null : ['malachi', ...words.slice(at + 1, at + 2)].join(' ').trim();
}

function processName(disk: Disk, pid: number): string {
  const read = (): string => readProcFile(disk, `/proc/${pid}/comm`)?.trim() ?? ENDED;
  return orNull(read, isStorageError) ?? HIDDEN;
}

/** Returns a process's effective UID and parent PID; `null` if it has exited or is hidden. */
function userAndParentOf(disk: Disk, pid: number): Record<'user' | 'parent', number | null> {
  const status = orNull(() => readProcFile(disk, `/proc/${pid}/status`), isStorageError);
  const numberIn = (line: RegExp): number | null => {
    const text = status?.match(line)?.[1];
    return text === undefined ? null : Number(text);
  };
  return { user: numberIn(/^Uid:\s+\d+\s+(\d+)/m), parent: numberIn(/^PPid:\s+(\d+)/m) };
}

function statOf(disk: Disk, path: string): FileStat | null {
  return orNull(
    () => disk.stat(path),
    (error) => isGone(error) || isDenied(error),
  );
}
