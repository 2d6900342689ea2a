/*
 * Finds the backups of a plan. One plan can be applied to a cluster and to a copy of it, with one
 * quarantine and even at one path. An undo may read any backup that matches its digests, because a volume
 * can move or be copied. It removes only those that were made at this path on this volume, and are stored on it.
 */
import { dirname, join, relative } from 'node:path';
import { containsPath } from '../../basics/paths.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { isExpected, orNull, unlessMissing } from '../../errors.js';
import { isOriginal } from '../../policy/undo/backup-owner.js';
import { deviceOf, existingAncestor } from './quarantine-durability.js';
import { MANIFEST_NAME, readManifest } from './quarantine-manifest.js';
import { copyOfEntry, entryPrefix } from './quarantine-name.js';
import { copyStampOf, logStampOf } from './volume-marks.js';

/** Resolves the links in the parents of a directory. None of them has to exist. */
export function originPath(disk: Disk, directory: string): string {
  const ancestor = existingAncestor(disk, dirname(directory));
  return join(disk.realPath(ancestor), relative(ancestor, directory));
}

/** Whether the path in a backup leads to `directory`. */
export function isOrigin(disk: Disk, recorded: string, directory: string): boolean {
  return (
    recorded === directory ||
    orNull(() => originPath(disk, recorded), isExpected) === originPath(disk, directory)
  );
}

/**
 * Whether every clone of a volume has its own copy of a backup, so that an undo may delete this one. A block-level
 * clone has the path and the stamps of its original. After an undo on the clone, the original still needs the
 * backups in a quarantine that both use.
 *
 * @param changed the directory that the backup restores. Like `backup`, it does not have to exist.
 */
export function isStoredOnVolume(
  disk: Disk,
  backup: string,
  logRoot: string,
  changed: string,
): boolean {
  if (!containsPath(dirname(logRoot), backup)) return false;

  // log/, ra/ and the quarantine can each be a mount point.
  const device = (path: string): string => deviceOf(disk, existingAncestor(disk, path));
  return device(backup) === device(changed);
}

export interface CopyBackups {
  /** The complete entries, with the best one for an undo last. */
  readonly usable: readonly string[];
  /** The entries that were made on this volume, or on a clone that cannot be distinguished from it. */
  readonly own: readonly string[];
  /** Those of `own` that no volume needs after an undo of the copy. */
  readonly redundant: readonly string[];
}

type BackedUpCopy = Record<'node' | 'segment' | 'logRoot' | 'directory', string>;

/** The entries in the directory of a plan. The directory is listed once, at the first use, so later entries are not found. */
export class PlanBackups {
  readonly #disk: Disk;
  readonly #directory: string;
  #namesByCopy: Map<string | null, string[]> | undefined;

  constructor(disk: Disk, planQuarantine: string) {
    this.#disk = disk;
    this.#directory = planQuarantine;
  }

  /** Finds the entries with a copy's node and segment that still exist. */
  of(copy: BackedUpCopy): CopyBackups {
    const entries = (this.#list().get(entryPrefix(copy)) ?? [])
      .map((name) => join(this.#directory, name))
      .filter((entry) => pathExists(this.#disk, entry));
    return divideBackups(this.#disk, entries, copy);
  }

  #list(): Map<string | null, string[]> {
    if (!this.#namesByCopy) {
      const children = unlessMissing(() => this.#disk.readDirectory(this.#directory)) ?? [];
      this.#namesByCopy = Map.groupBy(
        children.map(({ name }) => name),
        copyOfEntry,
      );
    }
    return this.#namesByCopy;
  }
}

function divideBackups(disk: Disk, entries: readonly string[], copy: BackedUpCopy): CopyBackups {
  const complete = entries.filter((entry) => pathExists(disk, join(entry, MANIFEST_NAME)));
  const stamps = {
    copyStamp: copyStampOf(disk, copy.directory),
    logStamp: logStampOf(disk, copy.logRoot),
  };
  const made = complete.filter((entry) => {
    const manifest = orNull(() => readManifest(disk, entry), isExpected);
    if (manifest === null) return false;
    return isOrigin(disk, manifest.directory, copy.directory) && isOriginal(manifest, stamps);
  });
  const others = complete.filter((entry) => !made.includes(entry));
  // An interrupted backup does not say where it came from.
  const own = others.length === 0 ? entries : made;
  const redundant = own.filter(
    (entry) => !made.includes(entry) || isStoredOnVolume(disk, entry, copy.logRoot, copy.directory),
  );
  return { usable: [...others, ...made], own, redundant };
}
