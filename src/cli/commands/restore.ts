import { Argument } from 'commander';
import { count } from '../../output/words.js';
import { wholeAnswer } from '../answer.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { applyOptions } from '../options/changing.js';
import { IGNORE_FORMAT, PROGRESS_OPTIONS } from '../options/common.js';
import type { ValuesOf } from '../options/kinds.js';
import { NODES } from '../options/nodes.js';
import { planFirst } from '../plan-first.js';

const OPTIONS = {
  nodes: NODES,
  ...applyOptions('change the copies'),
  ...PROGRESS_OPTIONS,
  ignoreFormat: IGNORE_FORMAT,
};
type Options = ValuesOf<typeof OPTIONS>;

export const restoreCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'put copies back as they were before a cut',
  description:
    'Undoes settle, recover and repair: log files, sidecars and markers come back exactly as they were, if ' +
    'the copy is still as the cut left it. Without --apply it only tells what would come back.',
  argument: new Argument('<entry...>', 'entries of a quarantine, or a quarantine for all of them'),
  options: OPTIONS,
  notes: [
    'The node must be stopped. Of several entries the latest is put back first, so that several cuts of one copy ' +
      'are undone in turn.',
    'An entry records the path of its copy. If the volume is now mounted elsewhere, give the new path with --node ' +
      'or a cluster file. With --node, nothing outside the given directories is changed.',
  ],
  examples: [
    '$ malachi restore malachi-quarantine/malachi@n3.events-r0-s1.123-164.20260101T120000.000Z',
    '$ malachi restore malachi-quarantine --apply             every cut that is kept there',
  ],
  exitCodes: {
    0: 'restored, or as it was already',
    1: 'a dry run: something can be restored',
    2: 'no quarantine entry',
    3: 'the system failed',
    4: 'refused: the copy was changed since, a file is open, the log root is locked',
  },
  run: runRestore,
};

async function runRestore(context: Context, options: Options, entries: string[]): Promise<void> {
  const { restoreEntries } = await import('../../operations/restore/restore-entries.js');
  const { renderRestoration } = await import('../../output/pages/restore.js');
  const { disk, output } = context;
  const request = {
    ...options,
    assumeUnused: options.yes,
    progress: context.progress(options),
    onlyTheseNodes:
      context.call.options?.some(
        ({ flag, cluster }) => flag === '--node' && cluster === undefined,
      ) === true,
    onRelocated: (recordedRoot: string, currentRoot: string) =>
      output.note(`Using ${currentRoot} for entries that were made in ${recordedRoot}.`),
  };
  const answer = await planFirst(context, options, {
    run: async (apply) =>
      wholeAnswer(await restoreEntries(disk, entries, { ...request, apply }), renderRestoration),
    changes: ({ results }) => results.filter(({ files }) => files.length > 0).length,
    question: (changes) => `Put back ${count(changes, 'entry', 'entries')}, with the node stopped?`,
  });
  if (!answer) return;
  for (const entry of answer.unfinished) {
    output.note(
      `${entry} was not restored: it has no manifest.json. A run was killed before its cut, or the ` +
        'manifest was lost since. Keep it until the copy is known to be whole.',
    );
  }
}
