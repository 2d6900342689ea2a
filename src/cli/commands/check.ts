import { availableParallelism } from 'node:os';
import { Argument } from 'commander';
import { printAnswer, tellProblems, wholeAnswer } from '../answer.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { PROGRESS_OPTIONS } from '../options/common.js';
import { defaultOption, textOption, type ValuesOf } from '../options/kinds.js';
import { parseSeconds } from '../options/parsers.js';

const OPTIONS = {
  ...PROGRESS_OPTIONS,
  filter: textOption('--filter <text>', 'only cases with this text in their name'),
  timeoutSeconds: defaultOption(
    '--timeout <time>',
    'a case that takes longer is ended, and has failed',
    parseSeconds,
    '5m',
  ),
  junit: textOption('--junit <file>', 'also write a JUnit XML report'),
};
type Options = ValuesOf<typeof OPTIONS>;

export const checkCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'run fixture cases and tell how their answers differ',
  description: 'Runs the cases at and below a directory, for CI. The fixtures are not changed.',
  argument: new Argument('<dir>', 'a directory of cases'),
  options: OPTIONS,
  notes: [
    'A case is a directory with a case.json:',
    ['{"args": ["inspect", "--json", "data"], "exit": 1,', ' "json": {"summary": {"torn": 1}}}'],
    'It is run there. The exit code must be this one, and the answer must contain this JSON: objects may have ' +
      'more keys, arrays have as many elements. A command that can write runs in a copy of the directory, and of ' +
      'the paths in "copy".',
  ],
  examples: [
    '$ malachi check ci/cases',
    '$ malachi check ci/cases --filter torn --json | jq .cases',
    '$ malachi check ci/cases --junit report.xml',
  ],
  exitCodes: {
    0: 'every case passed',
    1: 'a case failed',
    2: 'an invalid case, or none',
    3: 'a case could not be run',
    4: "the report's name is taken",
  },
  run: runCheck,
};

async function runCheck(context: Context, options: Options, directory: string): Promise<void> {
  const { check } = await import('../../operations/check/check.js');
  const { checkDocument, renderCheck } = await import('../../output/pages/check.js');
  const { spawnToolkit } = await import('../spawn-toolkit.js');
  const { disk, onInterrupt } = context;
  const { filter, junit, timeoutSeconds } = options;
  const answer = await check(
    { disk, onInterrupt, run: (args, place) => spawnToolkit(context, args, place, timeoutSeconds) },
    directory,
    {
      jobs: availableParallelism(),
      progress: context.progress(options),
      ...(filter !== null && { filter }),
    },
  );
  if (answer.summary.failed > 0) context.raise(1);
  await printAnswer(context, options, wholeAnswer(answer, renderCheck, checkDocument));
  tellProblems(context, answer.errors);
  if (junit === null) return;
  const { renderJunit } = await import('../../output/junit.js');
  const { writeJunit } = await import('../../operations/check/write-junit.js');
  writeJunit(disk, junit, renderJunit(answer, directory));
}
