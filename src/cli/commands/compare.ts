import { InvalidInputError } from '../../errors.js';
import { tellProblems, printAnswer, streamedAnswer } from '../answer.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { noteUnknownNodes, noteClusters, noteEmptyRoots } from '../notes.js';
import { IGNORE_FORMAT, RUNNER_OPTIONS, onlyFindingsOption } from '../options/common.js';
import { flagOption, type ValuesOf } from '../options/kinds.js';
import { CLUSTER_OPTIONS, snapshotOf } from '../options/nodes.js';

const OPTIONS = {
  ...CLUSTER_OPTIONS,
  copies: flagOption('--copies', 'show each copy'),
  onlyFindings: onlyFindingsOption('segments'),
  ignoreFormat: IGNORE_FORMAT,
  ...RUNNER_OPTIONS,
};
type Options = ValuesOf<typeof OPTIONS>;

export const compareCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'tell whether the copies of segments hold the same records',
  description:
    "Compares nodes' copies of each segment by the bytes of their records, with each other and with " +
    'the metadata. Nothing is changed.',
  options: OPTIONS,
  notes: [
    "A segment's verdict is the first that holds: damaged, trailing_garbage, missing, empty, extra, lagging, " +
      'length_mismatch, content, benign (the same records in other files), identical. NODES are those that ' +
      'disagree: the minority, or all on a tie. NEEDS tells, copy by copy of a sealed segment, how it stands to ' +
      'what the metadata records (seal in the JSON). Only benign and identical pass.',
  ],
  examples: [
    '$ malachi compare --node malachi@n1=/mnt/n1 --node malachi@n2=/mnt/n2 \\',
    '    --metadata events.json --copies',
    "$ malachi compare … --json | jq '.segments[] | select(.nodes != [])'",
  ],
  exitCodes: {
    0: 'all copies hold the same records, those that the metadata says',
    1: 'a disagreement; or nothing to compare, no metadata, a replica not given',
    2: 'invalid input, or names of nodes that no replica set has',
    3: 'a copy could not be read',
    4: 'an unknown log root format',
  },
  run: runCompare,
};

async function runCompare(context: Context, options: Options): Promise<void> {
  const { compareStream } = await import('../../operations/compare/compare.js');
  const { isSound } = await import('../../operations/compare/compared-segment.js');
  const { nodes, inventories, ignoreFormat, copies, onlyFindings } = options;
  if (nodes.length + inventories.length === 0) {
    throw new InvalidInputError(
      'compare: expected a --node NAME=LOG_ROOT or an --inventory, found neither',
    );
  }
  const snapshot = await snapshotOf(context.disk, options.metadata);
  const progress = context.progress(options);
  const request = { inventories, ignoreFormat, onlyLooks: true, progress };
  const stream = compareStream(context.disk, nodes, snapshot, request, context.runner(options));
  const answer = streamedAnswer(stream, {
    list: 'segments',
    page: async ({ call, style }) => {
      const { ComparisonPage } = await import('../../output/compare/compare-page.js');
      const { stampOf } = await import('../../engine/quarantine/quarantine-name.js');
      const detail = { copies, hasMetadata: snapshot !== null, run: stampOf(new Date()) };
      return new ComparisonPage(detail, call, style);
    },
    isShown: (segment) =>
      !onlyFindings || segment.notSupplied.length + segment.stray.length > 0 || !isSound(segment),
  });
  const end = await printAnswer(context, options, answer);
  if (!end) return;
  if (!end.summary.passed) context.raise(1);
  noteEmptyRoots(context, nodes);
  noteClusters(context, nodes);
  if (snapshot) await noteUnknownNodes(context, snapshot, end.unknownNodes);
  tellProblems(context, end.errors);
}
