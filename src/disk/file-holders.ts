import { join } from 'node:path';
import { StorageError, isStorageError, orNull } from '../errors.js';
import type { Disk, FileStat } from './disk.js';
import { isThere } from './durable.js';
import { isGone, pidNamespace, readOfProcess, isDenied } from './process-identity.js';
import { isRaftWal } from './raft-wal.js';
import { FilesOfRoot, type WatchedFiles } from './watched-files.js';

export interface NamedProcess {
  readonly pid: number;
  /** The program's name as the kernel has it, 15 bytes at most; of one that is hidden, in brackets, that it is. */
  readonly name: string;
}

/** A process that has a file open. */
export interface FileHolder extends NamedProcess {
  /** The file, as the process sees it. */
  readonly path: string;
  /**
   * - `node`: an Erlang VM in any access mode, or any process that writes to the Raft WAL
   * - `writer`: another program, which can write to it
   * - `reader`: another program, which reads
   * - `toolkit`: a command of this toolkit, which reads
   */
  readonly role: 'node' | 'writer' | 'reader' | 'toolkit';
}

/** What `/proc` shows of the processes that have files open. */
export interface SeenProcesses {
  readonly holders: readonly FileHolder[];
  /** Processes that could not be looked at, and may hold such a file: its owner's, and whatever may be a node. */
  readonly unseen: readonly NamedProcess[];
  /** Why there may be processes that are not shown at all; `null` if there are none. */
  readonly blindness: string | null;
}

/**
 * Which other processes have a file of a log root open. A file counts by its path and by what it is, so that links, bind
 * mounts and deleted files are found too; by a name outside of the root, only where it is the copy's.
 */
export function findFileHolders(disk: Disk, watchedFiles: WatchedFiles): SeenProcesses {
  const holders: FileHolder[] = [];
  const unseen: NamedProcess[] = [];
  const blindness = whyBlind(disk);
  const files = new FilesOfRoot(disk, watchedFiles);
  // Where `/proc` is of another container, this process has another number there.
  const self = Number(orNull(() => disk.readLink('/proc/self'), isGone) ?? process.pid);
  for (const pid of listProcesses(disk)) {
    if (pid === self) continue;
    try {
      const holder = findHolder(disk, pid, files, watchedFiles.root);
      if (holder) holders.push(holder);
    } catch (error) {
      // Whatever the system says of another process's files, it is no failure of this work.
      if (!(error instanceof StorageError)) throw error;
      const stranger = { pid, name: processName(disk, pid) };
      const { user, parent } = familyOf(disk, pid);
      // What this process has started itself, it knows.
      if (parent === self) continue;
      if (mayBeNode(stranger) || files.isOwner(user)) unseen.push(stranger);
    }
  }
  return { holders, unseen, blindness };
}

/** The space of process numbers that a machine starts with, in which all its processes can be seen. */
const FIRST_PID_NAMESPACE = 'pid:[4026531836]';

function whyBlind(disk: Disk): string | null {
  const namespace = pidNamespace(disk);
  if (namespace === null) return 'this system does not show which files are open';
  if (namespace !== FIRST_PID_NAMESPACE) return 'processes outside of this container are not seen';
  // The first process is root's: whoever sees it sees all.
  return isThere(disk, '/proc/1') ? null : 'processes of other users are not seen';
}

/** A node's process: it runs in the Erlang virtual machine. */
const NODE_PROGRAM = /^beam\b/;
/** What stands for a name that the system hides, and for that of a process that has ended. */
const HIDDEN = '[hidden]';
const ENDED = '[ended]';

/** A node counts by its name, whoever runs it: it reads and writes files of another user too. */
export function mayBeNode({ name }: NamedProcess): boolean {
  return NODE_PROGRAM.test(name) || name === HIDDEN;
}

function listProcesses(disk: Disk): number[] {
  const entries = orNull(() => disk.readDirectory('/proc'), isGone) ?? [];
  return entries.map(({ name }) => Number(name)).filter(Number.isSafeInteger);
}

/** What nearly every process has open. */
const DEVICE = /^\/dev\/(?:null|zero|u?random|tty|pts\/)/;

/** The worst that a process does with the wanted files; `null` if it has none open, or has ended. */
function findHolder(disk: Disk, pid: number, files: FilesOfRoot, root: string): FileHolder | null {
  const directory = `/proc/${pid}/fd`;
  const descriptors = orNull(() => disk.readDirectory(directory), isGone) ?? [];
  let holder: FileHolder | null = null;
  for (const { name: number } of descriptors) {
    const link = join(directory, number);
    const path = orNull(() => disk.readLink(link), isGone);
    if (path === null || !path.startsWith('/') || DEVICE.test(path)) continue;
    const stat = (): FileStat | null => statOf(disk, link);
    if (isRaftWal(disk, root, path, stat) && useOf(disk, pid, number) === 'writer')
      return { pid, name: processName(disk, pid), path, role: 'node' };
    if (!files.has(path, stat)) continue;
    const name = processName(disk, pid);
    if (NODE_PROGRAM.test(name)) return { pid, name, path, role: 'node' };
    const use = useOf(disk, pid, number);
    if (use === 'writer') return { pid, name, path, role: use };
    if (use === 'toolkit') holder ??= { pid, name: commandOf(disk, pid) ?? name, path, role: use };
    else holder = { pid, name, path, role: use };
  }
  return holder;
}

/** As the kernel numbers them in `flags` of a descriptor. */
const ACCESS_MODE = 0o3;
const DOES_NOT_WAIT = 0o4000;

/**
 * This toolkit opens files to read them without waiting, in every release, which no node does, and leaves no other mark
 * that another program of Node.js could not have too.
 */
function useOf(disk: Disk, pid: number, descriptor: string): 'writer' | 'reader' | 'toolkit' {
  const text = orNull(
    () => readOfProcess(disk, `/proc/${pid}/fdinfo/${descriptor}`),
    isStorageError,
  );
  const octal = text?.match(/^flags:\s*([0-7]+)/m)?.[1];
  if (octal === undefined) return 'writer';
  const flags = Number.parseInt(octal, 8);
  if ((flags & ACCESS_MODE) !== 0) return 'writer';
  return flags & DOES_NOT_WAIT ? 'toolkit' : 'reader';
}

/** `malachi scrub`, where the kernel knows a program of Node.js; `null` for another one. */
function commandOf(disk: Disk, pid: number): string | null {
  const line = orNull(() => readOfProcess(disk, `/proc/${pid}/cmdline`), isStorageError);
  if (line === null) return null;
  const words = line.split('\0');
  const at = words.findIndex((word) => /(?:^|\/)malachi(?:\.[cm]?js)?$/.test(word));
  return at < 0 ? null : ['malachi', ...words.slice(at + 1, at + 2)].join(' ').trim();
}

function processName(disk: Disk, pid: number): string {
  const read = (): string => readOfProcess(disk, `/proc/${pid}/comm`)?.trim() ?? ENDED;
  return orNull(read, isStorageError) ?? HIDDEN;
}

/** The effective user of a process, and who started it; `null` if it has ended, or hides it. */
function familyOf(disk: Disk, pid: number): Record<'user' | 'parent', number | null> {
  const status = orNull(() => readOfProcess(disk, `/proc/${pid}/status`), isStorageError);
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
