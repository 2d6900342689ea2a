/* Predicts from the mounts, without writing, that a directory cannot be changed or renamed safely. */
import { join } from 'node:path';
import { containsPath } from '../basics/paths.js';
import { RefusedError, isStorageError, orNull } from '../errors.js';
import type { Disk } from './disk.js';
import { readProcFile } from './process-identity.js';

interface Mount {
  readonly path: string;
  readonly type: string;
  /** The options of the file system. */
  readonly options: readonly string[];
}

const MOUNT_TABLE = '/proc/self/mountinfo';
const REDIRECT_DEFAULT = '/sys/module/overlay/parameters/redirect_dir';

/** The table reports a size of zero, and each read returns at most a page. */
function readMountTable(disk: Disk): string {
  const fd = disk.open(MOUNT_TABLE, 'read');
  try {
    const chunks: Buffer[] = [];
    for (let position = 0; ;) {
      const chunk = Buffer.alloc(4096);
      const bytes = disk.read(fd, chunk, position);
      if (bytes === 0) return Buffer.concat(chunks).toString();
      chunks.push(chunk.subarray(0, bytes));
      position += bytes;
    }
  } finally {
    disk.close(fd);
  }
}

/** Later mounts hide earlier ones. Empty if the system has no mount table. */
function readMounts(disk: Disk): Mount[] {
  const lines = orNull(() => readMountTable(disk), isStorageError)?.split('\n') ?? [];
  return lines.flatMap((line) => {
    const [, path, type, options] = /^(?:\S+ ){4}(\S+) .* - (\S+) \S* (\S+)$/.exec(line) ?? [];
    if (path === undefined || type === undefined || options === undefined) return [];
    const unescape = (_: string, octal: string) => String.fromCharCode(Number.parseInt(octal, 8));
    return { path: path.replaceAll(/\\([0-7]{3})/g, unescape), type, options: options.split(',') };
  });
}

/** The last mount on an ancestor is the visible one, whatever its depth. */
function mountOf(mounts: readonly Mount[], realPath: string): Mount | undefined {
  return mounts.findLast(({ path }) => containsPath(path, realPath));
}

/**
 * Refuses to change a directory that only another container has mounted, such as `/proc/7/root/data`.
 * Backups and intent markers record paths for later runs, and that path is valid only while process 7 runs.
 *
 * @throws RefusedError `ELINK`. Any other error is left to the change itself.
 */
export function requireMountedHere(disk: Disk, directory: string): void {
  if (orNull(() => disk.isMountedElsewhere?.(directory), isStorageError) !== true) return;
  throw new RefusedError(
    'ELINK',
    `${directory}: refused, the directory is mounted only in another container: mount the volume where malachi runs, or run malachi in that container`,
  );
}

/** The FUSE drivers that store their files on this machine. `fuseblk` is any driver for a block device, such as NTFS. */
const LOCAL_FUSE_TYPE = /^(fuseblk(\..+)?|fuse\.(fuse-overlayfs|ext4|mergerfs|gocryptfs|encfs))$/;

/**
 * Returns the name of a directory's file system if other machines can mount it, and otherwise `null`.
 * `statfs` reports one type for every FUSE driver, so the mount table decides. Example: sshfs is shared, but
 * the fuse-overlayfs of a rootless container is not.
 */
export function sharedFileSystemOf(disk: Disk, directory: string): string | null {
  const name = orNull(() => disk.sharedFileSystem?.(directory) ?? null, isStorageError);
  if (name !== 'FUSE') return name;
  const type = mountOf(readMounts(disk), disk.realPath(directory))?.type;
  return type !== undefined && LOCAL_FUSE_TYPE.test(type) ? null : name;
}

/** Returns a mount point at or below a directory, or `null`. */
export function mountPointIn(disk: Disk, directory: string): string | null {
  const realPath = disk.realPath(directory);
  return readMounts(disk).find(({ path }) => containsPath(realPath, path))?.path ?? null;
}

/**
 * Whether a directory is known to come from a lower layer of an overlay file system that cannot
 * rename such directories. A container cannot see the layers, so the evidence is indirect.
 */
export function isPinnedByOverlay(disk: Disk, directory: string): boolean {
  const mount = mountOf(readMounts(disk), disk.realPath(directory));
  if (mount?.type !== 'overlay') return false;
  const option = mount.options.find((text) => text.startsWith('redirect_dir='));
  const byDefault = () => orNull(() => readProcFile(disk, REDIRECT_DEFAULT), isStorageError);
  if (option ? option === 'redirect_dir=on' : byDefault()?.trim() !== 'N') return false;
  const { birthNs, linkCount } = disk.stat(directory);
  // The mount point shows the upper layer, and nothing in that layer is older than the layer.
  if (birthNs > 0n && birthNs < disk.stat(mount.path).birthNs) return true;
  // A directory that is merged from several layers has one link. On Btrfs, every directory has.
  return (
    linkCount === 1 &&
    disk
      .readDirectory(directory)
      .some(
        ({ name, kind }) => kind === 'directory' && disk.stat(join(directory, name)).linkCount > 1,
      )
  );
}
