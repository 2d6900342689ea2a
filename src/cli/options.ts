import type { Command } from 'commander';
import { InvalidArgumentError, Option } from 'commander';
import type { Rules } from '../format/frame-format.js';

/** Options that every command has. */
export interface CommonOptions {
  readonly json?: boolean;
  readonly color: boolean;
  readonly quiet?: boolean;
}

export function addCommonOptions(command: Command): Command {
  return addOutputOptions(command.addOption(new Option('--json', 'print one JSON document')));
}

/** Those of a command that has no answer in JSON. */
export function addOutputOptions(command: Command): Command {
  return command
    .addOption(new Option('--no-color', 'no colour, as with NO_COLOR'))
    .addOption(new Option('-q, --quiet', 'no progress and no notes on stderr'));
}

/** Options of commands that read many files. */
export function addRunnerOptions(command: Command): Command {
  return addProgressOption(
    command.addOption(
      new Option('-j, --jobs <n>', 'worker threads (default: the number of cores)').argParser(
        wholeNumber(1),
      ),
    ),
  );
}

/** The option of every command whose work can take long. */
export function addProgressOption(command: Command): Command {
  return command.addOption(new Option('--no-progress', 'no progress line'));
}

/** Options of every command that is a dry run until it is told to write. */
export function addApplyOptions(command: Command, what: string): Command {
  return command
    .addOption(new Option('--apply', what))
    .addOption(
      new Option('-n, --dry-run', 'only tell, which is what happens without --apply').conflicts(
        'apply',
      ),
    )
    .addOption(
      new Option('-y, --yes', 'ask nothing, and go on where open files cannot be checked for'),
    );
}

/** Of very many files, a person wants to see those that something is wrong with. */
export function onlyFindingsOption(what = 'files'): Option {
  return new Option('--only-findings', `list only ${what} that need attention; the sums count all`);
}

export function preallocOption(): Option {
  return new Option('--prealloc-bytes <n>', 'preallocation size that the node runs with')
    .argParser(wholeNumber(0))
    .default(0);
}

export function ignoreFormatOption(): Option {
  return new Option(
    '--ignore-format',
    'also work on log roots whose malachi.format is not understood',
  );
}

/** An option that may be given several times. */
export function listOption(flags: string, description: string): Option {
  return new Option(flags, description)
    .argParser((text: string, before: readonly string[] = []) => [...before, text])
    .default([], 'none');
}

/** Parses a whole number of an option; digits only, so that `1e3`, `0x10` and `-1` are refused. */
export function wholeNumber(least: number): (text: string) => number {
  return (text) => {
    const number = Number(text);
    if (!/^\d+$/.test(text) || number < least || !Number.isSafeInteger(number)) {
      throw new InvalidArgumentError(`Expected a whole number from ${least} to 2^53-1.`);
    }
    return number;
  };
}

const MAX_U64 = 0xffff_ffff_ffff_ffffn;

/** Parses an offset of an option. */
export function parseOffset(text: string): bigint {
  const offset = /^\d{1,20}$/.test(text) ? BigInt(text) : null;
  if (offset === null || offset > MAX_U64) {
    throw new InvalidArgumentError('Expected a whole number from 0 to 2^64-1.');
  }
  return offset;
}

export interface ReleaseOptions {
  readonly release?: Rules;
}

export function releaseOption(): Option {
  return new Option(
    '--release <x.y>',
    'the release of the nodes, whose rules changed with 0.26 (default: as the log root tells)',
  ).argParser((text): Rules => {
    const [, major, minor] = /^v?(\d+)\.(\d+)(?:\.\d+\S*)?$/.exec(text) ?? [];
    if (minor === undefined) throw new InvalidArgumentError('Expected a release such as 0.28.');
    return Number(major) > 0 || Number(minor) >= 26 ? 'newer' : 'older';
  });
}
