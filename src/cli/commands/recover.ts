import { Argument } from 'commander';
import { ONLY_STOPPED_NODES } from '../../basics/stop-advice.js';
import { count } from '../../output/words.js';
import { streamedResult } from '../print-result.js';
import type { CommandOptions, CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { QUARANTINE_OPTIONS, applyOptions, describeBackup } from '../options/changing.js';
import {
  IGNORE_FORMAT,
  RESTART_OPTIONS,
  RUNNER_OPTIONS,
  onlyFindingsOption,
} from '../options/common.js';
import { flagOption } from '../options/kinds.js';
import { maxRateOption, readerFor } from '../paced-reader.js';
import { confirmAndRun } from '../confirm-and-run.js';
import { startRun } from '../quarantine/start-run.js';
import { checkPathsToChange, lacksRaftState } from '../path-notes.js';
import { RECOVERY_WEIGHTS, recoveredFileWeights } from '../../operations/recover/recover-exit.js';
import type { ExitCode } from '../../basics/weights.js';

const OPTIONS = {
  ...applyOptions('change the files'),
  ...QUARANTINE_OPTIONS,
  ...RESTART_OPTIONS,
  discardRecoverable: flagOption(
    '--discard-recoverable',
    'DATA LOSS: also discard tails that contain intact records or a full-length frame',
  ),
  onlyFindings: onlyFindingsOption('files'),
  maxRate: maxRateOption(),
  ignoreFormat: IGNORE_FORMAT,
  ...RUNNER_OPTIONS,
};
type Options = CommandOptions<typeof OPTIONS>;

export const recoverCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'truncate torn writes, as a node restart would',
  description:
    "Discards the torn tail of each log's last file, as a node does at startup. This is a dry " +
    'run unless --apply is given.',
  argument: new Argument(
    '<path...>',
    "a log's last .log file, a segment directory or a log directory",
  ),
  options: OPTIONS,
  notes: [
    'Stop the node first. Unlike the node, recover refuses to discard a tail that contains ' +
      'intact records or a full-length frame, which may be a corrupt record. It backs up the ' +
      'removed bytes to the quarantine. Use malachi restore to undo.',
    'With --prealloc-bytes, a torn tail is zeroed and the file keeps its size. Only the rules ' +
      'before Malachi 0.28.3 also extend an unsealed file to that size.',
  ],
  examples: [
    '$ malachi recover /var/lib/malachi/log    # dry run',
    '$ malachi recover data/events-r0-s3 --apply',
    '$ malachi recover data --prealloc-bytes 67108864 --apply',
  ],
  exitCodes: {
    0: 'recovery succeeded or was not needed',
    1: 'a dry run found changes to make, corruption remains, or a folder was not read or fully searched',
    2: 'invalid input',
    3: 'I/O or system error',
    4:
      'refused: the tail has intact records or a full-length frame, a file is open, or the log ' +
      'directory is locked',
  },
  run: runRecover,
};

async function runRecover(context: Context, options: Options, paths: string[]): Promise<ExitCode> {
  const { recoverStream } = await import('../../operations/recover/recover.js');
  const { RecoveryPage } = await import('../../output/pages/recover.js');
  const currentRun = startRun(context, options.cluster, { paths });
  const request = {
    preallocBytes: options.preallocBytes,
    discardRecoverable: options.discardRecoverable,
    quarantine: options.quarantine,
    ignoreFormat: options.ignoreFormat,
    run: currentRun,
    knownNodes: options.cluster.knownNodes,
    rules: options.release ?? undefined,
    assumeStopped: options.assumeStopped,
    onInterrupt: context.onInterrupt,
  };
  const lacksMetadata = lacksRaftState(checkPathsToChange(context, paths));
  const { disk, runner } = await readerFor(context, options);
  const { exitCode } = await confirmAndRun(context, options, {
    currentRun,
    logPaths: paths,
    run: (isApplied, preview) =>
      streamedResult(
        recoverStream(disk, paths, { ...request, apply: isApplied, preview }, runner),
        {
          head: { applied: isApplied },
          list: 'files',
          page: async (view) =>
            new RecoveryPage(
              { ...view, lacksMetadata, applied: isApplied },
              await context.salvageDirectory(),
            ),
          isShown: ({ outcome, begun }) =>
            !options.onlyFindings || outcome !== 'none' || begun !== null,
          weights: { item: recoveredFileWeights(isApplied), end: RECOVERY_WEIGHTS },
        },
      ),
    changes: ({ summary }) => summary.due,
    question: (files, { summary: { discardedRecords: records } }) => {
      const loss =
        records > 0 ? `DATA LOSS: ${count(records, 'intact record')} will be discarded.\n` : '';
      return `${ONLY_STOPPED_NODES}\n${loss}Recover ${count(files, 'file')} (${describeBackup(options)})?`;
    },
  });
  return exitCode;
}
