import { pathExists } from '../../disk/durable.js';
import { InvalidInputError } from '../../errors.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import type { OutputPlace } from '../../engine/output-files/output-place.js';
import type { DiagnoseRequest } from '../../operations/diagnose/survey.js';
import { writeChunks } from '../../output/result-writer.js';
import { safeText } from '../../basics/safe-text.js';
import { printProblems } from '../print-result.js';
import type { CommandOptions, CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { warnOfEmptyLogDirs } from '../warnings.js';
import { IGNORE_FORMAT, RUNNER_OPTIONS } from '../options/common.js';
import { HOST_OPTIONS } from '../options/hosts.js';
import { choiceOption, flagOption, textOption } from '../options/kinds.js';
import { CLUSTER_OPTIONS, DIAGNOSIS_OPTIONS, requireCluster } from '../options/nodes.js';
import { requireOneOnStdout, withNewFile } from '../output-file.js';
import { packageVersion } from '../../disk/package-files.js';
import { isRemote, localNodes } from '../../operations/cluster/cluster.js';
import { inputsOf } from '../../policy/commands/next-calls.js';
import { exitCodeOf, type ExitCode } from '../../basics/weights.js';
import { REPORT_WEIGHTS } from '../../operations/report/report-exit.js';

const OPTIONS = {
  out: textOption('--out <file>', 'output file, or - for stdout'),
  force: flagOption('--force', 'overwrite an existing file'),
  format: choiceOption(
    '--format <format>',
    'the full HTML report, or only the findings as Markdown',
    ['html', 'markdown'],
  ),
  withRecords: flagOption(
    '--with-records',
    'include key and value bytes from around the corruption',
  ),
  ...CLUSTER_OPTIONS,
  ignoreFormat: IGNORE_FORMAT,
  ...DIAGNOSIS_OPTIONS,
  ...HOST_OPTIONS,
  ...RUNNER_OPTIONS,
};
type Options = CommandOptions<typeof OPTIONS>;

export const reportCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'write the diagnosis as an HTML report',
  description:
    'Diagnoses a cluster and writes one HTML file with the findings, the recovery steps and ' +
    'the state of every copy. No segment file is changed.',
  takesTargets: true,
  options: OPTIONS,
  reachesHosts: true,
  notes: [
    'The report is self-contained, so it can be attached to a ticket, and is readable without ' +
      'JavaScript. JavaScript adds a matrix of all segments: click a copy to see its details, a ' +
      'corruption map and a hex dump. Record keys and values are included only with ' +
      '--with-records.',
  ],
  examples: [
    '$ malachi report --node malachi@n1=/mnt/n1 --node malachi@n2=/mnt/n2 \\',
    '    --metadata topics.json --out report.html',
    '$ malachi report /mnt/nodes --metadata topics.json --out report.html',
    '$ malachi report --inventory n1.json --inventory n2.json \\',
    '    --metadata topics.json --out report.html',
    '$ malachi report … --format markdown',
  ],
  exitCodes: {
    0: 'every copy is healthy',
    1: 'action is needed, or no metadata was given',
    2: 'invalid input',
    3: 'a copy could not be read, a host could not be reached, or the report could not be written',
    4: '--out already exists or is inside a log directory, or the log directory format is unknown',
  },
  run: runReport,
};

async function runReport(context: Context, options: Options): Promise<ExitCode> {
  const { disk, output } = context;
  const { out, withRecords } = options;
  checkOptions(options);
  requireCluster('report', options);
  const { nodes } = options;
  const inputs = inputsOf(context.call);
  const { report } = await import('../../operations/report/report.js');
  const place =
    out === null || out === '-'
      ? null
      : await validateOutputPath(context, localNodes(options.cluster), options, out);
  const facts = { takenAt: Date.now(), toolVersion: packageVersion(disk), withRecords };
  const request = { ...options, nodes, inputs };
  const reportOn = (cluster: DiagnoseRequest) =>
    report(disk, { ...cluster, withRecords }, context.runner(options), context.progress(options));
  const reportLocally = async () => {
    const { withNextCommands } = await import('../../operations/plan/advise.js');
    const { diagnosis, ...rest } = await reportOn(request);
    return { ...rest, diagnosis: withNextCommands(context, diagnosis, request) };
  };
  const result = await (!isRemote(options.cluster)
    ? reportLocally()
    : (await import('../remote/diagnose.js')).withHostInventories(context, request, reportOn));

  const chunks = async (): Promise<Iterable<string>> => {
    if (options.format === 'html') {
      const { reportFile } = await import('../../output/html/report-file.js');
      return reportFile(result, facts);
    }
    const { renderReportMarkdown } = await import('../../output/html/report-markdown.js');
    return [renderReportMarkdown(result, facts.takenAt)];
  };
  // Record contents may be sensitive, so only the owner may read a report that includes them.
  const permissions = withRecords ? 0o600 : undefined;
  if (place)
    await withNewFile(
      context,
      place,
      async (sink) => writeChunks(sink, await chunks()),
      permissions,
    );
  if (options.json) {
    const { reportJson } = await import('../../output/html/report-json.js');
    await writeChunks(output, reportJson(result, facts));
  } else if (place) {
    const { headlineText } = await import('../../output/diagnosis/headline.js');
    const { viewOf } = await import('../../output/diagnosis/view.js');
    await output.result(
      `${headlineText(viewOf(result.diagnosis).headline)}.\nWritten: ${safeText(place.path)}\n`,
    );
  } else {
    await writeChunks(output, await chunks());
  }
  warnOfEmptyLogDirs(context, options.cluster);
  printProblems(context, result.diagnosis.errors);
  return exitCodeOf(result, REPORT_WEIGHTS);
}

function checkOptions({ out, format, json, force }: Options): void {
  if (out === null && format === 'html' && !json) {
    throw new InvalidInputError('report: expected --out FILE for the HTML report, found none');
  }
  requireOneOnStdout(out, json);
  if (force && (out === null || out === '-')) {
    throw new InvalidInputError('--force: requires --out FILE');
  }
}

/** Validates the output path before the long scan starts. */
async function validateOutputPath(
  { disk }: Context,
  nodes: readonly NodeRoot[],
  { force }: Options,
  out: string,
): Promise<OutputPlace> {
  const { checkOutputPlace } = await import('../../engine/output-files/output-place.js');
  const roots = nodes.map(({ root }) => root).filter((root) => pathExists(disk, root));
  const logRoots = roots.map((root) => disk.realPath(root));
  return checkOutputPlace(disk, out, { logRoots, replace: force });
}
