import { Argument } from 'commander';
import type { DumpEnd, dumpSteps } from '../../operations/dump/dump.js';
import type { DumpRenderer } from '../../output/pages/dump.js';
import { VALUE_FORMS } from '../../output/record-json.js';
import { ResultWriter } from '../../output/result-writer.js';
import { reportProblems } from '../print-result.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { IGNORE_FORMAT, PROGRESS_OPTIONS } from '../options/common.js';
import {
  choiceOption,
  defaultOption,
  flagOption,
  parsedOption,
  type ValuesOf,
} from '../options/kinds.js';
import { parseOffset, integerParser } from '../options/parsers.js';

const OPTIONS = {
  ...PROGRESS_OPTIONS,
  fromOffset: defaultOption(
    '--from-offset <n>',
    'include only records at or after this offset',
    parseOffset,
    '0',
  ),
  limit: parsedOption(
    '--limit <n>',
    'stop after this many records (default: all)',
    integerParser(1),
  ),
  reverse: flagOption('--reverse', 'show the last record first'),
  format: choiceOption('--format <format>', 'how to show records', ['table', 'ndjson']),
  value: choiceOption('--value <form>', 'how to show values', VALUE_FORMS),
  ignoreFormat: IGNORE_FORMAT,
};
type Options = ValuesOf<typeof OPTIONS>;

export const dumpCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'print the records of a log file or segment',
  description: 'Prints records in offset order. Nothing is changed.',
  argument: new Argument('<path>', 'a .log file or a segment directory'),
  options: OPTIONS,
  notes: [
    'In ndjson output, each field is {"encoding": "utf8", "hex", "base64" or "none", "bytes": ' +
      'N, "data": "…"}. Decode "data" according to "encoding". Tables show at most the first ' +
      '4096 bytes of a field.',
  ],
  examples: [
    '$ malachi dump data/events-r0-s3',
    '$ malachi dump data/events-r0-s3 --reverse --limit 10',
    '$ malachi dump data/events-r0-s3 --from-offset 1200 --format ndjson',
    '$ malachi dump data/events-r0-s3 --format ndjson | jq -r .value.data',
  ],
  exitCodes: {
    0: 'all records are shown',
    1:
      'files are not contiguous, or a file is corrupt and its records after the corruption are ' +
      'not shown (with --limit, only corruption between the records shown counts)',
    2: 'invalid input',
    3: 'a file could not be read',
    4: 'unknown log directory format',
  },
  run: runDump,
};

async function runDump(context: Context, options: Options, path: string): Promise<void> {
  const { resolveCopy } = await import('../../engine/copies/resolve-copy.js');
  const { dumpSteps } = await import('../../operations/dump/dump.js');
  const { DumpRenderer, describeDamage, nextAfterDamage } =
    await import('../../output/pages/dump.js');
  const { gapLine } = await import('../../output/gap-text.js');

  const { disk, output } = context;

  const target = resolveCopy(disk, path, options);
  const format = options.json ? 'json' : options.format;
  const renderer = new DumpRenderer(format, options.value, await context.style(options));
  const writer = new ResultWriter(output);

  const steps = dumpSteps(disk, target.files, {
    ...options,
    limit: options.limit ?? Infinity,
    progress: context.streamingProgress(options),
  });
  const dump = await writeRecords(steps, renderer, writer, output);
  if (!dump) return;
  const end = { ...dump, errors: [...target.problems, ...dump.errors] };
  await writer.write(renderer.end(end));
  await writer.flush();
  if (end.damages.length + end.gaps.length > 0) context.raise(1);
  const salvageDirectory = await context.salvageDirectory();
  for (const damage of end.damages) {
    output.error(describeDamage(damage));
    output.note(nextAfterDamage(damage, salvageDirectory));
  }
  for (const gap of end.gaps) output.error(gapLine(gap));
  reportProblems(context, end.errors);
}

/** Streams the records. Returns the summary, or `null` if the reader closed the pipe. */
async function writeRecords(
  steps: ReturnType<typeof dumpSteps>,
  renderer: DumpRenderer,
  writer: ResultWriter,
  output: Context['output'],
): Promise<DumpEnd | null> {
  const { yieldToEventLoop } = await import('../../engine/runtime/event-loop.js');
  try {
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      if (typeof step.value === 'object') {
        for (const chunk of renderer.records(step.value)) {
          if (writer.add(chunk)) await writer.flush();
        }
      }
      if (output.readerGone) return null;
      await yieldToEventLoop();
    }
  } finally {
    // Always close the file and clear the progress line.
    steps.return({ records: 0, damages: [], gaps: [], errors: [] });
  }
}
