import { Argument } from 'commander';
import { count } from '../../output/words.js';
import { wholeAnswer } from '../answer.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { applyOptions } from '../options/changing.js';
import { IGNORE_FORMAT, PROGRESS_OPTIONS } from '../options/common.js';
import { parsedOption, type ValuesOf } from '../options/kinds.js';
import { wholeNumber } from '../options/parsers.js';
import { planFirst } from '../plan-first.js';

const OPTIONS = {
  ...applyOptions('write the indexes'),
  ...PROGRESS_OPTIONS,
  indexInterval: parsedOption(
    '--index-interval <n>',
    'least distance of two entries in bytes (default: 4096)',
    wholeNumber(1),
  ),
  ignoreFormat: IGNORE_FORMAT,
};
type Options = ValuesOf<typeof OPTIONS>;

export const reindexCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'rebuild the sidecar indexes of intact files',
  description:
    'Writes sidecar indexes anew from the records, each in the place of the old one. Without ' +
    '--apply it only tells which it would write.',
  argument: new Argument('<path...>', 'a .log file, a segment directory or a log root'),
  options: OPTIONS,
  notes: [
    'The node must be stopped. Sealed files and those that have an index are looked at; a file with damaged ' +
      'records is named and left alone. An index that is right stays, unless --index-interval asks for another one.',
  ],
  examples: [
    '$ malachi reindex /var/lib/malachi/data                 which indexes are bad',
    '$ malachi reindex data/events-r0-s3 --apply',
    '$ malachi reindex data --index-interval 1024 --apply',
  ],
  exitCodes: {
    0: 'all are right, or rebuilt',
    1: 'a dry run with work left, or damaged records',
    2: 'invalid input',
    3: 'the system failed',
    4: 'refused: a file is open, the log root is locked',
  },
  run: runReindex,
};

async function runReindex(context: Context, options: Options, paths: string[]): Promise<void> {
  const { reindex } = await import('../../operations/reindex/reindex.js');
  const { renderReindex } = await import('../../output/pages/reindex.js');
  const progress = context.progress(options);
  const request = { ...options, assumeUnused: options.yes, onLock: context.onInterrupt, progress };
  await planFirst(context, options, {
    run: async (apply) =>
      wholeAnswer(await reindex(context.disk, paths, { ...request, apply }), renderReindex),
    changes: ({ summary }) => summary.rebuilt,
    question: (indexes) => `Write ${count(indexes, 'index', 'indexes')}, with the node stopped?`,
    exitCodes: ({ summary }) => [summary.damaged + summary.lost_end > 0 ? 1 : 0],
  });
}
