import { Command, Option } from 'commander';
import { InvalidInputError } from '../../errors.js';
import type { Progress } from '../../operations/work/progress.js';
import type { Salvage } from '../../operations/salvage/salvage.js';
import type { SalvageInput } from '../../operations/salvage/salvage-input.js';
import type { SalvageSink } from '../../operations/salvage/write-frames.js';
import type { OffsetRange } from '../../policy/sequence/split-run.js';
import { tellProblems } from '../answer.js';
import type { Context, ProgressOptions } from '../context.js';
import type { CommonOptions } from '../options.js';
import {
  addCommonOptions,
  addProgressOption,
  ignoreFormatOption,
  parseOffset,
} from '../options.js';

interface Options extends CommonOptions, ProgressOptions {
  readonly out: string;
  readonly format: 'log' | 'ndjson';
  readonly fromOffset?: bigint;
  readonly toOffset?: bigint;
  readonly includeOutOfSequence?: boolean;
  readonly healBits?: boolean;
  readonly ignoreFormat?: boolean;
}

const EXAMPLES = `
Examples:
  $ malachi salvage damaged.log --out rescue/events-r0-s3.log
  $ malachi salvage damaged.log --out records.ndjson --format ndjson
  $ malachi salvage damaged.log --out - --format ndjson | jq .offset
  $ malachi salvage data/events-r0-s3 --from-offset 120 --to-offset 135 --out piece.log

Of all whole frames the longest run with ascending offsets is kept, of equals
the one that leaves the fewest offsets missing; what a node would read is never
given up for what is only found behind damage. The others are named.

A log holds the frames byte for byte, one behind the other; inspect calls it
clean. Where records are missing the others keep the offsets that they carry,
and inspect says that they are out of sequence (of batches: damaged). It is a
good --donor all the same. A log's file is named by its first offset: the answer
tells the name.

Exit codes:
  0 the file was whole; with --to-offset: every record of the piece was
  1 something was damaged, out of sequence or missing: the rest was written
  2 invalid input
  3 reading or writing failed: no output is left behind
  4 the output is there already or in a log root, or an unknown format`;

export function salvageCommand(context: Context): Command {
  return addProgressOption(addCommonOptions(new Command('salvage')))
    .summary('get every whole record out of a damaged segment file')
    .description(
      'Writes every whole record of a file or a copy, in front of, between and behind damages, to a new ' +
        'file. What is read is not changed.',
    )
    .argument('<path>', 'a segment file or a segment directory')
    .requiredOption('--out <new>', 'a file that is not there yet, or - for stdout')
    .addOption(
      new Option('--format <format>', 'frames, or records as lines of JSON')
        .choices(['log', 'ndjson'])
        .default('log'),
    )
    .addOption(
      new Option('--from-offset <n>', 'only records of this offset or a higher one').argParser(
        parseOffset,
      ),
    )
    .addOption(
      new Option('--to-offset <n>', 'only records of this offset or a lower one').argParser(
        parseOffset,
      ),
    )
    .option(
      '--include-out-of-sequence',
      'also keep whole records that are not in the run of ascending offsets, and those inside damaged records',
    )
    .option(
      '--heal-bits',
      'also write records that are whole with one flipped bit flipped back; they are named "healed"',
    )
    .addOption(ignoreFormatOption())
    .addHelpText('after', EXAMPLES)
    .action((path: string, options: Options) => salvagePath(context, path, options));
}

