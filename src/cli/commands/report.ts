import { Argument } from 'commander';
import { isThere } from '../../disk/durable.js';
import { InvalidInputError } from '../../errors.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import type { OutputPlace } from '../../engine/output-files/output-place.js';
import { writePieces } from '../../output/result-writer.js';
import { safeText } from '../../output/safe-text.js';
import { tellProblems } from '../answer.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { givenCluster } from '../named-roots.js';
import { noteEmptyRoots } from '../notes.js';
import { IGNORE_FORMAT, RUNNER_OPTIONS } from '../options/common.js';
import { choiceOption, flagOption, textOption, type ValuesOf } from '../options/kinds.js';
import { CLUSTER_OPTIONS, DIAGNOSIS_OPTIONS } from '../options/nodes.js';
import { requireOneOnStdout, withNewFile } from '../output-file.js';
import { packageVersion } from '../version.js';

const OPTIONS = {
  out: textOption('--out <file>', 'where the page goes, or - for stdout'),
  force: flagOption('--force', 'replace the file if it is there'),
  format: choiceOption('--format <format>', 'a page, or the findings alone for pasting', [
    'html',
    'markdown',
  ]),
  withRecords: flagOption(
    '--with-records',
    'put bytes of keys and values at the damage into the page',
  ),
  ...CLUSTER_OPTIONS,
  ignoreFormat: IGNORE_FORMAT,
  ...DIAGNOSIS_OPTIONS,
  ...RUNNER_OPTIONS,
};
type Options = ValuesOf<typeof OPTIONS>;

export const reportCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'write what diagnose finds, and every segment, into one page',
  description:
    'Diagnoses a cluster and writes one HTML file: what is wrong, what to do, and each copy of every ' +
    'segment. No segment file is changed.',
  argument: new Argument(
    '[dir]',
    'a directory of log roots, named as their nodes are, instead of --node',
  ),
  options: OPTIONS,
  notes: [
    'The page is one file that loads nothing: attach it to a ticket. It reads well without script; with it, there ' +
      'is a matrix of all segments, and a click on a copy shows its facts, a map of its damage and the bytes there. ' +
      'Keys and values of records are only in it with --with-records.',
  ],
  examples: [
    '$ malachi report --node malachi@n1=/mnt/n1 --node malachi@n2=/mnt/n2 \\',
    '    --metadata topics.json --out report.html',
    '$ malachi report /mnt/nodes --metadata topics.json --out report.html',
    '$ malachi report --inventory n1.json --inventory n2.json --metadata topics.json \\',
    '    --out report.html',
    '$ malachi report … --format markdown',
  ],
  exitCodes: {
    0: 'every copy is healthy',
    1: 'something is to be done, or no metadata is given',
    2: 'invalid input',
    3: 'a copy could not be read, or the file not written',
    4: 'the file is there already or would lie in a log root, or an unknown format',
  },
  run: runReport,
};

async function runReport(context: Context, options: Options, directory?: string): Promise<void> {
  const { disk, output } = context;
  const { out, withRecords } = options;
  checkOptions(options);
  const { nodes, inputs } = await givenCluster(context, directory, options);
  const { report } = await import('../../operations/report/report.js');
  const place = out === null || out === '-' ? null : await placeOf(context, nodes, options, out);
  const facts = { takenAt: Date.now(), toolVersion: packageVersion(disk), withRecords };
  const request = { ...options, nodes, inputs };
  const answer = await report(disk, request, context.runner(options), context.progress(options));
  const { summary, errors } = answer.diagnosis;
  if (!summary.isHealthy) context.raise(1);

  const pieces = async (): Promise<Iterable<string>> => {
    if (options.format === 'html') {
      const { reportFile } = await import('../../output/html/report-file.js');
      return reportFile(answer, facts);
    }
    const { renderReportMarkdown } = await import('../../output/html/report-markdown.js');
    return [renderReportMarkdown(answer, facts.takenAt)];
  };
  // Records are not for everybody; a report without them is for a ticket.
  const permissions = withRecords ? 0o600 : undefined;
  if (place)
    await withNewFile(
      context,
      place,
      async (sink) => writePieces(sink, await pieces()),
      permissions,
    );
  if (options.json) {
    const { reportJson } = await import('../../output/html/report-json.js');
    await writePieces(output, reportJson(answer, facts));
  } else if (place) {
    const { headlineOf, headlineText } = await import('../../output/diagnosis/headline.js');
    await output.result(
      `${headlineText(headlineOf(answer.diagnosis))}.\nWritten: ${safeText(place.path)}\n`,
    );
  } else {
    await writePieces(output, await pieces());
  }
  noteEmptyRoots(context, nodes);
  tellProblems(context, errors);
}

function checkOptions({ out, format, json, force }: Options): void {
  if (out === null && format === 'html' && !json) {
    throw new InvalidInputError('report: expected --out FILE for the page, found none');
  }
  requireOneOnStdout(out, json);
  if (force && (out === null || out === '-')) {
    throw new InvalidInputError('--force: expected a file for --out beside it, found none');
  }
}

/** Looks whether the file may be written before the long work begins. */
async function placeOf(
  { disk }: Context,
  nodes: readonly NodeRoot[],
  { force }: Options,
  out: string,
): Promise<OutputPlace> {
  const { checkOutputPlace } = await import('../../engine/output-files/output-place.js');
  const roots = nodes.map(({ root }) => root).filter((root) => isThere(disk, root));
  const logRoots = roots.map((root) => disk.realPath(root));
  return checkOutputPlace(disk, out, { logRoots, replace: force });
}
