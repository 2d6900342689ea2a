import { Command } from 'commander';
import type { LinkedFile } from '../../operations/changes/linked-files.js';
import { count } from '../../report/words.js';
import type { Context, RunnerOptions } from '../context.js';
import type { CommonOptions, ReleaseOptions } from '../options.js';
import {
  addApplyOptions,
  addCommonOptions,
  addRunnerOptions,
  ignoreFormatOption,
  onlyFindingsOption,
  preallocOption,
  releaseOption,
} from '../options.js';
import { maxRateOption, readerFor } from '../paced-reader.js';
import { streamPlanned } from '../plan-first.js';
import type { QuarantineOptions } from '../quarantine-options.js';
import {
  addQuarantineOptions,
  keptWords,
  linkedNote,
  requireQuarantineOrYes,
} from '../quarantine-options.js';

interface Options extends ReleaseOptions, CommonOptions, QuarantineOptions, RunnerOptions {
  readonly preallocBytes: number;
  readonly discardRecoverable?: boolean;
  readonly onlyFindings?: boolean;
  readonly maxRate?: number;
  readonly ignoreFormat?: boolean;
}

const EXAMPLES = `
The node must be stopped. A tail with whole records in it is not discarded,
though the node would. What is cut is first copied to the quarantine.

Examples:
  $ malachi recover /var/lib/malachi/data                   what a restart would do
  $ malachi recover data/events-r0-s3 --apply
  $ malachi recover data --prealloc-bytes 67108864 --apply

Exit codes:
  0 nothing to do, or done    1 a dry run with work left, or damage that stays
  2 invalid input             3 the system failed
  4 refused: whole records behind the damage, a file is open, the root is locked`;

export function recoverCommand(context: Context): Command {
  const command = addQuarantineOptions(addApplyOptions(new Command('recover'), 'change the files'));
  return addRunnerOptions(addCommonOptions(command))
    .summary("do to each log's last file what a node's restart would do")
    .description(
      'Discards torn tails as a restart of the node does, but keeps what it cuts, and stops where ' +
        'that would lose whole records. Without --apply it only tells what it would do.',
    )
    .argument('<path...>', "a log's last .log file, a segment directory or a log root")
    .addOption(preallocOption())
    .addOption(releaseOption())
    .option('--discard-recoverable', 'also discard tails with whole records in them')
    .addOption(onlyFindingsOption())
    .addOption(maxRateOption())
    .addOption(ignoreFormatOption())
    .addHelpText('after', EXAMPLES)
    .action(async (paths: string[], options: Options) => {
      const { apply = false, discardRecoverable = false, yes = false } = options;
      requireQuarantineOrYes(options);
      const { recoverStream } = await import('../../operations/recover/recover.js');
      const request = {
        discardRecoverable,
        rules: options.release,
        assumeUnused: yes,
        preallocBytes: options.preallocBytes,
        ignoreFormat: options.ignoreFormat === true,
        quarantine: options.quarantine === false ? null : options.quarantine,
        onLock: (release: () => void) => void context.onInterrupt(release),
        onLinked: (file: LinkedFile) => context.output.note(linkedNote(file)),
      };
      const { disk, runner } = await readerFor(context, options);
      await streamPlanned(context, options, {
        list: 'files',
        applied: apply,
        run: (applied) => recoverStream(disk, paths, { ...request, apply: applied }, runner),
        isDue: ({ summary }) => summary.due > 0,
        question: ({ summary: { due, discardedRecords } }) => {
          const lost =
            discardedRecords > 0 ? `; ${count(discardedRecords, 'whole record')} will go` : '';
          const files = count(due, 'file');
          return `Recover ${files}, with the node stopped (${keptWords(options)}${lost})?`;
        },
        page: async (run) => {
          const { RecoveryPage } = await import('../../report/pages/recover.js');
          return new RecoveryPage(run, await context.rescues());
        },
        isShown: ({ outcome, begun }) =>
          options.onlyFindings !== true || outcome !== 'none' || begun !== null,
        exitCodes: ({ summary: { due, preserved, gaps, refused } }) => {
          const left = apply ? 0 : due;
          return [refused > 0 ? 4 : 0, preserved + gaps + left > 0 ? 1 : 0];
        },
      });
    });
}
