/**
 * The one door to the file system. Every system call the toolkit makes is a method here, so that a test
 * can make any of them fail, fall short, or be the last one before a crash.
 *
 * Every method throws `StorageError` with the errno name as its code when the system says no.
 */
export interface Disk {
  /**
   * Opens a file; a FIFO or a device does not block it.
   *
   * @param permissions of a file that is created, less the process's mask; default: for its owner alone.
   */
  open(path: string, mode: OpenMode, permissions?: number): number;
  close(fd: number): void;
  /** Reads at most `target.length` bytes; may read fewer. 0 at the end of the file. */
  read(fd: number, target: Uint8Array, position: number): number;
  /** Writes at most `source.length` bytes; may write fewer. */
  write(fd: number, source: Uint8Array, position: number): number;
  truncate(fd: number, size: number): void;
  /** Fails with `EPERM` unless the process may give files away. */
  changeOwner(fd: number, ownerId: number, groupId: number): void;
  /** Permission bits, whatever the process's mask takes from new files. */
  changeMode(fd: number, mode: number): void;
  /** Gives an open file the POSIX access control list of another, or none if that has none; where the system can be asked. */
  copyAccessList(model: string, fd: number): void;
  sync(fd: number): void;
  /** Makes the names inside a directory durable. */
  syncDirectory(path: string): void;
  /** Follows links. */
  stat(path: string): FileStat;
  /** Does not follow links. */
  lstat(path: string): FileStat;
  fstat(fd: number): FileStat;
  /** Entries in the order of the names' bytes. */
  readDirectory(path: string): DirectoryEntry[];
  /** Names of at most `count` entries, whichever come first: it costs the same however many there are. */
  someNames(path: string, count: number): string[];
  /** The path with every link resolved. */
  realPath(path: string): string;
  readLink(path: string): string;
  /** Makes a symbolic link, whole or not at all; fails with `EEXIST` if the name is taken. */
  symbolicLink(target: string, path: string): void;
  /** Replaces `to` if it is there. */
  rename(from: string, to: string): void;
  unlink(path: string): void;
  /**
   * Fails with `EEXIST` if the name is taken; the parent must be there.
   *
   * @param permissions less the process's mask; default: for its owner alone.
   */
  makeDirectory(path: string, permissions?: number): void;
  removeDirectory(path: string): void;
  /** Bytes that an unprivileged process can still write where `path` is. */
  freeBytes(path: string): number;
  /** Whether it is known that no other machine can work on the files where `path` is. */
  isLocal(path: string): boolean;
  /** Asks the kernel whether anybody else has one of these files open, whether or not he can be seen from here. */
  whoHolds(paths: readonly string[], by: HeldBy): HeldAnswer;
  /** What stores the files at `path`. Used only for warnings. */
  storageKind?(path: string): StorageKind;
}

/** `container` is an overlay file system, such as the writable layer of a container. */
export type StorageKind = 'memory' | 'container' | 'persistent';

/** Who must not have a file open: who writes to it, or anybody. */
export type HeldBy = 'writers' | 'anybody';

export type HeldAnswer =
  | { readonly kind: 'free' }
  /** The first of the files that is open. */
  | { readonly kind: 'held'; readonly path: string }
  | { readonly kind: 'unknown'; readonly reason: string };

/**
 * - `read`: for reading only
 * - `write`: for reading and writing; the file must be there; a link at the end of the path is refused (`ELOOP`)
 * - `create`: for writing; fails with `EEXIST` if the name is taken
 */
export type OpenMode = 'read' | 'write' | 'create';

/** Permissions of a new directory that holds nobody's records; the process's mask takes from them. */
export const FOR_ALL = 0o777;

export type FileKind = 'file' | 'directory' | 'link' | 'other';

export interface FileStat {
  readonly kind: FileKind;
  /** Size in bytes. */
  readonly size: number;
  /** Modification time in nanoseconds since the Unix epoch. */
  readonly mtimeNs: bigint;
  /** Device and inode: the same for two paths only if they are one file. */
  readonly identity: string;
  /** When it was made, in nanoseconds since the Unix epoch, for inodes are used again; a constant if not known. */
  readonly birthNs: bigint;
  /** The user that owns it. */
  readonly ownerId: number;
  readonly groupId: number;
  /** Who may do what with it: the twelve bits that `chmod` sets. */
  readonly permissions: number;
  /** Names that the file has: above 1, a change in place shows under the others too. */
  readonly linkCount: number;
}

export interface DirectoryEntry {
  readonly name: string;
  /** `link` for a symbolic link, whatever it points at. */
  readonly kind: FileKind;
  /** False if the name's bytes are no UTF-8: `name` is then a rendering, and cannot be opened. */
  readonly utf8: boolean;
}
