import { Argument } from 'commander';
import { InvalidInputError } from '../../errors.js';
import type { DumpEnd, dumpSteps } from '../../operations/dump/dump.js';
import type { RecordFilter } from '../../operations/dump/record-filter.js';
import type { DumpRenderer } from '../../output/pages/dump.js';
import { ResultWriter } from '../../output/result-writer.js';
import { reportProblems } from '../print-result.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { IGNORE_FORMAT, PROGRESS_OPTIONS } from '../options/common.js';
import {
  choiceOption,
  defaultOption,
  flagOption,
  listOption,
  parsedOption,
  type ValuesOf,
} from '../options/kinds.js';
import { parseOffset, parseTime, integerParser } from '../options/parsers.js';
import { VALUE_FORMS } from '../../format/frame/record-json.js';

const OPTIONS = {
  ...PROGRESS_OPTIONS,
  topics: listOption('--topic <name>', 'include only this topic', String),
  keys: listOption(
    '--key <text>',
    'include only records with exactly this key; 0xHEX also matches those bytes',
    String,
  ),
  since: parsedOption('--since <time>', 'include only records at or after this time', parseTime),
  until: parsedOption('--until <time>', 'include only records before this time', parseTime),
  fromOffset: defaultOption(
    '--from-offset <n>',
    'include only records at or after this offset',
    parseOffset,
    '0',
  ),
  limit: parsedOption(
    '--limit <n>',
    'stop after this many matching records (default: all)',
    integerParser(1),
  ),
  reverse: flagOption('--reverse', 'show the last record first'),
  format: choiceOption('--format <format>', 'how to show records', ['table', 'ndjson']),
  value: choiceOption('--value <form>', 'how to show values', VALUE_FORMS),
  ignoreFormat: IGNORE_FORMAT,
};
type Options = ValuesOf<typeof OPTIONS>;

export const dumpCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'print records, or search them by topic, key and time',
  description:
    'Prints the records that match all filters, in offset order. A log directory is read by ' +
    'topic, range and segment, and each record is shown with its segment. Nothing is changed.',
  argument: new Argument(
    '<path>',
    'a .log file, a segment or log directory, a quarantine or one of its entries',
  ),
  options: OPTIONS,
  notes: [
    'A time is ISO 8601 (2026-01-31 or 2026-01-31T09:30:00+01:00; UTC if it has no zone) or ' +
      'an epoch time (1769848200s, or milliseconds). Producers set timestamps, which can be out of order, so every record ' +
      'is checked.',
    'In ndjson output, each field is {"encoding": "utf8", "hex", "base64" or "none", "bytes": ' +
      'N, "data": "…"}. Decode "data" according to "encoding". Tables show at most the first ' +
      '4096 bytes of a field.',
  ],
  examples: [
    '$ malachi dump data/events-r0-s3',
    '$ malachi dump data/events-r0-s3 --reverse --limit 10',
    '$ malachi dump data/events-r0-s3 --from-offset 1200 --format ndjson',
    '$ malachi dump data/events-r0-s3 --format ndjson | jq -r .value.data',
    '$ malachi dump data --topic orders --key order-131',
    '$ malachi dump data --since 2026-01-31T09:00Z --until 2026-01-31T09:05Z',
  ],
  exitCodes: {
    0: 'all matching records are shown, or none match',
    1:
      'files are not contiguous, or a file is corrupt and its records after the corruption are ' +
      'not shown (with --limit, only corruption found before the limit is reached counts)',
    2: 'invalid input',
    3: 'a file could not be read',
    4: 'unknown log directory format',
  },
  run: runDump,
};

async function runDump(context: Context, options: Options, path: string): Promise<void> {
  const filter = filterOf(options);
  const { selectFiles } = await import('../../operations/dump/select-files.js');
  const { dumpSteps } = await import('../../operations/dump/dump.js');
  const {
    DumpRenderer,
    INCOMPLETE_SEARCH,
    describeDamage,
    isIncomplete,
    nextAfterDamage,
    topicNotes,
  } = await import('../../output/pages/dump.js');
  const { gapLine } = await import('../../output/gap-text.js');

  const { disk, output } = context;

  const target = selectFiles(disk, path, options);
  const { labels } = target;
  const isSearch = labels !== null || filter !== undefined || options.topics.length > 0;
  const format = options.json ? 'json' : options.format;
  const style = await context.style(options);
  const renderer = new DumpRenderer(format, options.value, style, { labels, isSearch });
  const writer = new ResultWriter(output);

  const steps = dumpSteps(disk, target.files, {
    ...options,
    filter,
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
  for (const note of topicNotes(target)) output.note(note);
  if (isSearch && target.files.length > 0 && isIncomplete(end)) output.note(INCOMPLETE_SEARCH);
}

function filterOf({ keys, since, until }: Options): RecordFilter | undefined {
  if (since !== null && until !== null && since >= until)
    throw new InvalidInputError(
      since > until
        ? '--since is later than --until, so no record can match'
        : '--since equals --until, which is exclusive, so no record can match',
    );
  if (keys.length === 0 && since === null && until === null) return undefined;
  // Tables show a binary key as 0xHEX.
  const bytesOf = (key: string): Buffer[] => [
    Buffer.from(key),
    ...(/^0x([\da-f]{2})+$/i.test(key) ? [Buffer.from(key.slice(2), 'hex')] : []),
  ];
  return { keys: keys.length === 0 ? null : keys.flatMap(bytesOf), since, until };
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
