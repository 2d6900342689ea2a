import { Argument } from 'commander';
import { InvalidInputError } from '../../errors.js';
import type { DumpEnd } from '../../operations/dump/dump.js';
import { recordFilterOf } from '../../operations/dump/record-filter.js';
import { ResultWriter } from '../../output/result-writer.js';
import { printProblems } from '../print-result.js';
import type { CommandOptions, CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { IGNORE_FORMAT, PROGRESS_OPTIONS } from '../options/common.js';
import {
  choiceOption,
  defaultOption,
  flagOption,
  listOption,
  parsedOption,
} from '../options/kinds.js';
import { parseOffset, parseTime, integerParser } from '../options/parsers.js';
import { HOST_OPTIONS } from '../options/hosts.js';
import { NODES } from '../options/nodes.js';
import { hasRemotePath, openPlaces, requirePaths } from '../places.js';
import type { DumpedRecords } from '../../operations/dump/dump-file.js';
import type { DumpScope } from '../../operations/dump/select-files.js';
import type { OnHost } from '../../output/salvage-call.js';
import { VALUE_FORMS } from '../../format/frame/record-json.js';
import { surveyOperands } from '../path-notes.js';
import { exitCodeOf, type ExitCode } from '../../basics/weights.js';
import { DUMP_WEIGHTS } from '../../operations/dump/dump-exit.js';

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
  nodes: NODES,
  ignoreFormat: IGNORE_FORMAT,
  ...HOST_OPTIONS,
};
type Options = CommandOptions<typeof OPTIONS>;

export const dumpCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'print records, or search them by topic, key and time',
  description:
    'Prints the records that match all filters, in offset order. A log directory is read by ' +
    'topic, range and segment, and each record is shown with its segment. Nothing is changed.',
  argument: new Argument(
    '[path...]',
    'a .log file, a segment or log directory, a volume, a quarantine or one of its entries; or [USER@]HOST:PATH',
  ),
  takesPaths: true,
  reachesHosts: true,
  options: OPTIONS,
  readOnly: { outputs: [] },
  notes: [
    'A time is ISO 8601 (2026-01-31 or 2026-01-31T09:30:00+01:00; UTC if it has no zone) or ' +
      'an epoch time (1769848200s, or milliseconds). Producers set timestamps, which can be out of order, so every record ' +
      'is checked.',
    'In ndjson output, each field is {"encoding": "utf8", "hex", "base64" or "none", "bytes": ' +
      'N, "data": "…"}. Decode "data" according to "encoding". A table shows the first ' +
      '4096 bytes of a field.',
    'Offsets that a seal declares lost are skipped, and listed on stderr. An expired record is still shown, ' +
      'with its header malachi-expires-at-ms.',
  ],
  examples: [
    '$ malachi dump data/events-r0-s3',
    '$ malachi dump data/events-r0-s3 --reverse --limit 10',
    '$ malachi dump data/events-r0-s3 --from-offset 1200 --format ndjson',
    '$ malachi dump data/events-r0-s3 --format ndjson | jq -r .value.data',
    '$ malachi dump n{1,2,3}:/var/lib/malachi --topic orders --key order-131',
    '$ malachi dump data --since 2026-01-31T09:00Z --until 2026-01-31T09:05Z',
  ],
  exitCodes: {
    0: 'all matching records are shown, or none match',
    1:
      'records may be missing from the output: a file is corrupt or lacks records (with --limit, only what is read ' +
      'before the limit counts), files are not contiguous, a change was interrupted, or a folder was not read or fully searched',
    2: 'invalid input',
    3: 'a file could not be read, or a host could not be reached',
    4: 'unknown log directory format, or a batch from a newer server',
  },
  run: runDump,
};

/** The selected files, on this host or on others. */
interface RecordSource {
  readonly scope: DumpScope;
  readonly hasFiles: boolean;
  readonly onHost?: OnHost;
  /** Returns the summary, or `null` if `write` returned `false`. */
  dump(write: (records: DumpedRecords) => Promise<boolean>): Promise<DumpEnd | null>;
}

async function runDump(context: Context, options: Options, paths: string[]): Promise<ExitCode> {
  requirePaths('dump', paths, options.nodes);
  checkTimeRange(context, options);
  const pages = await import('../../output/pages/dump.js');
  const { gapLine } = await import('../../output/gap-text.js');
  const { output } = context;
  const [path, ...others] = paths;
  const source = await (path !== undefined &&
  others.length + options.nodes.length === 0 &&
  !hasRemotePath(context, options.cluster, paths)
    ? localSource(context, options, path)
    : hostSource(context, options, paths));
  const { labels, problems } = source.scope;
  const isSearch = labels !== null || !!recordFilterOf(options) || options.topics.length > 0;
  const format = options.json ? 'json' : options.format;
  const style = await context.style(options);
  const renderer = new pages.DumpRenderer(format, options.value, style, { labels, isSearch });
  const writer = new ResultWriter(output);

  const dump = await source.dump(async (records) => {
    for (const chunk of renderer.records(records)) if (writer.add(chunk)) await writer.flush();
    return !output.readerGone;
  });
  // A reader that closes the pipe, as `head` does, has received all the records that it wants.
  if (!dump) return 0;
  const end = { ...dump, errors: [...problems, ...dump.errors] };
  await writer.write(renderer.end(end));
  await writer.flush();
  const salvageDirectory = await context.salvageDirectory();
  for (const loss of end.lost) output.note(pages.describeSkipped(loss));
  for (const damage of end.damages) {
    output.error(pages.describeDamage(damage));
    output.note(pages.nextAfterDamage(damage, salvageDirectory, source.onHost));
  }
  for (const gap of end.gaps) output.error(gapLine(gap));
  printProblems(context, end.errors);
  for (const note of pages.scopeNotes(source.scope)) output.note(note);
  if (isSearch && source.hasFiles && pages.isIncomplete(end)) output.note(pages.INCOMPLETE_SEARCH);
  return exitCodeOf(end, DUMP_WEIGHTS);
}

function checkTimeRange({ output }: Context, { since, until }: Options): void {
  if (since === null || until === null) return;
  if (since > until)
    throw new InvalidInputError('--since is later than --until, so no record can match');
  if (since === until)
    output.note('--since equals --until, which is exclusive, so no record can match.');
}

async function localSource(
  context: Context,
  options: Options,
  path: string,
): Promise<RecordSource> {
  const { selectFiles } = await import('../../operations/dump/select-files.js');
  const { dumpSteps, forEachGroup } = await import('../../operations/dump/dump.js');
  surveyOperands(context, [path]);
  const scope = selectFiles(context.disk, path, options);
  const steps = dumpSteps(context.disk, scope.files, {
    ...options,
    filter: recordFilterOf(options),
    limit: options.limit ?? Infinity,
    progress: context.streamingProgress(options),
  });
  return { scope, hasFiles: scope.files.length > 0, dump: (write) => forEachGroup(steps, write) };
}

async function hostSource(
  context: Context,
  options: Options,
  paths: readonly string[],
): Promise<RecordSource> {
  const { dumpHosts, selectOnHosts } = await import('../../operations/hosts/dump-hosts.js');
  const { controller, places, onHost } = await openPlaces(context, options, paths);
  const { topics, ignoreFormat, keys, since, until, fromOffset, reverse, limit } = options;
  const request = { topics, ignoreFormat, keys, since, until, fromOffset, reverse, limit };
  const scope = await selectOnHosts(controller, places, request);
  const hasFiles = scope.labels === null || scope.labels.size > 0;
  return { scope, hasFiles, onHost, dump: (write) => dumpHosts(scope.places, request, write) };
}
