import { Argument } from 'commander';
import { InvalidInputError } from '../../errors.js';
import { schemaOf } from '../../basics/json-output.js';
import { count } from '../../output/words.js';
import type { CommandSpec } from '../command.js';
import { confirmAndRun } from '../confirm-and-run.js';
import type { Context } from '../context.js';
import { applyOptions } from '../options/changing.js';
import { OUTPUT_OPTIONS } from '../options/common.js';
import { flagOption, listOption, parsedOption, type ValuesOf } from '../options/kinds.js';
import { parseSeconds } from '../options/parsers.js';
import { completeResult, printResult, reportProblems } from '../print-result.js';

const OPTIONS = {
  olderThanSeconds: parsedOption(
    '--older-than <time>',
    'select entries older than this, such as 30d',
    parseSeconds,
  ),
  runs: listOption('--run <id>', 'select the entries of this run', String),
  topics: listOption('--topic <name>', 'select the entries of exactly this topic', String),
  ...applyOptions('prune: delete the selected entries'),
  yes: flagOption('-y, --yes', 'do not prompt'),
  ...OUTPUT_OPTIONS,
};
type Options = ValuesOf<typeof OPTIONS>;

export const quarantineCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'list past runs, or prune their backups',
  description:
    'list shows the runs that have backups in a local quarantine, oldest first: time, user, ' +
    'host, command line and sources. prune deletes the selected backups permanently, and is a ' +
    'dry run unless --apply is given.',
  subcommands: ['list', 'prune'],
  argument: new Argument('[dir]', 'the quarantine (default: ./malachi-quarantine)'),
  options: OPTIONS,
  notes: [
    'prune needs --older-than, --run or --topic. An entry must match each of the options given. ' +
      'Quarantined records outlive a purge of their topic until you prune them.',
    'prune keeps an entry if its copy has an interrupted change or its log directory cannot be ' +
      'checked. The nodes can be running. For remote nodes, run this command on each host.',
  ],
  examples: [
    '$ malachi quarantine list',
    '$ malachi quarantine prune --older-than 30d    # dry run',
    '$ malachi quarantine prune /var/backups/quarantine --topic orders --apply',
  ],
  exitCodes: {
    0: 'the runs were listed, or every selected entry was deleted',
    1: 'a dry run found entries to delete',
    2: 'invalid input, an unknown run or an invalid manifest',
    3: 'I/O or system error',
    4: 'refused: an entry may still be needed or contains other files, or a log directory is locked',
  },
  run: runQuarantine,
};

async function runQuarantine(context: Context, options: Options): Promise<void> {
  const [action, directory = './malachi-quarantine'] = context.call.operands ?? [];
  await (action === 'list' ? runList : runPrune)(context, options, directory);
}

/** `malachi.quarantine/1` identifies the stored manifests, so each action has its own schema. */
function documentOf(action: string): (result: object) => object {
  return (result) => ({ schema: schemaOf(`quarantine-${action}`), ...result });
}

async function runList(context: Context, options: Options, directory: string): Promise<void> {
  if (options.apply) throw new InvalidInputError('--apply: expected quarantine prune, found list');
  const { listRuns } = await import('../../operations/quarantine/list-runs.js');
  const { renderRunList } = await import('../../output/pages/quarantine.js');
  const list = await listRuns(context.disk, directory, options);
  await printResult(context, options, completeResult(list, renderRunList, documentOf('list')));
  reportProblems(context, list.errors);
}

async function runPrune(context: Context, options: Options, directory: string): Promise<void> {
  if (options.olderThanSeconds === null && options.runs.length + options.topics.length === 0)
    throw new InvalidInputError('quarantine prune: expected --older-than, --run or --topic');
  const { prune } = await import('../../operations/quarantine/prune.js');
  const { renderPruning } = await import('../../output/pages/quarantine.js');
  const request = { ...options, onInterrupt: context.onInterrupt };
  await confirmAndRun(context, options, {
    run: async (apply) =>
      completeResult(
        await prune(context.disk, directory, { ...request, apply }),
        renderPruning,
        documentOf('prune'),
      ),
    changes: ({ pruned, partlyPruned }) => pruned.length + partlyPruned.length,
    question: (entries) => `Permanently delete ${count(entries, 'entry', 'entries')}?`,
  });
}
