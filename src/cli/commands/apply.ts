import { Argument } from 'commander';
import type { CommandSpec } from '../command.js';
import { PLAN_QUARANTINE, applyOptions } from '../options/changing.js';
import { PROGRESS_OPTIONS } from '../options/common.js';
import { HOST_OPTIONS } from '../options/hosts.js';
import { flagOption, listOption } from '../options/kinds.js';
import { METADATA, NODES } from '../options/nodes.js';
import { runPlanCommand } from '../remote/run-plan.js';

const OPTIONS = {
  ...applyOptions('change the copies'),
  copies: flagOption('--copies', 'list every change, even in a large plan'),
  confirmedVolumes: listOption(
    '--confirm-volume <node>',
    "write to this node's log directory although it is empty or seems to belong to another node",
    String,
  ),
  planQuarantine: PLAN_QUARANTINE,
  nodes: NODES,
  metadata: METADATA,
  ...HOST_OPTIONS,
  ...PROGRESS_OPTIONS,
};

export const applyCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'review or apply a plan from diagnose --plan-out',
  description:
    'Shows the changes of a plan, with data loss first. With --apply, checks every host, installs ' +
    'the repaired files and diagnoses the cluster again.',
  argument: new Argument('<plan>', 'a file written by malachi diagnose --plan-out'),
  takesTargets: true,
  takesPlan: true,
  options: OPTIONS,
  reachesHosts: true,
  notes: [
    'Stop all nodes first. Nothing is changed if the plan is stale, a node is running or a host ' +
      'cannot be reached. After an interruption, run the same command again to resume. To undo ' +
      'the plan on every host, run malachi restore PLAN.',
    'A plan for remote nodes needs the same targets or cluster file. A plan for local directories records their ' +
      'paths and its metadata source; --node and --metadata override them.',
  ],
  examples: [
    '$ malachi apply plan.json --cluster cluster.json           # review',
    '$ malachi apply plan.json n{1,2,3}:/var/lib/malachi --apply',
  ],
  exitCodes: {
    0: 'the cluster is verified healthy, or a dry run found nothing to change',
    1: 'findings remain, or a dry run found changes to make',
    2: 'invalid input, such as an edited plan',
    3: 'a host failed or could not be reached',
    4: 'refused: the plan is stale, a node is running, or a volume needs confirmation',
  },
  run: (context, options, path: string) => runPlanCommand(context, options, 'apply', path),
};
