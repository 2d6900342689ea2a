import { basename, dirname, join, relative } from 'node:path';
import { type Command, optionsOf } from '../../commands/command-call.js';
import { BACKUP_DIRECTORY, copyAsideCommands, exportRecordsCommand } from './backups.js';
import { RECONSTRUCT_OPTIONS } from './repair-commands.js';
import { APPLY, backupLocationOn, optionsOn, rootOf, type StepInputs } from './step-inputs.js';
import type { StepList } from './step-list.js';
import type { TargetCopy } from './target-copies.js';

/** Backs up the copies on a host. `cp` stops at a bad sector, so `dd` copies the affected files first. */
export function backupCommands(
  targets: readonly TargetCopy[],
  host: string | null,
  inputs: StepInputs,
): Command[] {
  const place = backupLocationOn(host, inputs);
  const rescues = targets.flatMap(({ segment, copy: { node, directory } }) => {
    const names = filesWithBadSectors(segment, node, inputs);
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

function filesWithBadSectors(segment: string, node: string, inputs: StepInputs): string[] {
  const root = rootOf(node, inputs);
  if (root === null) return [];
  const paths = (inputs.badSectorFiles ?? []).filter(
    (path) => basename(dirname(path)) === segment && !relative(root, path).startsWith('..'),
  );
  return [...new Set(paths.map((path) => basename(path)))];
}

const REUSED_NAME =
  'An earlier segment had the same name, so check when the records were written. If they are current, and the next command reports ' +
  'a conflict for that reason, add --prefer with the path of the donor. ';

/** Offers to restore or replay records that a restart truncated and a backup still contains. */
export function addReplaySteps(steps: StepList, inputs: StepInputs): void {
  for (const [segment, segmentBackups] of Map.groupBy(
    inputs.kept.filter(({ isCut }) => isCut),
    (one) => one.segment,
  )) {
    const directories = segmentBackups.map(({ directory }) => directory);
    const donor = segmentBackups.find(({ followsEnd }) => followsEnd)?.directory;
    const options = [
      ...optionsOn(null, inputs),
      ...optionsOf('--segment', [segment]),
      ...optionsOf('--donor', donor === undefined ? [] : [donor]),
      ...optionsOf('--without', inputs.without),
      ...(inputs.snapshot?.byName.get(segment)?.state === 'active' ? RECONSTRUCT_OPTIONS : []),
      APPLY,
    ];
    const doubt = inputs.snapshot?.deleted?.has(segment) ? REUSED_NAME : '';
    const back = {
      when: `${doubt}To restore the records that directly follow the segment's end, with the nodes stopped`,
      host: null,
      commands: [{ name: 'repair', options }],
    };
    const aside = {
      when: 'After you have replayed the records or accepted their loss',
      host: null,
      commands: directories.map((directory) => ({
        sources: [directory],
        destination: `${directory}.done`,
      })),
    };
    const commands = segmentBackups.map(({ directory, offsets }) =>
      exportRecordsCommand(directory, offsets),
    );
    steps.add({
      action: 'export_backups',
      segments: [segment],
      commands,
      choices: inputs.isRemote || donor === undefined ? [aside] : [back, aside],
    });
  }
}
