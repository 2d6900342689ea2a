/* Stand-ins for mounts and exchanged disks that need no root. */
import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { containsPath } from '../../../src/basics/paths.js';
import type { Disk } from '../../../src/disk/disk.js';

/** The disk of a host that has `volume` mounted at `mountPoint`. Other paths are shared with all hosts. */
export function mountedAt(disk: Disk, mountPoint: string, volume: string): Disk {
  const rebase = (value: unknown, from: string, to: string): unknown =>
    typeof value === 'string' && containsPath(from, value) ? to + value.slice(from.length) : value;
  return new Proxy(disk, {
    get: (target, name) => {
      const method = Reflect.get(target, name) as ((...args: unknown[]) => unknown) | undefined;
      return (
        method &&
        ((...args: unknown[]) => {
          const result = method(...args.map((one) => rebase(one, mountPoint, volume)));
          return name === 'realPath' ? rebase(result, volume, mountPoint) : result;
        })
      );
    },
  });
}

/** Copies a volume with its modification times, which a plan depends on. The copy has other stamps. */
export function copyVolume(from: string, to: string): void {
  execFileSync('cp', ['-a', from, to]);
}

/** As if the files were moved to a new disk, which is then mounted at the same path. */
export function replaceWithCopy(volume: string): void {
  copyVolume(volume, `${volume}.new`);
  rmSync(volume, { recursive: true });
  renameSync(`${volume}.new`, volume);
}

/** The records of the backups in a quarantine, sorted. */
export function backupRecords(quarantine: string): string[] {
  return readdirSync(quarantine, { recursive: true, encoding: 'utf8' })
    .filter((path) => ['manifest.json', 'backup.json'].includes(basename(path)))
    .sort()
    .map((path) => join(quarantine, path));
}

/** Leaves the backups as a release before 0.12.0 wrote them. */
export function removeMarks(quarantine: string): void {
  for (const path of backupRecords(quarantine)) {
    const record = JSON.parse(readFileSync(path, 'utf8')) as object;
    writeFileSync(path, JSON.stringify({ ...record, volume: undefined, new_name: undefined }));
  }
}
