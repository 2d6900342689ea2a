import { cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Disk } from '../../../src/disk/disk.js';
import { nodeDisk } from '../../../src/disk/node-disk.js';
import { runToEnd } from '../../../src/format/scan/walk.js';
import { resolveTargets } from '../../../src/engine/copies/file-targets.js';
import { latestFirst, readManifest } from '../../../src/engine/quarantine/quarantine-manifest.js';
import {
  planRecoverySteps,
  recoverAsPlanned,
  type RecoveredFileReport,
  type RecoverOptions,
} from '../../../src/operations/recover/recover-file.js';
import type { GoldenCase } from '../clusters/golden.js';
import { withoutProcesses } from '../disk/quiet-disk.js';
import { lockedVolume, restoreLocked } from './locking.js';

/** A golden case installed as a copy in its own log directory. */
export interface CopyInRoot {
  readonly root: string;
  readonly logRoot: string;
  readonly directory: string;
}

export function goldenCopy(root: string, { directory: from, name }: GoldenCase): CopyInRoot {
  const logRoot = join(root, 'n1');
  const directory = join(logRoot, name);
  cpSync(from, directory, {
    recursive: true,
    filter: (path) => !path.endsWith('expected.json'),
  });
  return { root, logRoot, directory };
}

/** Recovers the copy's last file, with a quarantine next to its log directory. */
export function recoverCopy(
  disk: Disk,
  { root, directory }: CopyInRoot,
  options: Partial<RecoverOptions>,
): RecoveredFileReport {
  const quiet = withoutProcesses(disk);
  const target = [...resolveTargets(quiet, [directory], {}).files].at(-1);
  if (!target) throw new Error(`${directory} has no file`);
  const all: RecoverOptions = {
    apply: true,
    preallocBytes: 0,
    discardRecoverable: false,
    assumeStopped: false,
    quarantine: join(root, 'quarantine'),
    ...options,
  };
  const looked = runToEnd(planRecoverySteps(quiet, target, all));
  return all.apply
    ? recoverAsPlanned(quiet, lockedVolume(looked.change), looked, all)
    : looked.report;
}

/** Restores every complete quarantine entry, newest first. */
export function restoreAll(disk: Disk, { root }: CopyInRoot): void {
  const quarantine = join(root, 'quarantine');
  const entries = readdirSync(quarantine).map((name) => join(quarantine, name));
  const whole = entries.filter((entry) => readdirSync(entry).includes('manifest.json'));
  const found = whole.map((entry) => ({ entry, manifest: readManifest(nodeDisk, entry) }));
  for (const { entry, manifest } of found.sort(latestFirst)) {
    restoreLocked(withoutProcesses(disk), entry, manifest);
  }
}
