import { Argument } from 'commander';
import { reportProblems, printResult, streamedResult } from '../print-result.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import {
  IGNORE_FORMAT,
  RESTART_OPTIONS,
  RUNNER_OPTIONS,
  onlyFindingsOption,
} from '../options/common.js';
import { flagOption, type ValuesOf } from '../options/kinds.js';

const OPTIONS = {
  ...RESTART_OPTIONS,
  map: flagOption(
    '--map',
    "draw a one-line map of each file's intact, corrupt, recoverable and blank regions",
  ),
  hex: flagOption('--hex', 'show a hex dump around each corrupt region'),
  byTopic: flagOption('--by-topic', 'total the records and bytes of each topic'),
  onlyFindings: onlyFindingsOption('files'),
  ignoreFormat: IGNORE_FORMAT,
  ...RUNNER_OPTIONS,
};
type Options = ValuesOf<typeof OPTIONS>;

export const inspectCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'check segment files for corruption',
  description:
    'Scans segment files the way a node does at startup. Reports what the node would do to ' +
    'each file and which records are still recoverable. Nothing is changed.',
  argument: new Argument('<path...>', 'a .log file, a segment directory or a log directory'),
  options: OPTIONS,
  notes: [
    'A file given directly may have any name ending in .log. If the name is not a base ' +
      'offset, the offset of the first record is used.',
    'With --by-topic, a table of topics replaces the table of files, and --json adds "topics". ' +
      'The totals count every replica given, and exclude records after corruption.',
  ],
  examples: [
    '$ malachi inspect /var/lib/malachi/data          # all segments of a node',
    '$ malachi inspect data/events-r0-s3 --map --hex  # one segment in detail',
    '$ malachi inspect data --by-topic                # size of each topic',
    '$ malachi inspect data/*/00000000000000000000.log --json | jq .summary',
  ],
  exitCodes: {
    0: 'every file is clean or has a blank tail',
    1: 'a torn write, corruption (rot), a bad or stale index, wrong offsets, or gaps',
    2: 'invalid input',
    3: 'a file could not be read',
    4: 'unknown log directory format',
  },
  run: runInspect,
};

async function runInspect(context: Context, options: Options, paths: string[]): Promise<void> {
  const { inspectStream, hasFinding } = await import('../../operations/inspect/inspect.js');
  const request = { ...options, rules: options.release ?? undefined };
  const stream = inspectStream(context.disk, paths, request, context.runner(options));
  const result = streamedResult(stream, {
    list: 'files',
    page: async ({ style }) => {
      const { InspectionPage } = await import('../../output/pages/inspect.js');
      return new InspectionPage(style, await context.salvageDirectory(), !options.byTopic);
    },
    isShown: (file) => !options.onlyFindings || hasFinding(file),
    exitCodes: (file) => [hasFinding(file) ? 1 : 0],
  });
  const end = await printResult(context, options, result);
  if (!end) return;
  if (end.gaps.length > 0) context.raise(1);
  reportProblems(context, end.errors);
}
