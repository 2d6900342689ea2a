import { MAX_DEFAULT_JOBS } from '../../basics/default-jobs.js';
import {
  defaultOption,
  flagOption,
  GROUPS,
  optionGroup,
  parsedOption,
  type TypedOption,
  type ValuesOf,
} from './kinds.js';
import { parseRelease, integerParser } from './parsers.js';

/** Options for commands without JSON output. */
export const TEXT_OPTIONS = optionGroup(GROUPS.output, {
  color: flagOption('--no-color', 'disable color (same as NO_COLOR)'),
  quiet: flagOption('-q, --quiet', 'suppress progress and notes on stderr'),
});

export const OUTPUT_OPTIONS = {
  json: flagOption('--json', 'print one JSON document').helpGroup(GROUPS.output),
  ...TEXT_OPTIONS,
};
export type OutputOptions = ValuesOf<typeof OUTPUT_OPTIONS>;

const showsProgress = flagOption('--no-progress', 'hide the progress line').helpGroup(
  GROUPS.output,
);

/** Options for long-running commands. */
export const PROGRESS_OPTIONS = { ...OUTPUT_OPTIONS, showsProgress };
export type ProgressOptions = ValuesOf<typeof PROGRESS_OPTIONS>;

/** Options for commands that read files in parallel. */
export const RUNNER_OPTIONS = {
  ...PROGRESS_OPTIONS,
  jobs: parsedOption(
    '-j, --jobs <n>',
    `threads for reading files (default: one per core, at most ${MAX_DEFAULT_JOBS})`,
    integerParser(1),
  ).helpGroup(GROUPS.input),
};
export type RunnerOptions = ValuesOf<typeof RUNNER_OPTIONS>;

/** Node settings needed to predict what a restart does to a file. */
export const RESTART_OPTIONS = optionGroup(GROUPS.input, {
  preallocBytes: defaultOption(
    '--prealloc-bytes <n>',
    "the node's configured preallocation size",
    integerParser(0),
    '0',
  ),
  release: parsedOption(
    '--release <x.y>',
    'Malachi server version, such as 0.30; recovery rules changed in 0.26, 0.28.3 and 0.30 ' +
      '(default: detected from the log directory)',
    parseRelease,
  ),
});

export const IGNORE_FORMAT = flagOption(
  '--ignore-format',
  'proceed even if malachi.format is not recognized; a write or a plan can then truncate newer records',
).helpGroup(GROUPS.input);

export function onlyFindingsOption(items: 'files' | 'segments'): TypedOption<boolean> {
  return flagOption(
    '--only-findings',
    `list only ${items} that need attention; totals still include all ${items}`,
  );
}
