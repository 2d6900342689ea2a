import { Command } from 'commander';
import { InvalidInputError } from '../../errors.js';
import type { ComparedSegment, ComparisonEnd } from '../../operations/compare/compare.js';
import type { NodeRoot } from '../../operations/nodes/nodes.js';
import type { Page } from '../../report/answer-writer.js';
import { safeText } from '../../report/safe-text.js';
import { tellProblems } from '../answer.js';
import type { Context, RunnerOptions } from '../context.js';
import {
  inventoryOption,
  metadataOption,
  nodeOption,
  noteClusters,
  noteEmptyRoots,
} from '../nodes.js';
import type { CommonOptions } from '../options.js';
import {
  addCommonOptions,
  addRunnerOptions,
  ignoreFormatOption,
  onlyFindingsOption,
} from '../options.js';

interface Options extends CommonOptions, RunnerOptions {
  readonly node: readonly NodeRoot[];
  readonly inventory: readonly string[];
  readonly metadata: readonly string[];
  readonly copies?: boolean;
  readonly onlyFindings?: boolean;
  readonly ignoreFormat?: boolean;
}

const EXAMPLES = `
Examples:
  $ malachi compare --node malachi@n1=/mnt/n1 --node malachi@n2=/mnt/n2 \\
      --metadata events.json --copies
  $ malachi compare … --json | jq '.segments[] | select(.nodes != [])'

A segment's verdict is the first that holds: damaged, trailing_garbage,
missing, empty, extra, lagging, length_mismatch, content, benign (the same
records in other files), identical. NODES are those that disagree: the
minority, or all on a tie. NEEDS tells, copy by copy of a sealed segment, how it
stands to what the metadata records (seal in the JSON). Only benign and
identical pass.

Exit codes:
  0 all copies hold the same records, those that the metadata says
  1 a disagreement; or nothing to compare, no metadata, a replica not given
  2 invalid input, or names of nodes that no replica set has
  3 a copy could not be read
  4 an unknown log root format`;

export function compareCommand(context: Context): Command {
  const command = new Command('compare')
    .summary('tell whether the copies of segments hold the same records')
    .description(
      "Compares nodes' copies of each segment by the bytes of their records, with each other and with " +
        'the metadata. Nothing is changed.',
    )
    .addOption(nodeOption())
    .addOption(inventoryOption())
    .addOption(metadataOption())
    .option('--copies', 'show each copy')
    .addOption(onlyFindingsOption('segments'))
    .addOption(ignoreFormatOption());
  return addRunnerOptions(addCommonOptions(command))
    .addHelpText('after', EXAMPLES)
    .action(async (options: Options) => {
      const { readMetadata } = await import('../../operations/nodes/metadata.js');
      const { compareStream } = await import('../../operations/compare/compare.js');
      const { isSound } = await import('../../operations/compare/compared-segment.js');
      const { writeWhileRead } = await import('../../report/answer-writer.js');
      const { unknownNodeText } = await import('../../policy/overrun-plan.js');
      const { disk, output } = context;
      const inventories = options.inventory;
      if (options.node.length + inventories.length === 0) {
        throw new InvalidInputError(
          'compare: expected a --node NAME=LOG_ROOT or an --inventory, found neither',
        );
      }
      const snapshot = options.metadata.length > 0 ? readMetadata(disk, options.metadata) : null;
      const progress = context.progress(options);
      const ignoreFormat = options.ignoreFormat === true;
      const wanted = { inventories, ignoreFormat, onlyLooks: true, progress };
      const runner = context.runner(options);
      const answer = compareStream(disk, options.node, snapshot, wanted, runner);
      const page = await pageFor(context, options);
      const end = await writeWhileRead(output, answer, page, (segment) => {
        const isFinding =
          segment.notSupplied.length + segment.stray.length > 0 || !isSound(segment);
        return isFinding || options.onlyFindings !== true;
      });
      if (!end) return;
      if (!end.summary.passed) context.raise(1);
      noteEmptyRoots(context, options.node);
      noteClusters(context, options.node);
      for (const node of end.unknownNodes) {
        if (snapshot) output.note(safeText(unknownNodeText(snapshot, node)));
      }
      tellProblems(context, end.errors);
    });
}

async function pageFor(
  context: Context,
  options: Options,
): Promise<Page<ComparedSegment, ComparisonEnd>> {
  if (options.json) {
    const { JsonPage } = await import('../../report/json.js');
    return new JsonPage('compare', {}, 'segments');
  }
  const { ComparisonPage } = await import('../../report/compare/compare-page.js');
  const { stampOf } = await import('../../operations/quarantine/quarantine-name.js');
  const detail = {
    copies: options.copies === true,
    hasMetadata: options.metadata.length > 0,
    run: stampOf(new Date()),
  };
  return new ComparisonPage(detail, context.call, await context.style(options));
}
