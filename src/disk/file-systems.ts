import * as fs from 'node:fs';
import type { StorageKind } from './disk.js';

/* File system types, as `statfs` numbers them on Linux. */

const EXT4 = 0xef53;
const TMPFS = 0x01021994;
const RAMFS = 0x858458f6;
const OVERLAY = 0x794c7630;

/** The most that ext4 withholds even from root. */
const EXT4_KERNEL_BLOCKS = 4096;

const LOCAL_FILE_SYSTEMS = new Set([
  EXT4, // and ext2, ext3
  0x58465342, // XFS
  0x9123683e, // Btrfs
  0x2fc12fc1, // ZFS
  0xf2f52010, // F2FS
  0xca451a4e, // bcachefs
  TMPFS,
  OVERLAY,
]);

const SHARED_FILE_SYSTEMS = new Map([
  [0x6969, 'NFS'],
  [0x517b, 'SMB'],
  [0xfe534d42, 'SMB'],
  [0xff534d42, 'CIFS'],
  [0x00c36400, 'CephFS'],
  [0x65735546, 'FUSE'], // GlusterFS, sshfs, virtiofs and others
  [0x01021997, '9P'],
  [0x786f4256, 'vboxsf'],
  [0x01161970, 'GFS2'],
  [0x7461636f, 'OCFS2'],
  [0x0bd00bd0, 'Lustre'],
  [0x47504653, 'GPFS'],
  [0x19830326, 'BeeGFS'],
  [0x5346414f, 'AFS'],
  [0x6b414653, 'AFS'],
]);

/** Returns the name of a file system that other machines can mount. An unknown type is neither shared nor local. */
export function sharedFileSystem(path: string): string | null {
  return SHARED_FILE_SYSTEMS.get(fs.statfsSync(path).type) ?? null;
}

/** Whether only this kernel uses the file system, so no other machine can have its files open. */
export function isLocalFileSystem(path: string): boolean {
  return LOCAL_FILE_SYSTEMS.has(fs.statfsSync(path).type);
}

/** On a volume that the node has filled, root can still use the reserve of ext4, except the kernel's own part. */
export function usableBlocks({ type, bfree, bavail }: fs.StatsFs): number {
  if (type !== EXT4 || process.geteuid?.() !== 0) return bavail;
  return Math.max(bavail, bfree - EXT4_KERNEL_BLOCKS);
}

export function storageKind(path: string): StorageKind {
  const { type } = fs.statfsSync(path);
  if (type === TMPFS || type === RAMFS) return 'memory';
  return type === OVERLAY ? 'container' : 'persistent';
}