async function salvagePath(context: Context, path: string, options: Options): Promise<void> {
  const { resolveSalvageInput } = await import('../../operations/salvage/salvage-input.js');
  const { hasSalvageFinding } = await import('../../operations/salvage/ledger.js');
  const { gapLine } = await import('../../report/gap-text.js');
  const { placeLines, renderSalvage } = await import('../../report/pages/salvage.js');
  const { disk, output } = context;
  const toStdout = options.out === '-';
  if (toStdout) checkStdout(options);
  const range = rangeOf(options);
  const input = resolveSalvageInput(disk, path, options);
  const answer = toStdout
    ? await writeStdout(context, input, options)
    : await writeFile(context, input, options);
  if (!answer) return;
  if (hasSalvageFinding(answer, range) || (answer.gaps.length > 0 && range.to === null)) {
    context.raise(1);
  }

  if (toStdout) {
    const style = await context.style({ color: false });
    for (const line of renderSalvage(answer, null, style).trimEnd().split('\n')) output.note(line);
  } else if (options.json === true) {
    const { renderJson } = await import('../../report/json.js');
    await output.result(
      renderJson('salvage', { ...answer, out: options.out, format: options.format }),
    );
  } else {
    await output.result(renderSalvage(answer, options.out, await context.style(options)));
  }
  for (const gap of answer.gaps) output.error(gapLine(gap));
  tellProblems(context, answer.errors);
  if (toStdout || options.format !== 'log') return;
  for (const line of placeLines(answer, options.out)) output.note(line);
}

/** @throws InvalidInputError if the range ends before it starts. */
function rangeOf(options: Options): OffsetRange {
  const { fromOffset: from = null, toOffset: to = null } = options;
  if (from !== null && to !== null && to < from) {
    throw new InvalidInputError(
      `--to-offset: expected ${from} (--from-offset) or more, found ${to}`,
    );
  }
  return { from, to };
}

/** @throws InvalidInputError for what stdout cannot take. */
function checkStdout({ json, format }: Options): void {
  if (json === true) {
    throw new InvalidInputError('--json: expected a file for --out beside it, found - (stdout)');
  }
  if (format === 'log' && process.stdout.isTTY) {
    throw new InvalidInputError(
      '--out -: expected a pipe or a file for the bytes of a log, found a terminal',
    );
  }
}

async function writeStdout(
  context: Context,
  input: SalvageInput,
  options: Options,
): Promise<Salvage | null> {
  const { output } = context;
  const sink = {
    write: (bytes: Uint8Array) => output.result(bytes),
    get isGone() {
      return output.readerGone;
    },
  };
  return run(context, input, options, sink, context.progressBeside(options));
}

async function writeFile(
  context: Context,
  input: SalvageInput,
  options: Options,
): Promise<Salvage | null> {
  const { checkOutputPlace, logRootsAbove } =
    await import('../../operations/output/output-place.js');
  const { NewFile } = await import('../../operations/output/new-file.js');
  const { disk } = context;
  const source = input.files[0]?.path ?? input.path;
  const place = checkOutputPlace(disk, options.out, { logRoots: logRootsAbove(disk, source) });
  // As cp does: who may not read the records there may not read them here.
  const created = new NewFile(disk, place, (disk.stat(source).permissions & 0o666) | 0o600);
  const takeBack = context.onInterrupt(() => created.discard());
  try {
    const sink = { write: (bytes: Uint8Array) => created.write(bytes), isGone: false };
    const answer = await run(context, input, options, sink, context.progress(options));
    created.finish();
    return answer;
  } catch (error) {
    created.discard();
    throw error;
  } finally {
    takeBack();
  }
}

async function run(
  { disk }: Context,
  input: SalvageInput,
  options: Options,
  sink: SalvageSink,
  progress: Progress | undefined,
): Promise<Salvage | null> {
  const { salvage } = await import('../../operations/salvage/salvage.js');
  const { rawFrames } = await import('../../operations/salvage/frame-span.js');
  const { framesJson } = await import('../../report/pages/salvage.js');
  const writer = options.format === 'log' ? rawFrames : framesJson;
  const includeOutOfSequence = options.includeOutOfSequence === true;
  const healBits = options.healBits === true;
  const request = { includeOutOfSequence, range: rangeOf(options), healBits, progress };
  return salvage(disk, input, request, writer, sink);
}
