import { Argument } from 'commander';
import { printProblems, printResult, streamedResult } from '../print-result.js';
import type { CommandOptions, CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import {
  IGNORE_FORMAT,
  RESTART_OPTIONS,
  RUNNER_OPTIONS,
  onlyFindingsOption,
} from '../options/common.js';
import { HOST_OPTIONS } from '../options/hosts.js';
import { NODES } from '../options/nodes.js';
import { hasRemotePath, openPlaces, requirePaths } from '../places.js';
import { flagOption } from '../options/kinds.js';
import { lacksRaftState, surveyOperands } from '../path-notes.js';
import { hasNodesFromClusterFile } from '../../policy/commands/command-call.js';
import { shortenedErrors } from '../../output/error-list.js';
import type { ExitCode } from '../../basics/weights.js';

const OPTIONS = {
  map: flagOption(
    '--map',
    "draw a one-line map of each file's intact, corrupt, recoverable and blank regions",
  ),
  hex: flagOption('--hex', 'show a hex dump around each corrupt region'),
  byTopic: flagOption('--by-topic', 'total the records and bytes of each topic'),
  onlyFindings: onlyFindingsOption('files'),
  nodes: NODES,
  ...RESTART_OPTIONS,
  ignoreFormat: IGNORE_FORMAT,
  ...HOST_OPTIONS,
  ...RUNNER_OPTIONS,
};
type Options = CommandOptions<typeof OPTIONS>;

export const inspectCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'check segment files for corruption',
  description:
    'Scans segment files the way a node does at startup. Reports what the node would do to ' +
    'each file and which records are still recoverable. Nothing is changed.',
  argument: new Argument(
    '[path...]',
    'a .log file, a segment or log directory, a volume or a directory of volumes; or [USER@]HOST:PATH',
  ),
  takesPaths: true,
  reachesHosts: true,
  options: OPTIONS,
  readOnly: { outputs: [] },
  notes: [
    'inspect does not compare sizes with the metadata or between replicas, so a clean copy can ' +
      'still be overrun or short. Use plan-overrun for the sizes, or diagnose to compare the records too.',
    'Offsets that a seal declares lost are listed, and are no finding. inspect takes them from the manifests, ' +
      'or else from the Raft state on the same volume.',
    'Directories are not read recursively. A folder with deeper log files is reported, with the command that reads it.',
    'A file given directly may have any name ending in .log. If the name is not a base ' +
      'offset, the offset of the first record is used.',
    'With --by-topic, a table of topics replaces the table of files, and --json adds "topics". ' +
      'The totals count every replica given, and exclude records after corruption. ' +
      'File bytes include preallocated space and corrupt data.',
  ],
  examples: [
    '$ malachi inspect /var/lib/malachi               # all segments of a node',
    '$ malachi inspect n{1,2,3}:/var/lib/malachi --only-findings',
    '$ malachi inspect data/events-r0-s3 --map --hex  # one segment in detail',
    '$ malachi inspect data --by-topic                # size of each topic',
    '$ malachi inspect data/*/00000000000000000000.log --json | jq .summary',
  ],
  exitCodes: {
    0: 'every file is clean or has a blank tail, apart from offsets that its seal declares lost',
    1: 'a torn write, corruption (rot), a bad or stale index, wrong offsets, gaps, an interrupted change, or a folder that was not read or fully searched',
    2: 'invalid input',
    3: 'a file or directory could not be read, or a host could not be reached',
    4: 'unknown log directory format, or a batch from a newer server',
  },
  run: runInspect,
};

async function runInspect(context: Context, options: Options, paths: string[]): Promise<ExitCode> {
  requirePaths('inspect', paths, options.nodes);
  const { FILE_WEIGHTS, INSPECTION_WEIGHTS, hasFinding } =
    await import('../../operations/inspect/inspect-exit.js');
  const { stream, onHost, ...targets } = await startInspection(context, options, paths);
  const result = streamedResult(stream, {
    list: 'files',
    page: async (view) => {
      const { InspectionPage } = await import('../../output/pages/inspect.js');
      return new InspectionPage(
        { ...view, ...targets },
        await context.salvageDirectory(),
        !options.byTopic,
        onHost,
      );
    },
    isShown: (file) => !options.onlyFindings || hasFinding(file),
    weights: { item: FILE_WEIGHTS, end: INSPECTION_WEIGHTS },
  });
  const { end, exitCode } = await printResult(context, options, result);
  if (!end) return exitCode;

  // The text has listed the unread folders.
  const unlisted = end.errors.filter(({ unreadFolder }) => !unreadFolder);
  printProblems(context, options.json ? end.errors : shortenedErrors(unlisted));
  return exitCode;
}

async function startInspection(context: Context, options: Options, paths: readonly string[]) {
  const { preallocBytes, map, hex, byTopic, ignoreFormat, release, nodes } = options;
  const request = { preallocBytes, map, hex, byTopic, ignoreFormat, rules: release ?? undefined };
  if (!hasRemotePath(context, options.cluster, paths)) {
    const { inspectStream } = await import('../../operations/inspect/inspect.js');
    const all = [...paths, ...nodes.map(({ root }) => root)];
    const { places } = surveyOperands(context, all);
    // A cluster file can name the metadata. The suggested command uses that file only if the nodes came from it.
    const lacksMetadata = !hasNodesFromClusterFile(context.call) && lacksRaftState(places);
    return {
      stream: inspectStream(context.disk, all, request, context.runner(options)),
      lacksMetadata,
    };
  }
  const { inspectHosts } = await import('../../operations/hosts/inspect-hosts.js');
  const { controller, places, onHost } = await openPlaces(context, options, paths);
  return { stream: inspectHosts(controller, places, request), onHost, hasHosts: true };
}
