import { InvalidInputError } from '../../errors.js';
import { settleExitCodes } from '../../operations/settle/settle-exit.js';
import { inputsOf } from '../../output/command-line.js';
import { count } from '../../output/words.js';
import { tellProblems, wholeAnswer } from '../answer.js';
import { listenerFor } from '../change-notes.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { noteEmptyRoots } from '../notes.js';
import { QUARANTINE_OPTIONS, applyOptions, keptWords } from '../options/changing.js';
import { RUNNER_OPTIONS } from '../options/common.js';
import { flagOption, textOption, type ValuesOf } from '../options/kinds.js';
import { TRUST_METADATA, requireNodes } from '../options/nodes.js';
import { PLAN_OPTIONS } from '../options/planning.js';
import { planFirst } from '../plan-first.js';

/** What makes no sense beside a plan that is already made. */
const PLANNING = [
  '--inventory',
  '--segment',
  '--after',
  '--replication-factor',
  '--partial',
  '--failed',
  '--all',
];

const OPTIONS = {
  ...PLAN_OPTIONS,
  ...applyOptions('change the copies'),
  ...QUARANTINE_OPTIONS,
  ...RUNNER_OPTIONS,
  plan: textOption(
    '--plan <file>',
    'settle what malachi plan-overrun --json planned, on the nodes given',
  ),
  trustMetadata: TRUST_METADATA,
  all: flagOption('--all', 'no limit to the batch'),
  dropRot: flagOption('--drop-rot', 'also cut damaged bytes behind the recorded end'),
};
type Options = ValuesOf<typeof OPTIONS>;

export const settleCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'bring copies down to their recorded end, and fence them there',
  description:
    'Settles sealed copies that hold more than the control plane recorded (seal_at). Without --apply it ' +
    'only tells what it would do.',
  options: OPTIONS,
  notes: [
    'The nodes whose log roots are given must be stopped. What is cut is first copied to the quarantine, from ' +
      'where malachi restore puts it back.',
  ],
  examples: [
    '$ malachi settle --metadata topics.json --node malachi@n1=/mnt/n1 --node malachi@n2=/mnt/n2',
    '$ malachi settle --metadata topics.json --node malachi@n1=/mnt/n1 … --all --apply',
    '$ malachi settle --plan plan.json --node malachi@n1=/var/lib/malachi/data --apply',
  ],
  exitCodes: {
    0: 'settled, nothing left',
    1: 'short or damaged copies, orphaned fences, or work left over',
    2: 'invalid input',
    3: 'the system failed',
    4: 'refused: a file is open, the log root is locked, the plan or the metadata is out of date',
  },
  run: runSettle,
};

async function runSettle(context: Context, options: Options): Promise<void> {
  requireNodes(options.nodes);
  const [planning] = inputsOf(context.call, PLANNING);
  if (planning && options.plan !== null) {
    throw new InvalidInputError(
      `${planning.flag}: expected no such option beside --plan, which is a batch`,
    );
  }
  const { settle } = await import('../../operations/settle/settle.js');
  const { renderSettling } = await import('../../output/pages/settle.js');
  const request = { ...options, inputs: options, assumeUnused: options.yes };
  const listener = listenerFor(context, options);
  const end = await planFirst(context, options, {
    run: async (apply) => {
      const answer = await settle(context.disk, { ...request, apply }, listener);
      noteEmptyRoots(context, options.nodes);
      return wholeAnswer(answer, renderSettling);
    },
    changes: ({ results }) => results.filter(({ changedFiles }) => changedFiles > 0).length,
    question: (copies) =>
      `Settle ${count(copies, 'copy', 'copies')}, with their nodes stopped (${keptWords(options)})?`,
    exitCodes: settleExitCodes,
  });
  if (!end) return;
  const problems = end.results.flatMap(({ error }) => error ?? []);
  tellProblems(context, problems);
}
