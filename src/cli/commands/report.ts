import { Command, Option } from 'commander';
import { InvalidInputError } from '../../errors.js';
import type { NodeRoot } from '../../operations/nodes/nodes.js';
import type { OutputPlace } from '../../operations/output/output-place.js';
import type { Output } from '../../report/output.js';
import { ResultWriter } from '../../report/result-writer.js';
import { safeText } from '../../report/safe-text.js';
import { tellProblems } from '../answer.js';
import type { Context, RunnerOptions } from '../context.js';
import type { DiagnosisOptions } from '../diagnosis-options.js';
import { addDiagnosisOptions } from '../diagnosis-options.js';
import type { ClusterOptions } from '../named-roots.js';
import { givenCluster } from '../named-roots.js';
import { inventoryOption, metadataOption, nodeOption, noteEmptyRoots } from '../nodes.js';
import type { CommonOptions } from '../options.js';
import { addCommonOptions, addRunnerOptions, ignoreFormatOption } from '../options.js';
import { packageVersion } from '../version.js';

interface Options extends CommonOptions, RunnerOptions, ClusterOptions, DiagnosisOptions {
  readonly out?: string;
  readonly force?: boolean;
  readonly format: 'html' | 'markdown';
  readonly withRecords?: boolean;
  readonly ignoreFormat?: boolean;
}

const EXAMPLES = `
Examples:
  $ malachi report --node malachi@n1=/mnt/n1 --node malachi@n2=/mnt/n2 \\
      --metadata topics.json --out report.html
  $ malachi report /mnt/nodes --metadata topics.json --out report.html
  $ malachi report --inventory n1.json --inventory n2.json --metadata topics.json \\
      --out report.html
  $ malachi report … --format markdown

The page is one file that loads nothing: attach it to a ticket. It reads well
without script; with it, there is a matrix of all segments, and a click on a
copy shows its facts, a map of its damage and the bytes there. Keys and values
of records are only in it with --with-records.

Exit codes:
  0 every copy is healthy   1 something is to be done, or no metadata is given
  2 invalid input           3 a copy could not be read, or the file not written
  4 the file is there already or would lie in a log root, or an unknown format`;

export function reportCommand(context: Context): Command {
  const command = new Command('report')
    .summary('write what diagnose finds, and every segment, into one page')
    .description(
      'Diagnoses a cluster and writes one HTML file: what is wrong, what to do, and each copy of every ' +
        'segment. No segment file is changed.',
    )
    .argument('[dir]', 'a directory of log roots, named as their nodes are, instead of --node')
    .option('--out <file>', 'where the page goes, or - for stdout')
    .option('--force', 'replace the file if it is there')
    .addOption(
      new Option('--format <format>', 'a page, or the findings alone for pasting')
        .choices(['html', 'markdown'])
        .default('html'),
    )
    .option('--with-records', 'put bytes of keys and values at the damage into the page')
    .addOption(nodeOption())
    .addOption(inventoryOption())
    .addOption(metadataOption())
    .addOption(ignoreFormatOption());
  return addRunnerOptions(addCommonOptions(addDiagnosisOptions(command)))
    .addHelpText('after', EXAMPLES)
    .action((directory: string | undefined, options: Options) =>
      writeReport(context, directory, options),
    );
}

async function writeReport(
  context: Context,
  directory: string | undefined,
  options: Options,
): Promise<void> {
  const { disk, output } = context;
  const { metadata, out, ignoreFormat = false, withRecords = false } = options;
  const { running, without, wholeCopies } = options;
  checkOptions(options);
  const { nodes, inputs } = await givenCluster(context, directory, options);
  const { report } = await import('../../operations/report/report.js');
  const place =
    out === undefined || out === '-' ? null : await placeOf(context, nodes, options, out);
  const facts = { takenAt: Date.now(), toolVersion: packageVersion(disk), withRecords };
  const answer = await report(
    disk,
    {
      nodes,
      inventories: options.inventory,
      metadata,
      ignoreFormat,
      inputs,
      withRecords,
      running,
      without,
      wholeCopies,
    },
    context.runner(options),
    context.progress(options),
  );
  const { summary, errors } = answer.diagnosis;
  if (!summary.isHealthy) context.raise(1);

  const pieces = async (): Promise<Iterable<string>> => {
    if (options.format === 'html') {
      const { reportFile } = await import('../../report/html/report-file.js');
      return reportFile(answer, facts);
    }
    const { renderReportMarkdown } = await import('../../report/html/report-markdown.js');
    return [renderReportMarkdown(answer, facts.takenAt)];
  };
  if (place) await writeFile(context, place, withRecords, await pieces());
  if (options.json === true) {
    const { reportJson } = await import('../../report/html/report-json.js');
    await writeOut(output, reportJson(answer, facts));
  } else if (place) {
    const { headOf } = await import('../../report/html/overview.js');
    await output.result(
      `${headOf(answer.diagnosis).headline}.\nWritten: ${safeText(place.path)}\n`,
    );
  } else {
    await writeOut(output, await pieces());
  }
  noteEmptyRoots(context, nodes);
  tellProblems(context, errors);
}

function checkOptions({ out, format, json, force }: Options): void {
  if (out === undefined && format === 'html' && json !== true) {
    throw new InvalidInputError('report: expected --out FILE for the page, found none');
  }
  if (out === '-' && json === true) {
    throw new InvalidInputError('--json: expected a file for --out beside it, found - (stdout)');
  }
  if (force === true && (out === undefined || out === '-')) {
    throw new InvalidInputError('--force: expected a file for --out beside it, found none');
  }
}

/** Looks whether the file may be written before the long work begins. */
async function placeOf(
  { disk }: Context,
  nodes: readonly NodeRoot[],
  { force = false }: Options,
  out: string,
): Promise<OutputPlace> {
  const { checkOutputPlace } = await import('../../operations/output/output-place.js');
  const { isThere } = await import('../../disk/durable.js');
  const roots = nodes.map(({ root }) => root).filter((root) => isThere(disk, root));
  const logRoots = roots.map((root) => disk.realPath(root));
  return checkOutputPlace(disk, out, { logRoots, replace: force });
}

async function writeFile(
  context: Context,
  place: OutputPlace,
  withRecords: boolean,
  pieces: Iterable<string>,
): Promise<void> {
  const { NewFile } = await import('../../operations/output/new-file.js');
  // Records are not for everybody; a report without them is for a ticket.
  const created = new NewFile(context.disk, place, withRecords ? 0o600 : undefined);
  const takeBack = context.onInterrupt(() => created.discard());
  try {
    for (const piece of pieces) created.write(Buffer.from(piece));
    created.finish();
  } catch (error) {
    created.discard();
    throw error;
  } finally {
    takeBack();
  }
}

async function writeOut(output: Output, pieces: Iterable<string>): Promise<void> {
  const writer = new ResultWriter(output);
  for (const piece of pieces) {
    if (output.readerGone) return;
    await writer.write(piece);
  }
  await writer.flush();
}
