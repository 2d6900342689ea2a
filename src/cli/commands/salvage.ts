import { Argument } from 'commander';
import { InvalidInputError } from '../../errors.js';
import type { Salvage } from '../../operations/salvage/salvage.js';
import type { SalvageInput } from '../../operations/salvage/salvage-input.js';
import type { ResultSink } from '../../output/result-writer.js';
import {
  printProblems,
  printResult,
  completeResult,
  exitCodeIfUnfinished,
} from '../print-result.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { IGNORE_FORMAT, PROGRESS_OPTIONS } from '../options/common.js';
import {
  choiceOption,
  flagOption,
  parsedOption,
  requiredOption,
  type ValuesOf,
} from '../options/kinds.js';
import { parseOffset } from '../options/parsers.js';
import { requireOneOnStdout, withNewFile } from '../output-file.js';
import { exitCodeOf, type ExitCode } from '../../basics/weights.js';
import { SALVAGE_WEIGHTS } from '../../operations/salvage/salvage-exit.js';

const OPTIONS = {
  ...PROGRESS_OPTIONS,
  out: requiredOption('--out <new>', 'output file (must not exist), or - for stdout'),
  format: choiceOption('--format <format>', 'raw frames, or one JSON record per line', [
    'log',
    'ndjson',
  ]),
  from: parsedOption(
    '--from-offset <n>',
    'include only records at or after this offset',
    parseOffset,
  ),
  to: parsedOption('--to-offset <n>', 'include only records at or before this offset', parseOffset),
  includeOutOfSequence: flagOption(
    '--include-out-of-sequence',
    'also include intact records that are out of offset order or embedded in corrupt records',
  ),
  healBits: flagOption(
    '--heal-bits',
    'also include records or batches that flipping one bit corrects (reported as "healed")',
  ),
  ignoreFormat: IGNORE_FORMAT,
};
type Options = ValuesOf<typeof OPTIONS>;

export const salvageCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'extract intact records from a corrupt segment',
  description:
    'Copies every intact record of a log file or segment to a new file, including records ' +
    'after the corruption. The source is not changed.',
  argument: new Argument('<path>', 'a segment file, a segment directory or a quarantine entry'),
  options: OPTIONS,
  notes: [
    'salvage selects the longest sequence of intact frames with ascending offsets. On a tie, ' +
      'it prefers the sequence with the fewest missing offsets. Records that a node can read ' +
      'always take priority over records found after corruption. Excluded frames are listed.',
    'With --format log, frames are copied byte for byte, and inspect reports the file as ' +
      'clean. Records keep their original offsets, so if any are missing, inspect reports the ' +
      'rest as out of sequence (or as corrupt, for batches). The file still works as a --donor ' +
      'for repair. A node expects each log file to be named after its first offset; salvage ' +
      'prints that name.',
  ],
  examples: [
    '$ malachi salvage damaged.log --out salvaged/events-r0-s3.log',
    '$ malachi salvage damaged.log --out records.ndjson --format ndjson',
    '$ malachi salvage damaged.log --out - --format ndjson | jq .offset',
    '$ malachi salvage data/events-r0-s3 --from-offset 120 --to-offset 135 \\',
    '    --out range.log',
  ],
  exitCodes: {
    0: 'the source was intact (with --to-offset: the exported range was intact)',
    1: 'some records were corrupt, out of sequence or missing, a change was interrupted, or a folder was not read; the intact records were written',
    2: 'invalid input',
    3: 'reading or writing failed: no output is left behind',
    4: '--out already exists or is inside a log directory, or the log directory format is unknown',
  },
  run: runSalvage,
};

async function runSalvage(context: Context, options: Options, path: string): Promise<ExitCode> {
  const { resolveSalvageInput } = await import('../../operations/salvage/salvage-input.js');
  const { gapLine } = await import('../../output/gap-text.js');
  const { placementWarnings, renderSalvage } = await import('../../output/pages/salvage.js');
  const { disk, output } = context;
  const { out, format } = options;
  const toStdout = out === '-';
  checkOptions(options);
  const result = await writeRecords(context, options, resolveSalvageInput(disk, path, options));
  const exitCode = exitCodeOf(result, SALVAGE_WEIGHTS);
  if (output.readerGone) return exitCodeIfUnfinished(exitCode);

  if (toStdout) {
    const style = await context.style({ color: false });
    for (const line of renderSalvage(result, null, style).trimEnd().split('\n')) output.note(line);
  } else {
    const page = completeResult(
      result,
      SALVAGE_WEIGHTS,
      (_, { style }) => renderSalvage(result, out, style),
      () => ({ ...result, out, format }),
    );
    await printResult(context, options, page);
  }
  for (const gap of result.gaps) output.error(gapLine(gap));
  printProblems(context, result.errors);
  if (!toStdout && format === 'log')
    for (const line of placementWarnings(result, out)) output.note(line);
  return exitCode;
}

function checkOptions({ out, json, format, from, to }: Options): void {
  requireOneOnStdout(out, json);
  if (out === '-' && format === 'log' && process.stdout.isTTY) {
    throw new InvalidInputError(
      '--out -: expected a pipe or a file for binary output, found a terminal',
    );
  }
  if (from !== null && to !== null && to < from) {
    throw new InvalidInputError(
      `--to-offset: expected ${from} (--from-offset) or more, found ${to}`,
    );
  }
}

async function writeRecords(
  context: Context,
  options: Options,
  input: SalvageInput,
): Promise<Salvage> {
  const { checkOutputPlace, logRootsAbove } =
    await import('../../engine/output-files/output-place.js');
  const { salvage } = await import('../../operations/salvage/salvage.js');
  const { rawFrames } = await import('../../operations/salvage/frame-span.js');
  const { framesJson } = await import('../../output/pages/salvage.js');
  const { disk } = context;
  const { out, format, from, to } = options;
  const progress = out === '-' ? context.streamingProgress(options) : context.progress(options);
  const request = { ...options, range: { from, to }, progress };
  const write = (sink: ResultSink) =>
    salvage(disk, input, request, format === 'log' ? rawFrames : framesJson, {
      write: (bytes) => sink.result(bytes),
      get isGone() {
        return sink.readerGone;
      },
    });
  if (out === '-') return write(context.output);
  const source = input.files[0]?.path ?? input.path;
  const place = checkOutputPlace(disk, out, { logRoots: logRootsAbove(disk, source) });
  // Inherit the source's permissions, as cp does, to avoid exposing the records to other users.
  return withNewFile(context, place, write, (disk.stat(source).permissions & 0o666) | 0o600);
}
