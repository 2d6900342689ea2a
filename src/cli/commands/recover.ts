import { Argument } from 'commander';
import { count } from '../../output/words.js';
import { streamedAnswer } from '../answer.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { QUARANTINE_OPTIONS, applyOptions, keptWords } from '../options/changing.js';
import {
  IGNORE_FORMAT,
  RESTART_OPTIONS,
  RUNNER_OPTIONS,
  onlyFindingsOption,
} from '../options/common.js';
import { flagOption, type ValuesOf } from '../options/kinds.js';
import { maxRateOption, readerFor } from '../paced-reader.js';
import { planFirst } from '../plan-first.js';

const OPTIONS = {
  ...applyOptions('change the files'),
  ...QUARANTINE_OPTIONS,
  ...RUNNER_OPTIONS,
  ...RESTART_OPTIONS,
  discardRecoverable: flagOption(
    '--discard-recoverable',
    'also discard tails with whole records in them',
  ),
  onlyFindings: onlyFindingsOption('files'),
  maxRate: maxRateOption(),
  ignoreFormat: IGNORE_FORMAT,
};
type Options = ValuesOf<typeof OPTIONS>;

export const recoverCommand: CommandSpec<typeof OPTIONS> = {
  summary: "do to each log's last file what a node's restart would do",
  description:
    'Discards torn tails as a restart of the node does, but keeps what it cuts, and stops where ' +
    'that would lose whole records. Without --apply it only tells what it would do.',
  argument: new Argument('<path...>', "a log's last .log file, a segment directory or a log root"),
  options: OPTIONS,
  notes: [
    'The node must be stopped. A tail with whole records in it is not discarded, though the node would. What is ' +
      'cut is first copied to the quarantine.',
  ],
  examples: [
    '$ malachi recover /var/lib/malachi/data                   what a restart would do',
    '$ malachi recover data/events-r0-s3 --apply',
    '$ malachi recover data --prealloc-bytes 67108864 --apply',
  ],
  exitCodes: {
    0: 'nothing to do, or done',
    1: 'a dry run with work left, or damage that stays',
    2: 'invalid input',
    3: 'the system failed',
    4: 'refused: whole records behind the damage, a file is open, the root is locked',
  },
  run: runRecover,
};

async function runRecover(context: Context, options: Options, paths: string[]): Promise<void> {
  const { recoverStream } = await import('../../operations/recover/recover.js');
  const { RecoveryPage } = await import('../../output/pages/recover.js');
  const request = {
    ...options,
    rules: options.release ?? undefined,
    assumeUnused: options.yes,
    onLock: context.onInterrupt,
  };
  const { disk, runner } = await readerFor(context, options);
  await planFirst(context, options, {
    logPaths: paths,
    run: (isApplied) =>
      streamedAnswer(recoverStream(disk, paths, { ...request, apply: isApplied }, runner), {
        head: { applied: isApplied },
        list: 'files',
        page: async (view) =>
          new RecoveryPage({ ...view, applied: isApplied }, await context.rescues()),
        isShown: ({ outcome, begun }) =>
          !options.onlyFindings || outcome !== 'none' || begun !== null,
      }),
    changes: ({ summary }) => summary.due,
    question: (files, { summary: { discardedRecords: records } }) => {
      const loss = records > 0 ? `; ${count(records, 'whole record')} will go` : '';
      return `Recover ${count(files, 'file')}, with the node stopped (${keptWords(options)}${loss})?`;
    },
    exitCodes: ({ summary }) => [
      summary.refused > 0 ? 4 : 0,
      summary.preserved + summary.gaps > 0 ? 1 : 0,
    ],
  });
}
