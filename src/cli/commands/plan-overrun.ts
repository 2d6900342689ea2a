import type { Snapshot } from '../../control-plane/snapshot.js';
import { InvalidInputError } from '../../errors.js';
import { printAnswer, tellProblems, wholeAnswer } from '../answer.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { noteEmptyRoots } from '../notes.js';
import { PROGRESS_OPTIONS } from '../options/common.js';
import { listOption, type ValuesOf } from '../options/kinds.js';
import { PLAN_OPTIONS } from '../options/planning.js';

const OPTIONS = {
  ...PLAN_OPTIONS,
  ...PROGRESS_OPTIONS,
  down: listOption('--down <node>', 'a node that is down: tell which must stay up', String),
};
type Options = ValuesOf<typeof OPTIONS>;

export const planOverrunCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'plan the settling of sealed copies that hold more than their seal',
  description:
    "Holds the bytes of each sealed segment's copies against the size that the control plane recorded, " +
    'and plans a batch of seal_at calls for those above it. No segment file is opened; nothing is ' +
    'changed.',
  options: OPTIONS,
  examples: [
    '$ malachi plan-overrun --metadata topics.json --node malachi@n1=/mnt/n1 --node malachi@n2=/mnt/n2',
    '$ malachi plan-overrun --metadata events.json --metadata audit.json \\',
    '    --inventory n1.json --inventory n2.json --json > plan.json',
    "$ malachi plan-overrun … --after 'events-r0-s1/malachi@n3'      the batch behind that copy",
    '$ malachi plan-overrun … --down malachi@n4         also: which nodes not to stop meanwhile',
  ],
  exitCodes: {
    0: 'every measured copy agrees with its seal',
    1: 'unsettled or short copies, orphaned fences',
    2: 'invalid input',
    3: 'a copy could not be measured',
    4: 'an unknown log root format',
  },
  run: runPlanOverrun,
};

async function runPlanOverrun(context: Context, options: Options): Promise<void> {
  const { needsAttention, planFromInputs, unknownCopies } =
    await import('../../engine/assess/plan-overrun.js');
  const { renderPlan } = await import('../../output/pages/plan-overrun.js');
  const { disk, output } = context;
  const { snapshot, answer } = await planFromInputs(disk, options, context.progress(options));
  const keepUp = options.down.length > 0 ? await keptUp(snapshot, options.down) : undefined;
  noteEmptyRoots(context, options.nodes);
  if (needsAttention(answer)) context.raise(1);
  await printAnswer(context, options, wholeAnswer({ ...answer, keepUp }, renderPlan));
  tellProblems(context, answer.errors);
  if (keepUp && !options.json) output.note(keepUpText(keepUp));
  for (const key of unknownCopies(snapshot, options.failed)) {
    output.note(`--failed ${key}: the metadata has no such replica`);
  }
}

/** @throws InvalidInputError for a node that no replica set names: that would be a slip. */
async function keptUp(snapshot: Snapshot, down: readonly string[]): Promise<string[]> {
  const { nodesToKeepUp } = await import('../../policy/runbook/keep-up.js');
  const { unknownNodeText } = await import('../../policy/seal/overrun-plan.js');
  const stranger = down.find((node) => !snapshot.nodes.has(node));
  if (stranger !== undefined) throw new InvalidInputError(unknownNodeText(snapshot, stranger));
  return nodesToKeepUp(snapshot, new Set(down));
}

function keepUpText(nodes: readonly string[]): string {
  if (nodes.length === 0) return 'No other node shares a segment with those that are down.';
  return `Do not stop, for they share segments with those that are down: ${nodes.join(', ')}`;
}
