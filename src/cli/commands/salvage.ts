import { Argument } from 'commander';
import { InvalidInputError } from '../../errors.js';
import type { Salvage } from '../../operations/salvage/salvage.js';
import type { SalvageInput } from '../../operations/salvage/salvage-input.js';
import type { ResultSink } from '../../output/result-writer.js';
import { tellProblems, printAnswer, wholeAnswer } from '../answer.js';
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

const OPTIONS = {
  ...PROGRESS_OPTIONS,
  out: requiredOption('--out <new>', 'a file that is not there yet, or - for stdout'),
  format: choiceOption('--format <format>', 'frames, or records as lines of JSON', [
    'log',
    'ndjson',
  ]),
  from: parsedOption(
    '--from-offset <n>',
    'only records of this offset or a higher one',
    parseOffset,
  ),
  to: parsedOption('--to-offset <n>', 'only records of this offset or a lower one', parseOffset),
  includeOutOfSequence: flagOption(
    '--include-out-of-sequence',
    'also keep whole records that are not in the run of ascending offsets, and those inside damaged records',
  ),
  healBits: flagOption(
    '--heal-bits',
    'also write records that are whole with one flipped bit flipped back; they are named "healed"',
  ),
  ignoreFormat: IGNORE_FORMAT,
};
type Options = ValuesOf<typeof OPTIONS>;

export const salvageCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'get every whole record out of a damaged segment file',
  description:
    'Writes every whole record of a file or a copy, in front of, between and behind damages, to a new ' +
    'file. What is read is not changed.',
  argument: new Argument('<path>', 'a segment file or a segment directory'),
  options: OPTIONS,
  notes: [
    'Of all whole frames the longest run with ascending offsets is kept, of equals the one that leaves the fewest ' +
      'offsets missing; what a node would read is never given up for what is only found behind damage. The others ' +
      'are named.',
    'A log holds the frames byte for byte, one behind the other; inspect calls it clean. Where records are ' +
      'missing the others keep the offsets that they carry, and inspect says that they are out of sequence (of ' +
      "batches: damaged). It is a good --donor all the same. A log's file is named by its first offset: the answer " +
      'tells the name.',
  ],
  examples: [
    '$ malachi salvage damaged.log --out rescue/events-r0-s3.log',
    '$ malachi salvage damaged.log --out records.ndjson --format ndjson',
    '$ malachi salvage damaged.log --out - --format ndjson | jq .offset',
    '$ malachi salvage data/events-r0-s3 --from-offset 120 --to-offset 135 --out piece.log',
  ],
  exitCodes: {
    0: 'the file was whole; with --to-offset: every record of the piece was',
    1: 'something was damaged, out of sequence or missing: the rest was written',
    2: 'invalid input',
    3: 'reading or writing failed: no output is left behind',
    4: 'the output is there already or in a log root, or an unknown format',
  },
  run: runSalvage,
};

async function runSalvage(context: Context, options: Options, path: string): Promise<void> {
  const { resolveSalvageInput } = await import('../../operations/salvage/salvage-input.js');
  const { hasSalvageFinding } = await import('../../operations/salvage/ledger.js');
  const { gapLine } = await import('../../output/gap-text.js');
  const { placeLines, renderSalvage } = await import('../../output/pages/salvage.js');
  const { disk, output } = context;
  const { out, format } = options;
  const toStdout = out === '-';
  checkOptions(options);
  const answer = await writeRecords(context, options, resolveSalvageInput(disk, path, options));
  if (!answer) return;
  if (hasSalvageFinding(answer, options) || (answer.gaps.length > 0 && options.to === null)) {
    context.raise(1);
  }

  if (toStdout) {
    const style = await context.style({ color: false });
    for (const line of renderSalvage(answer, null, style).trimEnd().split('\n')) output.note(line);
  } else {
    const page = wholeAnswer({ ...answer, out, format }, (_, { style }) =>
      renderSalvage(answer, out, style),
    );
    await printAnswer(context, options, page);
  }
  for (const gap of answer.gaps) output.error(gapLine(gap));
  tellProblems(context, answer.errors);
  if (toStdout || format !== 'log') return;
  for (const line of placeLines(answer, out)) output.note(line);
}

function checkOptions({ out, json, format, from, to }: Options): void {
  requireOneOnStdout(out, json);
  if (out === '-' && format === 'log' && process.stdout.isTTY) {
    throw new InvalidInputError(
      '--out -: expected a pipe or a file for the bytes of a log, found a terminal',
    );
  }
  if (from !== null && to !== null && to < from) {
    throw new InvalidInputError(
      `--to-offset: expected ${from} (--from-offset) or more, found ${to}`,
    );
  }
}

/** @returns `null` if nobody reads them to their end. */
async function writeRecords(
  context: Context,
  options: Options,
  input: SalvageInput,
): Promise<Salvage | null> {
  const { checkOutputPlace, logRootsAbove } =
    await import('../../engine/output-files/output-place.js');
  const { salvage } = await import('../../operations/salvage/salvage.js');
  const { rawFrames } = await import('../../operations/salvage/frame-span.js');
  const { framesJson } = await import('../../output/pages/salvage.js');
  const { disk } = context;
  const { out, format, from, to } = options;
  const progress = out === '-' ? context.progressBeside(options) : context.progress(options);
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
  // As cp does: who may not read the records there may not read them here.
  return withNewFile(context, place, write, (disk.stat(source).permissions & 0o666) | 0o600);
}
