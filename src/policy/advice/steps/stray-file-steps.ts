/* Restores the stray files that may have records. No log file is ever overwritten with one. */
import { basename, dirname, join, relative } from 'node:path';
import { posixWord } from '../../../basics/safe-text.js';
import { logNameIn, shardOf } from '../../../format/layout/names.js';
import type { SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import { optionsOf, type Command } from '../../commands/command-call.js';
import { metadataToCopy, stagingDirectoryOf } from '../../segment/digests/export-commands.js';
import { truncatesCorruption } from '../../segment/findings/segments.js';
import { savedDirectoryOf, type LocatedStrayFile } from '../../segment/model/stray-file.js';
import { BACKUP_DIRECTORY, SET_ASIDE, copyAsideCommands } from './backups.js';
import {
  APPLY,
  backupLocationOn,
  optionsOn,
  rootOf,
  sharedOptions,
  type StepInputs,
} from './step-inputs.js';
import { RECONSTRUCT_OPTIONS } from './repair-commands.js';
import type { Choice } from './step.js';
import type { StepList } from './step-list.js';
import type { SavedReplica } from '../../segment/assess/saved-replicas.js';
import { strayFilesToReview } from '../../segment/assess/stray-files.js';
import { moveScript } from '../../commands/move-command.js';

/** By extension. This only chooses a command: `--donor` checks the result. */
const DECOMPRESSORS = new Map([
  ['gz', ['gzip', '-d']],
  ['bz2', ['bzip2', '-d']],
  ['xz', ['xz', '-d']],
  ['zst', ['zstd', '-d', '--rm']],
]);

/** Whether the repair of a segment would give up records, and must wait for a stray file. */
export function awaitsStrayFile(
  { segment, lost, unsure, conflictRecords, copies }: SegmentDiagnosis,
  { strayFiles = [] }: StepInputs,
): boolean {
  const isLossy =
    lost.length + unsure.length > 0 || conflictRecords > 0n || copies.some(truncatesCorruption);
  return isLossy && strayFiles.some((file) => file.segment === segment);
}

/** A file is moved last, so that a failed command leaves it to the next diagnosis. */
export function addStrayFileSteps(steps: StepList, inputs: StepInputs): void {
  const { strayFiles = [], savedReplicas = [], snapshot, isRemote, hasAgents } = inputs;
  for (const saved of savedReplicas) addRenameStep(steps, saved, inputs);
  // The next diagnosis shows which files are still needed as donors.
  if (savedReplicas.length > 0) return;
  const listed = strayFiles.filter(({ segment }) => snapshot?.byName.has(segment));
  for (const [host, files] of Map.groupBy(listed, ({ node }) => (isRemote ? node : null))) {
    const donors = files.map((file) => donorOf(file, host, inputs));
    const scope = { host, ...subjectsOf(files) };
    const commands = donors.flatMap((donor) => donor.commands);
    // With inventories there is no plan, so each host repairs its own copies.
    if (host !== null && !hasAgents) {
      const mkdir = ['mkdir', '-p', stagingDirectoryOf(rootOf(host, inputs))];
      steps.add({
        action: 'copy',
        ...scope,
        commands: [mkdir],
        files: metadataToCopy(sharedOptions(inputs)),
      });
      const options = [
        ...optionsOn(host, inputs),
        ...optionsOf('--segment', scope.segments),
        ...optionsOf(
          '--donor',
          donors.map(({ from }) => from),
        ),
      ];
      // No later step would reconstruct the corrupt tail of a donor, because no seal shows that records are missing.
      if (scope.segments.some((name) => snapshot?.byName.get(name)?.state === 'active'))
        options.push(...RECONSTRUCT_OPTIONS);
      commands.push({ name: 'repair', options: [...options, APPLY] });
    }
    const moves = new Map(donors.map(({ move }) => [move.sources.join(), move]));
    const when = 'Once a repair with these donors has restored the records, move the files aside';
    steps.add({
      action: 'use_stray_files',
      ...scope,
      commands,
      donors: donors.map(({ from, to }) => ({ from, to })),
      choices: [{ when, host, commands: [...moves.values()] }],
    });
  }
}

/**
 * The live copy becomes a saved copy, so that the next diagnosis finds any record that was written meanwhile. The
 * first `test` stops a command that is repeated or outdated before it moves the live copy.
 */
function addRenameStep(steps: StepList, saved: SavedReplica, inputs: StepInputs): void {
  const { node, segment, role } = saved;
  const host = inputs.isRemote ? node : null;
  const directory = pathOn(host, saved.directory, inputs);
  const live = saved.live ? pathOn(host, saved.live, inputs) : join(dirname(directory), segment);
  const moves = [
    ...(saved.live ? [{ sources: [live], destination: `${live}.${inputs.run}.old` }] : []),
    { sources: [directory], destination: live },
  ];
  // Numbered steps print each command on its own line, where a failed test would stop nothing.
  const script = [`test -d ${posixWord(directory)}`, ...moves.map(moveScript)].join(' && ');
  const commands = [['sh', '-c', script]];
  const location = { ...backupLocationOn(node, inputs), run: join(SET_ASIDE, inputs.run) };
  const aside = copyAsideCommands([{ copy: { node, directory } }], location, 'move');
  const choices: Choice[] = [
    ...(role === 'doubtful_donor'
      ? []
      : [{ when: 'If the records are current, restore the name', host, commands }]),
    {
      when: 'To go on without the records, set the directory aside',
      host,
      commands: aside,
      loss: 'certain',
    },
  ];
  const scope = { host, nodes: [node], segments: [segment], savedCopy: directory };
  steps.add({
    action: 'rename_saved_copy',
    ...scope,
    ...(role === 'replica' ? { commands } : { choices }),
  });
}

/** An inventory's paths can be relative to the directory in which it was taken. */
function pathOn(host: string | null, copy: string, inputs: StepInputs): string {
  const root = host === null ? null : rootOf(host, inputs);
  const depth = shardOf(copy) === null ? 1 : 2;
  return root === null ? copy : join(root, ...copy.split('/').slice(-depth));
}

/** Donors need a plan, and so a full stop. The operator decides whether the records are worth one. */
export function addStrayFileReview(steps: StepList, inputs: StepInputs): void {
  const { strayFiles = [], situation, snapshot } = inputs;
  const { stopped, running } = situation;
  // As with any fault, the files of a running node wait until the stopped nodes are back.
  const files = strayFilesToReview(strayFiles, stopped.length > 0 ? stopped : running, snapshot);
  if (files.length > 0) steps.add({ action: 'review_stray_files', ...subjectsOf(files) });
}

function subjectsOf(files: readonly LocatedStrayFile[]) {
  return {
    segments: [...new Set(files.map(({ segment }) => segment))],
    nodes: [...new Set(files.map(({ node }) => node))],
  };
}

/** Each file gets a backup directory of its own, in which later diagnoses find it. */
function donorOf(file: LocatedStrayFile, host: string | null, inputs: StepInputs) {
  const { node, segment, path } = file;
  const saved = savedDirectoryOf(file);
  const copy = saved ?? dirname(path);
  const name = basename(path);
  const directory = pathOn(host, copy, inputs);
  const source = join(directory, relative(copy, path));
  const log = logNameIn(name) ?? name;
  const suffix = basename(copy).slice(segment.length) + (copy === dirname(path) ? '' : '.inner');
  const place = join(node + suffix + name.slice(log.indexOf('.')), segment, log);
  const from = join(backupLocationOn(host, inputs).outside, BACKUP_DIRECTORY, inputs.run, place);
  const to =
    host === null ? from : join(inputs.outside, BACKUP_DIRECTORY, `${inputs.run}.fetched`, place);
  // logrotate can compress a file again on every run.
  const unpacking: Command[] = [];
  let packed = from;
  for (const extension of name.split(/[.-]/)) {
    const program = DECOMPRESSORS.get(extension);
    if (program) unpacking.unshift([...program, (packed += `.${extension}`)]);
  }
  const commands: Command[] = [
    ['mkdir', '-p', dirname(from)],
    ['cp', '--', source, packed],
    ...unpacking,
  ];
  return {
    from,
    to,
    commands,
    // A saved copy stays in one piece.
    move: {
      sources: [saved === null ? source : directory],
      destination: `${dirname(dirname(from))}/`,
      isReplaceable: saved === null,
    },
  };
}
