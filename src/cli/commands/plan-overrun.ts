import { batchWarnings } from '../../policy/overruns/operator-seals.js';
import type { CommandOptions, CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { missingTargets } from '../missing-targets.js';
import { PROGRESS_OPTIONS } from '../options/common.js';
import { HOST_OPTIONS } from '../options/hosts.js';
import { listOption, mainOptions } from '../options/kinds.js';
import { OVERRUN_OPTIONS } from '../options/overrun.js';
import { completeResult, printResult, printProblemsAndRefusals } from '../print-result.js';
import { resolverOf } from '../resolver.js';
import { shortenedErrors } from '../../output/error-list.js';
import { BATCH_WEIGHTS } from '../../operations/hosts/batch-exit.js';
import type { ExitCode } from '../../basics/weights.js';

const OPTIONS = {
  ...OVERRUN_OPTIONS,
  ...mainOptions({ metadata: OVERRUN_OPTIONS.metadata }),
  ...HOST_OPTIONS,
  ...PROGRESS_OPTIONS,
  down: listOption(
    '--down <node>',
    'list the nodes that must stay up while this node is down',
    String,
  ),
};
type Options = CommandOptions<typeof OPTIONS>;

export const planOverrunCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'find copies longer than their sealed size',
  description:
    "Compares each replica's size with the sealed size in the metadata, and plans a batch of " +
    'seal_at calls for the copies that overrun it. A sample of each such copy shows whether records, ' +
    'blank space or damage follow the seal. Run malachi settle to carry out the batch. ' +
    'A copy whose seal the volumes contradict is listed as refused. Nothing is changed.',
  takesTargets: true,
  reachesHosts: true,
  options: OPTIONS,
  readOnly: { outputs: [] },
  examples: [
    '$ malachi plan-overrun n{1,2,3}:/var/lib/malachi',
    '$ malachi plan-overrun /mnt/nodes --metadata topics.json',
    '$ malachi plan-overrun --metadata events.json --metadata audit.json \\',
    '    --inventory n1.json --inventory n2.json --json > batch.json',
    "$ malachi plan-overrun … --no-wrap --after 'events-r0-s1/malachi@n3'",
    '$ malachi plan-overrun … --down malachi@n4  # also list nodes to keep up',
  ],
  exitCodes: {
    0: 'every compared copy matches its sealed size, apart from blank space on running peers, and no overrun waits for another replica',
    1: 'overruns (even if skipped because a replica was not read), short copies, orphaned fences, fenced followers, interrupted changes, copies for which a Raft minority has no seal, or no copy could be compared',
    2: 'invalid input',
    3: 'a copy could not be measured, or a host could not be reached',
    4: 'unknown log directory format, or a batch from a newer server',
  },
  run: runPlanOverrun,
};

async function runPlanOverrun(context: Context, options: Options): Promise<ExitCode> {
  const { planLocalOrRemote } = await import('../../operations/hosts/overruns.js');
  const { renderOverrunPlan } = await import('../../output/pages/plan-overrun.js');
  const { suggestingSnapshot } = await import('../suggest-snapshot.js');

  const planning = planLocalOrRemote(
    resolverOf(context, options),
    options.cluster,
    options,
    context.progress(options),
  );
  const planned = await suggestingSnapshot(context.disk, options.cluster, planning);
  const { result, running } = planned;
  const { errors, keepUp } = result;

  // Text output has these warnings in its result.
  if (options.json) for (const warning of batchWarnings(result)) options.warn(warning);
  const peers = await missingTargets(context, options.cluster, result);
  const printable = completeResult(result, BATCH_WEIGHTS, (batch, view) =>
    renderOverrunPlan(batch, {
      ...view,
      peers,
      isLive: running.areAll(),
      isRunning: running.has,
    }),
  );
  const { exitCode } = await printResult(context, options, printable);

  const errorsToPrint = options.json ? errors : shortenedErrors(errors);
  await printProblemsAndRefusals(context, options, errorsToPrint, peers);
  if (keepUp && !options.json) context.output.note(keepUpText(keepUp));
  return exitCode;
}

function keepUpText(nodes: readonly string[]): string {
  if (nodes.length === 0) return 'No other node shares a segment with the nodes that are down.';
  return `Do not stop these nodes, which share segments with a node that is down: ${nodes.join(', ')}`;
}
