import { hostname } from 'node:os';
import { withFile } from '../../disk/file-source.js';
import { InvalidInputError } from '../../errors.js';
import { readBytes } from '../../format/scan/byte-source.js';
import { atRealRoot, type NodeRoot } from '../../engine/cluster/nodes.js';
import { compareClusters } from '../../engine/cluster/one-cluster.js';
import type { OutputPlace } from '../../engine/output-files/output-place.js';
import { orProblem } from '../../engine/runtime/problem.js';
import {
  DEFAULT_RANGE_RULE,
  MAX_RANGE_RECORDS,
} from '../../policy/segment/model/digested-range.js';
import { jsonChunks } from '../../json/json-output.js';
import { ResultWriter, writeChunks, type ResultSink } from '../../output/result-writer.js';
import { printProblems, exitCodeIfUnfinished } from '../print-result.js';
import type { CommandOptions, CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { warnOfMixedClusters, warnOfEmptyLogDirs } from '../warnings.js';
import { IGNORE_FORMAT, RUNNER_OPTIONS } from '../options/common.js';
import { flagOption, parsedOption, textOption, listOption } from '../options/kinds.js';
import { NODES, requireNodes } from '../options/nodes.js';
import { integerParser, parseSegmentRange } from '../options/parsers.js';
import { withNewFile } from '../output-file.js';
import { maxRateOption, readerFor } from '../paced-reader.js';
import { packageVersion } from '../../disk/package-files.js';
import { foreignVolumeWarnings } from '../../engine/cluster/volumes.js';
import { worstOf, highest, type ExitCode } from '../../basics/weights.js';
import { exitCodeOfPart, NODE_INVENTORY_WEIGHTS } from '../../engine/inventory/inventory-exit.js';

const OPTIONS = {
  nodes: NODES,
  records: flagOption('--records', 'read the segment files and include record digests for compare'),
  rangeRecords: parsedOption(
    '--range-records <n>',
    `with --records: number of offsets per digest (default: ${DEFAULT_RANGE_RULE.rangeRecords})`,
    integerParser(1, MAX_RANGE_RECORDS),
  ),
  exact: listOption(
    '--exact <offsets>',
    'with --records: digest each record in SEGMENT:FIRST-LAST separately (use the same ranges ' +
      'on all hosts)',
    parseSegmentRange,
  ),
  maxRate: maxRateOption('with --records: '),
  out: textOption('--out <file>', 'write to this file atomically, replacing an earlier inventory'),
  ignoreFormat: IGNORE_FORMAT,
  ...RUNNER_OPTIONS,
};
type Options = CommandOptions<typeof OPTIONS>;

export const inventoryCommand: CommandSpec<typeof OPTIONS> = {
  summary: "describe this host's segments for use elsewhere",
  description:
    "Lists the copies in this host's log directories with their sizes, so that other commands " +
    'can run on a host where the directories are not mounted. With --records, also includes ' +
    'record digests for comparing replicas. The output is always JSON. Nothing is changed.',
  options: OPTIONS,
  readOnly: { outputs: [OPTIONS.out] },
  examples: [
    '$ malachi inventory --node malachi@n1=/var/lib/malachi/log > n1.json',
    '$ malachi plan-overrun --metadata topics.json \\',
    '    --inventory n1.json --inventory n2.json',
    '$ malachi inventory --records --max-rate 50MiB \\',
    '    --node malachi@n1=/var/lib/malachi/log > n1.json',
    '$ malachi compare --metadata topics.json \\',
    '    --inventory n1.json --inventory n2.json',
  ],
  exitCodes: {
    0: 'every copy was measured',
    2: 'invalid input',
    3: 'a copy could not be measured; it is listed without sizes',
    4: 'unknown log directory format, or a batch from a newer server',
  },
  run: runInventory,
};

async function runInventory(context: Context, options: Options): Promise<ExitCode> {
  const { nodes, records, out } = options;
  requireNodes(nodes);
  const write = (sink: ResultSink) => (records ? writeRecords : writeSizes)(context, options, sink);
  const place = out === null ? null : await validateOutputPath(context, out, nodes);
  const exitCode = await (place ? withNewFile(context, place, write) : write(context.output));
  warnOfEmptyLogDirs(context, options.cluster);
  warnOfMixedClusters(context, nodes);
  for (const text of foreignVolumeWarnings(context.disk, nodes)) context.output.note(text);
  return exitCode;
}

/** An inventory's schema name appears within this many bytes of the start of the file. */
const HEAD_BYTES = 64;

async function validateOutputPath(
  { disk }: Context,
  path: string,
  nodes: readonly NodeRoot[],
): Promise<OutputPlace> {
  const { checkOutputPlace } = await import('../../engine/output-files/output-place.js');
  const logRoots = nodes.map((node) => atRealRoot(disk, node).root);
  const head = orProblem(path, [], () =>
    withFile(disk, path, (source) => readBytes(source, 0, Math.min(source.size, HEAD_BYTES))),
  );
  const replace = head !== null && Buffer.from(head).includes('"malachi.inventory/');
  return checkOutputPlace(disk, path, { logRoots, replace });
}

async function writeSizes(context: Context, options: Options, sink: ResultSink): Promise<ExitCode> {
  const { nodes, rangeRecords, maxRate, exact } = options;
  const values = {
    '--range-records': rangeRecords,
    '--max-rate': maxRate,
    '--exact': exact[0] ?? null,
  };
  for (const [flag, value] of Object.entries(values)) {
    if (value !== null) throw new InvalidInputError(`${flag}: requires --records`);
  }
  const { takeInventory } = await import('../../engine/inventory/take-inventory.js');
  const takenAt = Date.now();
  const { disk } = context;
  const inventories = await takeInventory(disk, nodes, options, context.progress(options));
  const { cluster } = compareClusters(disk, nodes);
  await writeChunks(sink, jsonChunks('inventory', { takenAt, cluster, nodes: inventories }));
  for (const { errors } of inventories) printProblems(context, errors);
  return worstOf(inventories, NODE_INVENTORY_WEIGHTS);
}

async function writeRecords(
  context: Context,
  options: Options,
  sink: ResultSink,
): Promise<ExitCode> {
  const { takeRecords } = await import('../../engine/inventory/take-records.js');
  const { InventoryPage } = await import('../../engine/inventory/inventory-page.js');
  const { gapLine } = await import('../../output/gap-text.js');
  const { output } = context;
  const takenAt = Date.now();
  const rule = {
    ...DEFAULT_RANGE_RULE,
    ...(options.rangeRecords !== null && { rangeRecords: options.rangeRecords }),
    ...(options.exact.length > 0 && { exact: options.exact }),
  };
  const progress = context.streamingProgress(options);
  const { disk, runner } = await readerFor(context, options);
  // Use absolute paths: commands generated from the inventory must work in any directory.
  const nodes = options.nodes.map((node) => atRealRoot(context.disk, node));
  const parts = takeRecords(disk, nodes, { ...options, rule, progress }, runner);
  const page = new InventoryPage();
  const writer = new ResultWriter(sink);
  let isStarted = false;
  let exitCode: ExitCode = 0;
  for await (const part of parts) {
    if (!isStarted) {
      const { cluster } = compareClusters(disk, nodes);
      const version = packageVersion(disk);
      await writer.write(page.start({ takenAt, cluster, host: hostname(), version, ...rule }));
    }
    isStarted = true;
    await writer.write(page.part(part));
    if (part.kind === 'copy') {
      for (const gap of part.copy.log.gaps) output.note(gapLine(gap));
      printProblems(context, part.copy.errors);
    }
    if (part.kind === 'node_end') printProblems(context, part.errors);
    exitCode = highest(exitCode, exitCodeOfPart(part));
    if (sink.readerGone) return exitCodeIfUnfinished(exitCode);
  }
  await writer.write(page.end());
  await writer.flush();
  return exitCode;
}
