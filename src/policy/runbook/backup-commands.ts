import { basename, dirname, join, relative } from 'node:path';
import { BACKUP_DIRECTORY, copyAsideCommands } from './backups.js';
import { backupLocationOn, rootOf, type StepInputs } from './step-inputs.js';
import type { TargetCopy } from './step.js';

/** Backs up the copies on a host. `cp` stops at a bad sector, so `dd` copies the affected files first. */
export function backupCommands(
  targets: readonly TargetCopy[],
  host: string | null,
  plan: StepInputs,
): string[][] {
  const place = backupLocationOn(host, plan);
  const rescues = targets.flatMap(({ segment, copy: { node, directory } }) => {
    const names = filesWithBadSectors(segment, node, plan);
    if (directory === null || names.length === 0) return [];
    const backup = join(place.outside, BACKUP_DIRECTORY, place.run, node, segment);
    return [
      ['mkdir', '-p', backup],
      ...names.map((name) => [
        'dd',
        `if=${join(directory, name)}`,
        `of=${join(backup, name)}`,
        'bs=4096',
        'conv=noerror,sync,excl',
      ]),
    ];
  });
  return [...rescues, ...copyAsideCommands(targets, place)];
}

function filesWithBadSectors(segment: string, node: string, plan: StepInputs): string[] {
  const root = rootOf(node, plan);
  if (root === null) return [];
  const paths = (plan.badSectorFiles ?? []).filter(
    (path) => basename(dirname(path)) === segment && !relative(root, path).startsWith('..'),
  );
  return [...new Set(paths.map((path) => basename(path)))];
}
