import { basename, dirname } from 'node:path';
import type { Disk, FileStat } from '../../disk/disk.js';
import { overlay } from '../../disk/overlay.js';
import { isInvalidInput, orNull } from '../../errors.js';
import { readManifest } from './quarantine-manifest.js';

/** Whether this is the name of a backed-up range of a log file: `<log name>.FROM-TO`. */
export function isLogBackupName(name: string): boolean {
  return /^\d{20}\.log\.\d+-\d+$/.test(name);
}

/** Padding to use without a manifest. Most records end in far fewer zeros. */
const UNKNOWN_BLANK_BYTES = 65536;

/**
 * Returns a disk that reads backup files with their omitted trailing zeros restored. The zeros can
 * be record data: a record without headers ends in four.
 */
export function withPaddedBackups(disk: Disk): Disk {
  const blankOf = new Map<string, number>();
  const blankByDescriptor = new Map<number, number>();
  const blankBytes = (path: string): number => {
    if (!isLogBackupName(basename(path))) return 0;
    const bytes = blankOf.get(path) ?? trailingZerosOf(disk, path);
    blankOf.set(path, bytes);
    return bytes;
  };
  const longer = (stat: FileStat, bytes = 0): FileStat =>
    bytes === 0 ? stat : { ...stat, size: stat.size + bytes };

  return overlay(disk, {
    open: (path, mode, ...more) => {
      const fd = disk.open(path, mode, ...more);
      const bytes = mode === 'read' ? blankBytes(path) : 0;
      if (bytes > 0) blankByDescriptor.set(fd, bytes);
      return fd;
    },
    close: (fd) => {
      blankByDescriptor.delete(fd);
      disk.close(fd);
    },
    read: (fd, target, position) => {
      const readBytes = disk.read(fd, target, position);
      const bytes = blankByDescriptor.get(fd);
      if (readBytes > 0 || bytes === undefined) return readBytes;
      const leftBytes = disk.fstat(fd).size + bytes - position;
      return target.subarray(0, Math.max(0, leftBytes)).fill(0).length;
    },
    fstat: (fd) => longer(disk.fstat(fd), blankByDescriptor.get(fd)),
    stat: (path) => longer(disk.stat(path), blankBytes(path)),
  });
}

function trailingZerosOf(disk: Disk, path: string): number {
  const manifest = orNull(() => readManifest(disk, dirname(path)), isInvalidInput);
  const file = manifest?.files.find(({ before }) => before?.piece?.file === basename(path));
  return file?.before?.blankBytes ?? UNKNOWN_BLANK_BYTES;
}
