import type { Problem } from '../../engine/runtime/problem.js';
import { InvalidInputError } from '../../errors.js';
import { printProblems, printResult, streamedResult } from '../print-result.js';
import type { CommandOptions, CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { warnOfUnknownNodes, warnOfMixedClusters, warnOfEmptyLogDirs } from '../warnings.js';
import { IGNORE_FORMAT, RUNNER_OPTIONS, onlyFindingsOption } from '../options/common.js';
import { flagOption } from '../options/kinds.js';
import { HOST_OPTIONS } from '../options/hosts.js';
import { CLUSTER_OPTIONS } from '../options/nodes.js';
import { isRemote } from '../../operations/cluster/cluster.js';
import type { StateSources } from '../../engine/cluster/cluster-state.js';
import { COMPARISON_WEIGHTS } from '../../operations/compare/compare-exit.js';
import type { ExitCode } from '../../basics/weights.js';

const OPTIONS = {
  ...CLUSTER_OPTIONS,
  copies: flagOption('--copies', 'show each copy'),
  onlyFindings: onlyFindingsOption('segments'),
  ignoreFormat: IGNORE_FORMAT,
  ...HOST_OPTIONS,
  ...RUNNER_OPTIONS,
};
type Options = CommandOptions<typeof OPTIONS>;

export const compareCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'check whether replicas contain the same records',
  description:
    'Compares the replicas of each segment with each other, byte for byte, and with the ' +
    'metadata. Nothing is changed.',
  takesTargets: true,
  reachesHosts: true,
  options: OPTIONS,
  readOnly: { outputs: [] },
  notes: [
    'Each segment gets the first verdict that applies: damaged, trailing_garbage, missing, ' +
      'empty, extra, lagging, length_mismatch, content, benign (same records, different file ' +
      'layout), identical. Only benign and identical pass, and only if no copy needs settling. ' +
      'If the state of a copy says more, such as torn tail, short or overrun, the text shows that state and its nodes instead.',
    'The NODES column lists the nodes that disagree with the majority, or all nodes on a tie. ' +
      'For sealed segments, NEEDS shows how each copy compares with the metadata ("seal" in the ' +
      'JSON output).',
  ],
  examples: [
    '$ malachi compare n{1,2,3}:/var/lib/malachi --only-findings',
    '$ malachi compare --node malachi@n1=/mnt/n1 --node malachi@n2=/mnt/n2 \\',
    '    --metadata events.json --copies',
    "$ malachi compare … --json | jq '.segments[] | select(.nodes != [])'",
  ],
  exitCodes: {
    0: 'all copies match each other and the metadata',
    1: 'copies differ or need settling, a change was interrupted, a stray or moved file may have records, there is nothing to compare, or the metadata or a replica was not given',
    2: 'invalid input, or node names that appear in no replica set',
    3: 'a copy could not be read, or a host could not be reached',
    4: 'unknown log directory format',
  },
  run: runCompare,
};

async function runCompare(context: Context, options: Options): Promise<ExitCode> {
  if (options.nodes.length + options.inventories.length === 0) {
    throw new InvalidInputError(
      'compare: expected a --node NAME=LOG_DIR or an --inventory, found neither',
    );
  }
  if (!isRemote(options.cluster)) return printComparison(context, options, []);
  const { withHostSurvey } = await import('../remote/diagnose.js');
  return withHostSurvey(
    context,
    options,
    ({ nodes, inventories = [], metadata, state }, failures) =>
      printComparison(context, { ...options, nodes, inventories, metadata, state }, failures),
  );
}

async function printComparison(
  context: Context,
  options: Options & StateSources,
  hostErrors: readonly Problem[],
): Promise<ExitCode> {
  const { compareCluster } = await import('../../operations/compare/compare.js');
  const { NO_STATE, readClusterState } = await import('../../engine/cluster/cluster-state.js');
  const { COMPARED_SEGMENT_WEIGHTS, failsComparison } =
    await import('../../policy/segment/model/compare-weights.js');
  const { nodes, inventories, ignoreFormat, copies, onlyFindings } = options;
  const state =
    options.metadata.length > 0 ? readClusterState(context.disk, options, nodes) : NO_STATE;
  const { snapshot } = state;
  const progress = context.progress(options);
  const md5 = options.json || copies;
  const request = { inventories, ignoreFormat, onlyLooks: true, progress, md5 };
  const stream = compareCluster(context.disk, nodes, state, request, context.runner(options));
  async function* withHostErrors(): typeof stream {
    const end = yield* stream;
    return { ...end, errors: [...end.errors, ...hostErrors] };
  }
  const result = streamedResult(withHostErrors(), {
    list: 'segments',
    page: async ({ call, style }) => {
      const { ComparisonPage } = await import('../../output/compare/compare-page.js');
      const { stampOf } = await import('../../engine/quarantine/quarantine-name.js');
      const { provenExpiries } = await import('../../policy/metadata/expiry.js');
      const isUncertain = (name: string): boolean =>
        snapshot?.byName.get(name)?.uncertain !== undefined;
      const detail = {
        copies,
        hasMetadata: snapshot !== null,
        isUncertain,
        hasExpired: provenExpiries(state),
        hasAgents: isRemote(options.cluster),
        run: stampOf(new Date()),
      };
      return new ComparisonPage(detail, call, style);
    },
    isShown: (segment) => !onlyFindings || segment.stray.length > 0 || failsComparison(segment),
    weights: { item: COMPARED_SEGMENT_WEIGHTS, end: COMPARISON_WEIGHTS },
  });
  const { end, exitCode } = await printResult(context, options, result);
  if (!end) return exitCode;
  warnOfEmptyLogDirs(context, options.cluster);
  warnOfMixedClusters(context, nodes);
  if (snapshot) await warnOfUnknownNodes(context, snapshot, end.unknownNodes);
  printProblems(context, end.errors);
  return exitCode;
}
