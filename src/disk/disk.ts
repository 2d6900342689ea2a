/**
 * The interface for all file system access. Tests replace it to inject errors, short reads and
 * writes, and crashes at any system call.
 *
 * On failure, every method throws `StorageError` with the errno name as its code.
 */
export interface Disk {
  /**
   * Opens a file without blocking on a FIFO or a device.
   *
   * @param permissions for a new file, before the umask (default: owner only).
   */
  open(path: string, mode: OpenMode, permissions?: number): number;
  close(fd: number): void;
  /** Reads at most `target.length` bytes; may read fewer. 0 at the end of the file. */
  read(fd: number, target: Uint8Array, position: number): number;
  /** Writes at most `source.length` bytes; may write fewer. */
  write(fd: number, source: Uint8Array, position: number): number;
  truncate(fd: number, size: number): void;
  /** Fails with `EPERM` if the process is not allowed to chown. */
  changeOwner(fd: number, ownerId: number, groupId: number): void;
  /** Sets the permission bits. The umask does not apply. */
  changeMode(fd: number, mode: number): void;
  /**
   * Copies the POSIX ACL of `model`, or clears the ACL if `model` has none. Fails with `ENOTSUP` if the
   * file system has no ACLs, and with `ENOSYS` if it may have them, but the calls are unavailable.
   */
  copyAccessList(model: string, fd: number): void;
  sync(fd: number): void;
  /** Fsyncs a directory, making creations, renames and removals in it durable. */
  syncDirectory(path: string): void;
  /** Follows links. */
  stat(path: string): FileStat;
  /** Does not follow links. */
  lstat(path: string): FileStat;
  fstat(fd: number): FileStat;
  /** Returns the entries sorted bytewise by name. */
  readDirectory(path: string): DirectoryEntry[];
  /** Returns up to `count` names in any order. The cost does not depend on the directory's size. */
  someNames(path: string, count: number): string[];
  /**
   * The path with every link resolved. The result always leads to the same file as `path`, so a path
   * that is mounted elsewhere is only made absolute.
   */
  realPath(path: string): string;
  /** Whether a path leads through `/proc/PID/root` to a file that only another container has mounted. */
  isMountedElsewhere?(path: string): boolean;
  readLink(path: string): string;
  /** Creates a symlink atomically. Fails with `EEXIST` if the path exists. */
  symbolicLink(target: string, path: string): void;
  /** Replaces `to` if it exists. */
  rename(from: string, to: string): void;
  unlink(path: string): void;
  /**
   * The parent must exist. Fails with `EEXIST` if the path exists.
   *
   * @param permissions before the umask (default: owner only).
   */
  makeDirectory(path: string, permissions?: number): void;
  removeDirectory(path: string): void;
  /**
   * Free space on the file system of `path`. With `user`, it is the space for the new files of this process or of any
   * user, and is 0 if no inode is free. `any` excludes root's reserve.
   */
  freeBytes(path: string, user?: 'self' | 'any'): number;
  /** Whether the file system is known to be inaccessible to other machines. */
  isLocal(path: string): boolean;
  /** Asks the kernel whether any process, even one hidden from /proc, has one of the files open. */
  whoHolds(paths: readonly string[], by: HeldBy): OpenFileCheck;
  /** Fails as a write to the file or directory would, without writing. */
  checkWritable?(path: string): void;
  /** The kind of storage that backs `path`. Used only for warnings. */
  storageKind?(path: string): StorageKind;
  /** The file system's name if other machines can mount it, such as `NFS`. A node may then run unseen. */
  sharedFileSystem?(path: string): string | null;
}

/** `container` is an overlay file system, such as the writable layer of a container. */
export type StorageKind = 'memory' | 'container' | 'persistent';

/** Which open descriptors count: only those open for writing, or all. */
export type HeldBy = 'writers' | 'anybody';

export type OpenFileCheck =
  | { readonly kind: 'free' }
  /** The first of the files that is open. */
  | { readonly kind: 'held'; readonly path: string }
  /** With `isDenied`, the files' owner or root could complete the check. */
  | { readonly kind: 'unknown'; readonly reason: string; readonly isDenied?: true };

/**
 * - `read`: read-only
 * - `write`: read and write an existing file; fails with `ELOOP` on a symlink
 * - `create`: write a new file; fails with `EEXIST` if the path exists
 */
export type OpenMode = 'read' | 'write' | 'create';

/** Mode, before the umask, for new directories that contain no records. */
export const DEFAULT_DIRECTORY_MODE = 0o777;

export type FileKind = 'file' | 'directory' | 'link' | 'other';

export interface FileStat {
  readonly kind: FileKind;
  /** Size in bytes. */
  readonly size: number;
  /** Modification time in nanoseconds since the Unix epoch. */
  readonly mtimeNs: bigint;
  /** The time of the last change to the contents or attributes. */
  readonly ctimeNs: bigint;
  /** Device and inode. Equal only for paths to the same file. */
  readonly identity: string;
  /** Creation time in Unix nanoseconds, or 0 if unknown. Detects inode reuse. */
  readonly birthNs: bigint;
  readonly ownerId: number;
  readonly groupId: number;
  /** The twelve mode bits that `chmod` sets. */
  readonly permissions: number;
  /** The number of hard links. An in-place change affects all of them. */
  readonly linkCount: number;
}

export interface DirectoryEntry {
  readonly name: string;
  /** `link` for any symlink, regardless of its target. */
  readonly kind: FileKind;
  /** False if the name is not valid UTF-8. `name` is then for display and cannot be opened. */
  readonly utf8: boolean;
}
