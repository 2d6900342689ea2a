import { sealWarnings } from '../../control-plane/lost-safeguards.js';
import { InvalidInputError } from '../../errors.js';
import { DEFAULT_STAGING_GIB } from '../../policy/commands/plan-defaults.js';
import { printProblems, printResult, completeResult } from '../print-result.js';
import type { CommandOptions, CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import type { DiagnosisWithPlan } from '../remote/diagnose.js';
import { warnOfEmptyLogDirs } from '../warnings.js';
import { IGNORE_FORMAT, RUNNER_OPTIONS } from '../options/common.js';
import { HOST_OPTIONS } from '../options/hosts.js';
import {
  defaultOption,
  flagOption,
  listOption,
  optionGroup,
  parsedOption,
  textOption,
} from '../options/kinds.js';
import { parseBytes, parseHistoryChoice } from '../options/parsers.js';
import {
  CLUSTER_OPTIONS,
  DIAGNOSIS_OPTIONS,
  requireCluster,
  TRUST_METADATA,
} from '../options/nodes.js';
import { isRemote } from '../../operations/cluster/cluster.js';
import { DEFAULT_METADATA_GROUP } from '../../format/raft/groups.js';
import { parseGroupName } from '../../policy/raft/salvage/group-name.js';
import { parseRename } from '../../policy/raft/merge/rename-nodes.js';
import { unlessInterrupted } from '../../operations/apply/unless-interrupted.js';
import type { GivenOption } from '../../policy/commands/command-call.js';
import { inputsOf } from '../../policy/commands/next-calls.js';
import { DIAGNOSIS_WEIGHTS } from '../../operations/diagnose/diagnosis-exit.js';
import type { ExitCode } from '../../basics/weights.js';

const OPTIONS = {
  planOut: textOption('--plan-out <file>', 'write a repair plan for malachi apply'),
  quick: flagOption(
    '--quick',
    'check only the size of sealed segments that are complete and were last written at least 10 minutes before the outage',
  ),
  copies: flagOption('--copies', 'list every copy instead of grouping similar ones'),
  showsSteps: flagOption('--steps', 'print every recovery step instead of the next command'),
  ...optionGroup('Repairing records (with --plan-out):', {
    donors: listOption(
      '--donor <path>',
      'take lost records from this backup on the local host (directory, .tar, ' +
        '.tar.gz or .tar.zst)',
      String,
    ),
    reconstructs: flagOption(
      '--no-reconstruct',
      'do not try to reconstruct records that are corrupt on every replica',
    ),
    healBits: flagOption(
      '--heal-bits',
      'with --no-reconstruct: still reconstruct records and batches that have one flipped bit',
    ),
    splice: flagOption(
      '--splice',
      'with --no-reconstruct: still reconstruct records and batches from several corrupt copies',
    ),
    trustMetadata: TRUST_METADATA,
    stagingBytes: defaultOption(
      '--staging-size <size>',
      'temporary space to use beside the plan',
      parseBytes(1),
      `${DEFAULT_STAGING_GIB}GiB`,
    ),
  }),
  ...optionGroup('Accepting the loss of records (with --plan-out):', {
    prefer: listOption(
      '--prefer <segment=node>',
      "DATA LOSS: keep this node's records of a segment whose replicas diverge",
      parseHistoryChoice,
    ),
    fillLost: listOption(
      '--fill-lost <segment>',
      'DATA LOSS: replace unrecoverable records with empty placeholders',
      String,
    ),
    discardUnproven: listOption(
      '--discard-unproven <segment>',
      'DATA LOSS: drop the intact records that nothing proves to belong to this segment: a tail that may have expired, or else those after corruption',
      String,
    ),
  }),
  ...optionGroup('Repairing the Raft state (with --plan-out):', {
    rebuildRaft: flagOption(
      '--rebuild-raft',
      'merge the surviving Raft entries, and write a new Raft directory for each node that needs one',
    ),
    renameNodes: listOption(
      '--rename-node <old=new>',
      'like --rebuild-raft, but write the Raft state for a new node name',
      parseRename,
    ).implies({ rebuildRaft: true }),
    raftHistory: listOption(
      '--raft-history <node[/uid]>',
      "with --rebuild-raft, DATA LOSS: keep this member's history of a Raft group that has several, or accept its possibly incomplete log",
      String,
    ),
    salvageRaft: flagOption(
      '--salvage-raft',
      'DATA LOSS: like --rebuild-raft, but keep what survives of each Raft group, and infer the missing metadata from the segments',
    ).implies({ rebuildRaft: true }),
    raftGroup: parsedOption(
      '--raft-group <name>',
      `with --salvage-raft: the name of the metadata group, if no file has it (default: ${DEFAULT_METADATA_GROUP})`,
      parseGroupName,
    ).implies({ rebuildRaft: true }),
  }),
  ...CLUSTER_OPTIONS,
  ...DIAGNOSIS_OPTIONS,
  ignoreFormat: IGNORE_FORMAT,
  ...HOST_OPTIONS,
  ...RUNNER_OPTIONS,
};
type Options = CommandOptions<typeof OPTIONS>;

const PLAN_FLAGS = [
  '--rebuild-raft',
  '--salvage-raft',
  '--raft-group',
  '--rename-node',
  '--donor',
  '--prefer',
  '--heal-bits',
  '--splice',
  '--no-reconstruct',
  '--fill-lost',
  '--discard-unproven',
  '--trust-metadata',
  '--staging-size',
];

/** Options that answer a question of an earlier diagnosis. */
const ANSWER_FLAGS = ['--prefer', '--fill-lost', '--discard-unproven'];

export const diagnoseCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'find problems and plan the recovery',
  description:
    'Checks every copy of every segment, reports the problems found, and says what to do ' +
    'next. With --plan-out, writes a plan that malachi apply carries ' +
    'out in one step. While nodes run, writes no plan, and says whether to wait, start a node, ' +
    'stop one node or stop all. No log directory is changed.',
  takesTargets: true,
  options: OPTIONS,
  reachesHosts: true,
  notes: [
    'Nodes under "hosts" in the cluster file are reached through ssh or a command prefix, and need ' +
      'the same version of malachi. A plan stores record data in FILE.blocks, and the records that it discards in FILE.discarded. Both are readable only by you. With --rebuild-raft, FILE.blocks also contains password hashes.',
  ],
  examples: [
    '$ malachi diagnose n{1,2,3}:/var/lib/malachi          # in any situation',
    '$ malachi diagnose n{1,2,3}:/var/lib/malachi --plan-out plan.json',
    '$ malachi diagnose … --plan-out plan.json --rebuild-raft',
    '$ malachi diagnose … --plan-out plan.json --donor backup.tar.gz',
    '$ malachi diagnose /mnt/volumes                       # all nodes stopped',
    "$ malachi diagnose /var/lib/malachi                   # this host's node",
    '$ malachi diagnose --node malachi@n1=/mnt/n1 --node malachi@n2=/mnt/n2 \\',
    '    --metadata topics.json',
    '$ malachi diagnose /mnt/nodes --metadata topics.json  # contains n1, n2, n3',
    '$ malachi diagnose --cluster cluster.json             # paths from a file',
    '$ malachi diagnose --inventory n1.json --inventory n2.json \\',
    '    --metadata topics.json',
    "$ malachi diagnose … --json | jq -r '.next[0].command'",
  ],
  exitCodes: {
    0: 'every copy is healthy',
    1: 'action is needed, or no metadata was given',
    2: 'invalid input',
    3: 'a copy could not be read, or a host could not be reached',
    4: 'unknown log directory format, --plan-out is not a safe path, or the Raft state cannot be rebuilt',
  },
  run: runDiagnose,
};

