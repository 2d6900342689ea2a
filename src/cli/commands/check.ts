import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Argument, type Command } from 'commander';
import { printResult, printProblems, completeResult } from '../print-result.js';
import { defaultJobs } from '../../basics/default-jobs.js';
import { pathExists } from '../../disk/durable.js';
import { isExpected, orNull } from '../../errors.js';
import type { CommandWrites } from '../../operations/check/case-file.js';
import { MalachiCommand, type CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { PROGRESS_OPTIONS } from '../options/common.js';
import {
  defaultOption,
  flagOption,
  listOption,
  textOption,
  type ValuesOf,
} from '../options/kinds.js';
import { parseSeconds } from '../options/parsers.js';
import { shortenedErrors } from '../../output/error-list.js';
import { shortenedLines } from '../../output/long-lists.js';
import { CHECK_WEIGHTS } from '../../operations/check/check-exit.js';
import type { ExitCode } from '../../basics/weights.js';

const OPTIONS = {
  ...PROGRESS_OPTIONS,
  filters: listOption('--filter <text>', 'run only cases whose name contains this text', String),
  update: flagOption('--update', 'record new cases, and rewrite those that fail'),
  timeoutSeconds: defaultOption(
    '--timeout <time>',
    'terminate and fail any case that runs longer than this',
    parseSeconds,
    '5m',
  ),
  junit: textOption('--junit <file>', 'also write a JUnit XML report'),
};
type Options = ValuesOf<typeof OPTIONS>;

export const checkCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'run fixture cases and report unexpected results',
  description: 'Runs all test cases under the directories, for CI. Only --update changes them.',
  argument: new Argument('<dir...>', 'directories of cases, including nested and linked ones'),
  options: OPTIONS,
  notes: [
    'A case is a directory with a case.json:',
    ['{"args": ["inspect", "--json", "data"], "exit": 1,', ' "json": {"summary": {"torn": 1}}}'],
    'The command runs in that directory. Its exit code must equal "exit", and its output must ' +
      'contain "json": objects may have extra keys, but arrays must have the same length. A ' +
      'command that can write runs on a temporary copy of the directory and of the paths listed ' +
      'in "copy". A copied path keeps only its last component: with "copy": ["../data"], write "data" in "args". ' +
      'Any change outside that copy is refused, as is --apply on other hosts.',
    '--update changes "exit" and the values of the keys that a case already has, and prints the ' +
      'differences. A new case needs only "args": it receives "exit" and the summary of its JSON output. ' +
      'An empty array or object is filled, without times and absolute paths. A case stays unchanged if it would ' +
      'lose a key, adopt exit code 2 or 3, or fail a second run, or if it has no log file.',
    'Cases inherit no MALACHI_* variable, except a relative MALACHI_CLUSTER that names a file in ' +
      'the case. If check fails, so does the --junit report.',
  ],
  examples: [
    '$ malachi check ci/cases',
    '$ malachi check ci/cases --filter torn --json | jq .cases',
    '$ malachi check ci/cases --junit report.xml',
  ],
  exitCodes: {
    0: 'every case passed or was updated',
    1: 'a case failed',
    2: 'a case is invalid or has a Git LFS pointer, a link is broken, or a directory or filter has no case',
    3: 'a case could not be run, or crashed',
    4: 'the --junit path is taken by another file',
  },
  run: runCheck,
};

function writesOf(program: Command, name: string): CommandWrites {
  const command = program.commands.find((one) => one.name() === name);
  // Any other first word, such as `--`, may still precede a command.
  if (!command)
    return program
      .createHelp()
      .visibleOptions(program)
      .some(({ long }) => long === name)
      ? []
      : 'anywhere';
  if (!(command instanceof MalachiCommand)) return [];
  return command.readOnly?.outputs.flatMap(({ long }) => long ?? []) ?? 'anywhere';
}

async function runCheck(
  context: Context,
  options: Options,
  directories: string[],
  program: Command,
): Promise<ExitCode> {
  const { check } = await import('../../operations/check/check.js');
  const { caseTitle, checkDocument, renderCheck } = await import('../../output/pages/check.js');
  const { spawnMalachi } = await import('../spawn-malachi.js');
  const { absoluteNodeOptions } = await import('../../disk/preloads.js');
  const { disk, onInterrupt } = context;
  const { filters, update, junit, timeoutSeconds } = options;
  const { writeJunit } = await import('../../operations/check/write-junit.js');
  const { renderJunit, renderJunitError } = await import('../../output/junit.js');
  // This report remains if the run is killed.
  if (junit !== null) writeJunit(disk, junit, renderJunitError('malachi check did not finish'));
  const nodeOptions = absoluteNodeOptions();
  const result = await check(
    {
      disk,
      onInterrupt,
      sleep,
      clusterFile: process.env['MALACHI_CLUSTER'],
      writesOf: (name) => writesOf(program, name),
      run: (run) => spawnMalachi(context, run, timeoutSeconds, nodeOptions),
    },
    directories,
    {
      jobs: defaultJobs(),
      progress: context.progress(options),
      filters,
      update,
    },
  );
  const printable = completeResult(result, CHECK_WEIGHTS, renderCheck, checkDocument);
  const { exitCode } = await printResult(context, options, printable);
  const { cases, errors } = result;
  const titleOf = (name: string) => (options.json ? name : caseTitle(name, context.call));
  const warnings = cases.flatMap(({ name, warning }) =>
    warning ? `warning: ${titleOf(name)}: ${warning}` : [],
  );
  for (const line of options.json ? warnings : shortenedLines(warnings, 'warnings'))
    context.output.error(line);
  printProblems(context, options.json ? errors : shortenedErrors(errors));
  if (junit !== null) writeJunit(disk, junit, renderJunit(result, directories.join(', ')));
  return exitCode;
}

/**
 * Replaces an existing `--junit` report with the error that ended a run of `check`. Reads the
 * arguments leniently, because the error may be a usage error.
 */
export async function failJunitReport(
  { disk }: Context,
  args: readonly string[],
  message: string,
): Promise<void> {
  const options = { junit: { type: 'string' } } as const;
  const { values, positionals } = parseArgs({ args: [...args], options, strict: false });
  const { junit } = values;
  if (positionals[0] !== 'check' || typeof junit !== 'string') return;
  const { writeJunit } = await import('../../operations/check/write-junit.js');
  const { renderJunitError } = await import('../../output/junit.js');
  orNull(() => {
    if (pathExists(disk, junit)) writeJunit(disk, junit, renderJunitError(message));
  }, isExpected);
}
