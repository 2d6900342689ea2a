import { Argument } from 'commander';
import { tellProblems, printAnswer, streamedAnswer } from '../answer.js';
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
  map: flagOption('--map', 'draw each file on one line: good, damaged, recoverable, blank'),
  hex: flagOption('--hex', 'show the bytes around each damage'),
  onlyFindings: onlyFindingsOption('files'),
  ignoreFormat: IGNORE_FORMAT,
  ...RUNNER_OPTIONS,
};
type Options = ValuesOf<typeof OPTIONS>;

export const inspectCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'tell what segment files hold and what a node would do to them',
  description:
    'Reads segment files as a node does on recovery, and shows beside its verdict what the bytes ' +
    'still hold. Nothing is changed.',
  argument: new Argument('<path...>', 'a .log file, a segment directory or a log root'),
  options: OPTIONS,
  notes: [
    'A lone file may have any name that ends in .log: where the name does not tell the first offset, the first ' +
      'record does.',
  ],
  examples: [
    '$ malachi inspect /var/lib/malachi/data                  every copy below a log root',
    '$ malachi inspect data/events-r0-s3 --map --hex          one copy, with pictures',
    '$ malachi inspect data/*/00000000000000000000.log --json | jq .summary',
  ],
  exitCodes: {
    0: 'all clean or blank',
    1: 'torn, rot, a bad or stale index, wrong offsets, gaps',
    2: 'invalid input',
    3: 'a file could not be read',
    4: 'an unknown log root format',
  },
  run: runInspect,
};

async function runInspect(context: Context, options: Options, paths: string[]): Promise<void> {
  const { inspectStream, hasFinding } = await import('../../operations/inspect/inspect.js');
  const request = { ...options, rules: options.release ?? undefined };
  const stream = inspectStream(context.disk, paths, request, context.runner(options));
  const answer = streamedAnswer(stream, {
    list: 'files',
    page: async ({ style }) => {
      const { InspectionPage } = await import('../../output/pages/inspect.js');
      return new InspectionPage(style, await context.rescues());
    },
    isShown: (file) => !options.onlyFindings || hasFinding(file),
    exitCodes: (file) => [hasFinding(file) ? 1 : 0],
  });
  const end = await printAnswer(context, options, answer);
  if (!end) return;
  if (end.gaps.length > 0) context.raise(1);
  tellProblems(context, end.errors);
}