async function diagnoseCluster(
  context: Context,
  request: Options & { readonly inputs: readonly GivenOption[] },
): Promise<DiagnosisWithPlan> {
  if (isRemote(request.cluster) || request.planOut !== null || request.quick)
    return (await import('../remote/diagnose.js')).diagnoseWithPlan(context, request);
  const { diagnose } = await import('../../operations/diagnose/diagnose.js');
  const diagnosis = await diagnose(
    context.disk,
    request,
    context.runner(request),
    context.progress(request),
  );
  const { withNextCommands } = await import('../../operations/plan/advise.js');
  return { diagnosis: withNextCommands(context, diagnosis, request) };
}

async function runDiagnose(context: Context, options: Options): Promise<ExitCode> {
  const [planOption] = inputsOf(context.call, PLAN_FLAGS);
  if (planOption && options.planOut === null)
    throw new InvalidInputError(`${planOption.flag}: requires --plan-out FILE`);
  if (options.raftHistory.length > 0 && !options.rebuildRaft)
    throw new InvalidInputError('--raft-history: requires --rebuild-raft');
  if (options.rebuildRaft && options.raDirs.length > 0) {
    const file = context.originalCall?.options?.find(({ flag }) => flag === '--ra-dir')?.cluster;
    throw new InvalidInputError(
      `${file ? `${file}: "ra_dirs"` : '--ra-dir:'} cannot be combined with --rebuild-raft or --salvage-raft, which use the Raft directory beside each log directory. For another location, set "ra_dir" under "hosts" in a cluster file`,
    );
  }
  if (options.rebuildRaft && !options.salvageRaft && options.metadata.length > 0)
    context.output.note('Using the merged Raft state instead of the metadata file.');
  requireCluster('diagnose', options);
  const request = { ...options, inputs: inputsOf(context.call) };
  const { renderDiagnosis } = await import('../../output/diagnosis/diagnosis-page.js');
  const { diagnosisDocument } = await import('../../output/diagnosis/diagnosis-document.js');
  const { diagnosis, renderPlan, fields } = await unlessInterrupted(context.disk, {
    out: options.planOut ?? undefined,
    diagnose: () => diagnoseCluster(context, request),
    connect: async () => (await import('../remote/diagnose.js')).hostInputsOf(context, request),
    report: (diagnosis) => ({
      diagnosis,
      ...(options.planOut !== null && { fields: { plan: null } }),
    }),
  });
  warnOfEmptyLogDirs(context, options.cluster);
  // Text output has these warnings in its result.
  if (options.json) sealWarnings(diagnosis).forEach(context.output.warn);
  const isFollowUp = inputsOf(context.call, ANSWER_FLAGS).length > 0;
  const { copies, showsSteps } = options;
  const view = { copies, showsSteps, isFresh: isRemote(options.cluster), isFollowUp };
  const result = completeResult(
    diagnosis,
    DIAGNOSIS_WEIGHTS,
    (_, { style }) => renderDiagnosis(diagnosis, view, style, renderPlan?.(style)),
    () => ({ ...diagnosisDocument(diagnosis), ...fields }),
  );
  const { exitCode } = await printResult(context, options, result);
  const { errorsBesidePage } = await import('../../output/diagnosis/remarks.js');
  printProblems(context, options.json ? diagnosis.errors : errorsBesidePage(diagnosis));
  return exitCode;
}
