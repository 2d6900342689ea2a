import { Argument } from 'commander';
import { InvalidInputError } from '../../errors.js';
import { schemaOf } from '../../json/json-output.js';
import { count } from '../../output/words.js';
import type { CommandOptions, CommandSpec } from '../command.js';
import { confirmAndRun } from '../confirm-and-run.js';
import type { Context } from '../context.js';
import { PLAN_QUARANTINE, confirmOptions } from '../options/changing.js';
import { PROGRESS_OPTIONS } from '../options/common.js';
import { listOption, parsedOption } from '../options/kinds.js';
import { HOST_OPTIONS } from '../options/hosts.js';
import { NODES } from '../options/nodes.js';
import { hostQuarantines, namesNodes } from './host-quarantines.js';
import { parseSeconds } from '../options/parsers.js';
import { completeResult, printResult, printProblems } from '../print-result.js';
import type { Preview } from '../../engine/commit/preview.js';
import { PRUNE_WEIGHTS, RUN_LIST_WEIGHTS } from '../../operations/quarantine/quarantine-exit.js';
import type { ExitCode } from '../../basics/weights.js';

const OPTIONS = {
  olderThanSeconds: parsedOption(
    '--older-than <time>',
    'select entries older than this, such as 30d',
    parseSeconds,
  ),
  runs: listOption('--run <id>', 'select the entries of this run', String),
  topics: listOption('--topic <name>', 'select the entries of exactly this topic', String),
  ...confirmOptions('prune: delete the selected entries'),
  nodes: NODES,
  planQuarantine: PLAN_QUARANTINE,
  ...HOST_OPTIONS,
  ...PROGRESS_OPTIONS,
};
type Options = CommandOptions<typeof OPTIONS>;

export const quarantineCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'list past runs, or prune their backups',
  description:
    'list shows the runs that have backups in a quarantine, oldest first: time, user, ' +
    'host, command line and sources. prune deletes the selected backups permanently, and is a ' +
    'dry run unless --apply is given.',
  subcommands: ['list', 'prune'],
  argument: new Argument(
    '[dir...]',
    'a quarantine (default: ./malachi-quarantine), or the volumes whose backups to use; or [USER@]HOST:PATH',
  ),
  takesPaths: true,
  reachesHosts: true,
  options: OPTIONS,
  notes: [
    'prune needs --older-than, --run or --topic. An entry must match each of the options given. ' +
      'Quarantined records outlive a purge of their topic until you prune them.',
    'prune keeps an entry if its copy has an interrupted change or its own volume cannot be ' +
      'checked. The nodes can be running. MALACHI_CLUSTER is ignored.',
  ],
  examples: [
    '$ malachi quarantine list',
    '$ malachi quarantine list n{1,2,3}:/var/lib/malachi',
    '$ malachi quarantine prune --older-than 30d    # dry run',
    '$ malachi quarantine prune /var/backups/quarantine --topic orders --apply',
  ],
  exitCodes: {
    0: 'the runs were listed, or every selected entry was deleted',
    1: 'a dry run found entries to delete',
    2: 'invalid input, an unknown run or an invalid manifest',
    3: 'I/O or system error, or a host could not be reached',
    4: 'refused: an entry may still be needed or contains other files, or a log directory is locked',
  },
  run: runQuarantine,
};

async function runQuarantine(context: Context, options: Options): Promise<ExitCode> {
  const [action, ...operands] = context.call.operands ?? [];
  if (process.env['MALACHI_CLUSTER'] && operands.length + options.nodes.length === 0)
    context.output.note(
      'quarantine ignores MALACHI_CLUSTER. To include the backups on its hosts, pass the file with --cluster.',
    );
  return (action === 'list' ? runList : runPrune)(context, options, operands);
}

/** Returns the quarantine, if the operands name exactly one on this host. */
function soleQuarantine(context: Context, options: Options, operands: readonly string[]) {
  const isSole =
    operands.length <= 1 &&
    options.nodes.length === 0 &&
    !namesNodes(context, options.cluster, operands);
  return isSole ? (operands[0] ?? options.planQuarantine) : null;
}

function selectionOf({ olderThanSeconds, runs, topics }: Options) {
  return { olderThanSeconds, runs, topics };
}

/** `malachi.quarantine/2` identifies the stored manifests, so each action has its own schema. */
function documentOf(action: string): (result: object) => object {
  return (result) => ({ schema: schemaOf(`quarantine-${action}`), ...result });
}

async function runList(
  context: Context,
  options: Options,
  operands: readonly string[],
): Promise<ExitCode> {
  if (options.apply) throw new InvalidInputError('--apply: expected quarantine prune, found list');
  const { listRuns } = await import('../../operations/quarantine/list-runs.js');
  const { renderRunList } = await import('../../output/pages/quarantine.js');
  const directory = soleQuarantine(context, options, operands);
  const list = await (directory === null
    ? (await hostQuarantines(context, options, operands)).list(selectionOf(options))
    : listRuns(context.disk, directory, options));
  const printable = completeResult(list, RUN_LIST_WEIGHTS, renderRunList, documentOf('list'));
  const { exitCode } = await printResult(context, options, printable);
  printProblems(context, list.errors);
  return exitCode;
}

async function runPrune(
  context: Context,
  options: Options,
  operands: readonly string[],
): Promise<ExitCode> {
  if (options.olderThanSeconds === null && options.runs.length + options.topics.length === 0)
    throw new InvalidInputError('quarantine prune: expected --older-than, --run or --topic');
  const { prune } = await import('../../operations/quarantine/prune.js');
  const { renderPruning } = await import('../../output/pages/quarantine.js');
  const directory = soleQuarantine(context, options, operands);
  const run = async (apply: boolean, preview?: Preview) => {
    const request = { ...selectionOf(options), apply };
    return directory === null
      ? (await hostQuarantines(context, options, operands)).prune(request, preview)
      : prune(context.disk, directory, { ...request, preview, onInterrupt: context.onInterrupt });
  };
  const { exitCode } = await confirmAndRun(context, options, {
    run: async (apply, preview) =>
      completeResult(await run(apply, preview), PRUNE_WEIGHTS, renderPruning, documentOf('prune')),
    changes: ({ pruned, partlyPruned }) => pruned.length + partlyPruned.length,
    question: (entries) => `Permanently delete ${count(entries, 'entry', 'entries')}?`,
  });
  return exitCode;
}
