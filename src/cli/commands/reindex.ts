import { Argument } from 'commander';
import { ONLY_STOPPED_NODES } from '../../basics/stop-advice.js';
import { completeResult } from '../print-result.js';
import type { CommandOptions, CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { applyOptions } from '../options/changing.js';
import { IGNORE_FORMAT, PROGRESS_OPTIONS } from '../options/common.js';
import { parsedOption } from '../options/kinds.js';
import { integerParser } from '../options/parsers.js';
import { confirmAndRun } from '../confirm-and-run.js';
import { checkPathsToChange, lacksRaftState } from '../path-notes.js';
import { REINDEX_WEIGHTS } from '../../operations/reindex/reindex-exit.js';
import type { ExitCode } from '../../basics/weights.js';

const OPTIONS = {
  ...applyOptions('write the indexes'),
  ...PROGRESS_OPTIONS,
  indexInterval: parsedOption(
    '--index-interval <n>',
    'minimum bytes between index entries (default: 4096)',
    integerParser(1),
  ),
  ignoreFormat: IGNORE_FORMAT,
};
type Options = CommandOptions<typeof OPTIONS>;

export const reindexCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'rebuild the sidecar indexes of intact files',
  description:
    'Rebuilds sidecar indexes from the records, replacing the old indexes. This is a dry run ' +
    'unless --apply is given.',
  argument: new Argument('<path...>', 'a .log file, a segment directory or a log directory'),
  options: OPTIONS,
  notes: [
    'Stop the node first. Only files that are sealed or already have an index are checked. ' +
      'Files with corrupt records are reported and skipped. A valid index is rebuilt only if ' +
      '--index-interval would change it.',
  ],
  examples: [
    '$ malachi reindex /var/lib/malachi/log    # list bad indexes',
    '$ malachi reindex data/events-r0-s3 --apply',
    '$ malachi reindex data --index-interval 1024 --apply',
  ],
  exitCodes: {
    0: 'every index is valid or was rebuilt',
    1: 'a dry run found indexes to rebuild, records are corrupt, a change was interrupted, or a folder was not read or fully searched',
    2: 'invalid input',
    3: 'I/O or system error',
    4: 'refused: a file is open or the log directory is locked',
  },
  run: runReindex,
};

async function runReindex(context: Context, options: Options, paths: string[]): Promise<ExitCode> {
  const { reindex } = await import('../../operations/reindex/reindex.js');
  const { reindexQuestion, renderReindex } = await import('../../output/pages/reindex.js');
  const lacksMetadata = lacksRaftState(checkPathsToChange(context, paths));
  const progress = context.progress(options);
  const request = {
    indexInterval: options.indexInterval,
    ignoreFormat: options.ignoreFormat,
    assumeStopped: options.assumeStopped,
    onInterrupt: context.onInterrupt,
    progress,
  };
  const { exitCode } = await confirmAndRun(context, options, {
    logPaths: paths,
    run: async (apply, preview) =>
      completeResult(
        await reindex(context.disk, paths, { ...request, apply, preview }),
        REINDEX_WEIGHTS,
        (result, view) => renderReindex(result, { ...view, lacksMetadata }),
      ),
    changes: ({ summary }) => summary.rebuilt,
    question: (_, preview) => `${ONLY_STOPPED_NODES}\n${reindexQuestion(preview)}`,
  });
  return exitCode;
}
