import { Argument } from 'commander';
import { reportProblems, printResult, completeResult } from '../print-result.js';
import type { CommandSpec } from '../command.js';
import type { Context } from '../context.js';
import { resolveCluster } from '../named-roots.js';
import { warnOfEmptyLogDirs } from '../warnings.js';
import { IGNORE_FORMAT, RUNNER_OPTIONS } from '../options/common.js';
import { flagOption, type ValuesOf } from '../options/kinds.js';
import { CLUSTER_OPTIONS, DIAGNOSIS_OPTIONS } from '../options/nodes.js';

const OPTIONS = {
  ...CLUSTER_OPTIONS,
  copies: flagOption('--copies', 'list every copy instead of grouping similar ones'),
  ignoreFormat: IGNORE_FORMAT,
  ...DIAGNOSIS_OPTIONS,
  ...RUNNER_OPTIONS,
};
type Options = ValuesOf<typeof OPTIONS>;

export const diagnoseCommand: CommandSpec<typeof OPTIONS> = {
  summary: 'find problems and print the recovery steps',
  description:
    'Checks every copy of every segment, reports the problems found, and prints the recovery ' +
    'commands in the order to run them. Nothing is changed.',
  argument: new Argument(
    '[dir]',
    'a volume (with log/ and ra/), a log directory, or a directory that contains one of these per node',
  ),
  options: OPTIONS,
  examples: [
    '$ malachi diagnose /mnt/volumes                       # all nodes stopped',
    "$ malachi diagnose /var/lib/malachi/data              # this host's node",
    '$ malachi diagnose --node malachi@n1=/mnt/n1 --node malachi@n2=/mnt/n2 \\',
    '    --metadata topics.json',
    '$ malachi diagnose /mnt/nodes --metadata topics.json  # contains n1, n2, n3',
    '$ malachi diagnose --cluster cluster.json             # paths from a file',
    '$ malachi diagnose --inventory n1.json --inventory n2.json --metadata topics.json',
    "$ malachi diagnose … --json | jq -r '.steps[] | .what, .commands[]'",
  ],
  exitCodes: {
    0: 'every copy is healthy',
    1: 'action is needed, or no metadata was given',
    2: 'invalid input',
    3: 'a copy could not be read',
    4: 'unknown log directory format',
  },
  run: runDiagnose,
};

async function runDiagnose(context: Context, options: Options, directory?: string): Promise<void> {
  const request = { ...options, ...(await resolveCluster(context, directory, options)) };
  const { diagnose } = await import('../../operations/diagnose/diagnose.js');
  const { diagnosisDocument, renderDiagnosis } =
    await import('../../output/diagnosis/diagnosis-page.js');
  const runner = context.runner(options);
  const diagnosis = await diagnose(context.disk, request, runner, context.progress(options));
  if (!diagnosis.summary.isHealthy) context.raise(1);
  warnOfEmptyLogDirs(context, request.nodes);
  const result = completeResult(
    diagnosis,
    (_, { style }) => renderDiagnosis(diagnosis, options, style),
    diagnosisDocument,
  );
  await printResult(context, options, result);
  reportProblems(context, diagnosis.errors);
}
