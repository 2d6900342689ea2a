import {
  defaultOption,
  flagOption,
  parsedOption,
  type TypedOption,
  type ValuesOf,
} from './kinds.js';
import { parseRelease, wholeNumber } from './parsers.js';

/** Of a command that has no answer in JSON. */
export const TEXT_OPTIONS = {
  color: flagOption('--no-color', 'no colour, as with NO_COLOR'),
  quiet: flagOption('-q, --quiet', 'no progress and no notes on stderr'),
};

export const ANSWER_OPTIONS = {
  json: flagOption('--json', 'print one JSON document'),
  ...TEXT_OPTIONS,
};
export type AnswerOptions = ValuesOf<typeof ANSWER_OPTIONS>;

const showsProgress = flagOption('--no-progress', 'no progress line');

/** Of a command whose work can take long. */
export const PROGRESS_OPTIONS = { ...ANSWER_OPTIONS, showsProgress };
export type ProgressOptions = ValuesOf<typeof PROGRESS_OPTIONS>;

/** Of a command that reads many files. */
export const RUNNER_OPTIONS = {
  ...ANSWER_OPTIONS,
  jobs: parsedOption(
    '-j, --jobs <n>',
    'worker threads (default: the number of cores)',
    wholeNumber(1),
  ),
  showsProgress,
};
export type RunnerOptions = ValuesOf<typeof RUNNER_OPTIONS>;

/** What it takes to tell what a node's restart does to a file. */
export const RESTART_OPTIONS = {
  preallocBytes: defaultOption(
    '--prealloc-bytes <n>',
    'preallocation size that the node runs with',
    wholeNumber(0),
    '0',
  ),
  release: parsedOption(
    '--release <x.y>',
    'the release of the nodes, whose rules changed with 0.26 (default: as the log root tells)',
    parseRelease,
  ),
};

export const IGNORE_FORMAT = flagOption(
  '--ignore-format',
  'also work on log roots whose malachi.format is not understood',
);

/** Of very many, a person wants to see those that something is wrong with. */
export function onlyFindingsOption(items: 'files' | 'segments'): TypedOption<boolean> {
  return flagOption(
    '--only-findings',
    `list only ${items} that need attention; the sums count all`,
  );
}
