import { hostname } from 'node:os';
import { Command, InvalidArgumentError, Option } from 'commander';
import { withFile } from '../../disk/file-source.js';
import { InvalidInputError } from '../../errors.js';
import { readBytes } from '../../format/scan/byte-source.js';
import type { NodeRoot } from '../../operations/nodes/nodes.js';
import { atRealRoot } from '../../operations/nodes/nodes.js';
import { orProblem } from '../../operations/work/problem.js';
import { DEFAULT_RANGE_RULE, MAX_RANGE_RECORDS } from '../../policy/holdings/held-range.js';
import type { ResultSink } from '../../report/result-writer.js';
import { tellProblems } from '../answer.js';
import type { Context, RunnerOptions } from '../context.js';
import { nodeOption, noteClusters, noteEmptyRoots, requireNodes } from '../nodes.js';
import type { CommonOptions } from '../options.js';
import { addCommonOptions, addRunnerOptions, ignoreFormatOption, wholeNumber } from '../options.js';
import { maxRateOption, readerFor } from '../paced-reader.js';
import { packageVersion } from '../version.js';

interface Options extends CommonOptions, RunnerOptions {
  readonly node: readonly NodeRoot[];
  readonly records?: boolean;
  readonly out?: string;
  readonly rangeRecords?: number;
  readonly maxRate?: number;
  readonly ignoreFormat?: boolean;
}

const EXAMPLES = `
Examples:
  $ malachi inventory --node malachi@n1=/var/lib/malachi/data > n1.json
  $ malachi plan-overrun --metadata topics.json --inventory n1.json --inventory n2.json
  $ malachi inventory --records --max-rate 50MiB \\
      --node malachi@n1=/var/lib/malachi/data > n1.json
  $ malachi compare --metadata topics.json --inventory n1.json --inventory n2.json

Exit codes:
  0 every copy was measured   2 invalid input
  3 a copy could not be measured; it is listed without sizes
  4 an unknown log root format`;

export function inventoryCommand(context: Context): Command {
  return addRunnerOptions(addCommonOptions(new Command('inventory')))
    .summary('list what other commands need of one host, as JSON')
    .description(
      "Measures the copies in this host's log roots, so that a plan can be made where they are not " +
        'mounted. With --records it also reads them, so that copies can be compared. Nothing is changed. ' +
        'The answer is always JSON.',
    )
    .addOption(nodeOption())
    .option('--records', 'read the segment files, and add what compare needs of them')
    .addOption(
      new Option(
        '--range-records <n>',
        `with --records: offsets that are digested together (default: ${DEFAULT_RANGE_RULE.rangeRecords})`,
      ).argParser(rangeRecords),
    )
    .addOption(maxRateOption('with --records: '))
    .option(
      '--out <file>',
      'write it there, whole or not at all, in the place of an earlier inventory',
    )
    .addOption(ignoreFormatOption())
    .addHelpText('after', EXAMPLES)
    .action(async (options: Options) => {
      requireNodes(options.node);
      const write = options.records === true ? writeRecords : writeSizes;
      if (options.out === undefined) await write(context, options, context.output);
      else
        await intoFile(context, options.out, options.node, (sink) => write(context, options, sink));
      noteEmptyRoots(context, options.node);
      noteClusters(context, options.node);
    });
}

/** An inventory names its schema within so many bytes. */
const HEAD_BYTES = 64;

async function intoFile(
  context: Context,
  path: string,
  nodes: readonly NodeRoot[],
  write: (sink: ResultSink) => Promise<void>,
): Promise<void> {
  const { NewFile } = await import('../../operations/output/new-file.js');
  const { checkOutputPlace } = await import('../../operations/output/output-place.js');
  const { disk } = context;
  const logRoots = nodes.map((node) => atRealRoot(disk, node).root);
  const head = orProblem(path, [], () =>
    withFile(disk, path, (source) => readBytes(source, 0, Math.min(source.size, HEAD_BYTES))),
  );
  const replace = Buffer.from(head ?? []).includes('"malachi.inventory/');
  const file = new NewFile(disk, checkOutputPlace(disk, path, { logRoots, replace }));
  const forget = context.onInterrupt(() => file.discard());
  try {
    await write({
      readerGone: false,
      result: (text) => Promise.resolve(file.write(Buffer.from(text))),
    });
    file.finish();
  } catch (error) {
    file.discard();
    throw error;
  } finally {
    forget();
  }
}

function rangeRecords(text: string): number {
  const records = wholeNumber(1)(text);
  if (records <= MAX_RANGE_RECORDS) return records;
  throw new InvalidArgumentError(`Expected a whole number from 1 to ${MAX_RANGE_RECORDS}.`);
}

async function writeSizes(
  context: Context,
  { node: nodes, ...options }: Options,
  sink: ResultSink,
): Promise<void> {
  for (const name of ['rangeRecords', 'maxRate'] as const) {
    if (options[name] === undefined) continue;
    const flag = name === 'maxRate' ? '--max-rate' : '--range-records';
    throw new InvalidInputError(`${flag}: expected --records beside it, found none`);
  }
  const { takeInventory } = await import('../../operations/inventory/take-inventory.js');
  const takenAt = Date.now();
  const { disk } = context;
  const inventories = await takeInventory(disk, nodes, options, context.progress(options));
  const { judgeClusters } = await import('../../operations/nodes/one-cluster.js');
  const { cluster } = judgeClusters(disk, nodes);
  const { jsonPieces } = await import('../../report/json.js');
  const { ResultWriter } = await import('../../report/result-writer.js');
  const writer = new ResultWriter(sink);
  for (const piece of jsonPieces('inventory', { takenAt, cluster, nodes: inventories })) {
    if (writer.add(piece)) await writer.flush();
  }
  await writer.flush();
  for (const { errors } of inventories) tellProblems(context, errors);
}

async function writeRecords(context: Context, options: Options, sink: ResultSink): Promise<void> {
  const { takeRecords } = await import('../../operations/inventory/take-records.js');
  const { InventoryPage } = await import('../../report/pages/inventory.js');
  const { judgeClusters } = await import('../../operations/nodes/one-cluster.js');
  const { ResultWriter } = await import('../../report/result-writer.js');
  const { gapLine } = await import('../../report/gap-text.js');
  const { output } = context;
  const takenAt = Date.now();
  const rule = {
    ...DEFAULT_RANGE_RULE,
    ...(options.rangeRecords !== undefined && { rangeRecords: options.rangeRecords }),
  };
  const progress = context.progressBeside(options);
  const { disk, runner } = await readerFor(context, options);
  // Who reads the answer elsewhere makes commands of it that run in any directory of this host.
  const nodes = options.node.map((given) => atRealRoot(context.disk, given));
  const parts = takeRecords(disk, nodes, { ...options, rule, progress }, runner);
  const page = new InventoryPage();
  const writer = new ResultWriter(sink);
  let isStarted = false;
  for await (const part of parts) {
    if (!isStarted) {
      const { cluster } = judgeClusters(disk, nodes);
      const version = packageVersion(disk);
      await writer.write(page.start({ takenAt, cluster, host: hostname(), version, ...rule }));
    }
    isStarted = true;
    await writer.write(page.part(part));
    if (part.kind === 'copy') {
      for (const gap of part.copy.log.gaps) output.note(gapLine(gap));
      tellProblems(context, part.copy.errors);
    }
    if (part.kind === 'node_end') tellProblems(context, part.errors);
    if (sink.readerGone) return;
  }
  await writer.write(page.end());
  await writer.flush();
}
