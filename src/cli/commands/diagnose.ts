import { Command } from 'commander';
import { tellProblems } from '../answer.js';
import type { Context, RunnerOptions } from '../context.js';
import type { DiagnosisOptions } from '../diagnosis-options.js';
import { addDiagnosisOptions } from '../diagnosis-options.js';
import { inventoryOption, metadataOption, nodeOption, noteEmptyRoots } from '../nodes.js';
import type { ClusterOptions } from '../named-roots.js';
import { givenCluster } from '../named-roots.js';
import type { CommonOptions } from '../options.js';
import { addCommonOptions, addRunnerOptions, ignoreFormatOption } from '../options.js';

interface Options extends CommonOptions, RunnerOptions, ClusterOptions, DiagnosisOptions {
  readonly copies?: boolean;
  readonly ignoreFormat?: boolean;
}

const EXAMPLES = `
Examples:
  $ malachi diagnose /var/lib/malachi/data                  the node of this host
  $ malachi diagnose --node malachi@n1=/mnt/n1 --node malachi@n2=/mnt/n2 \\
      --metadata topics.json
  $ malachi diagnose /mnt/nodes --metadata topics.json      n1, n2 and n3 in it
  $ malachi diagnose --cluster cluster.json                 names them once
  $ malachi diagnose --inventory n1.json --inventory n2.json --metadata topics.json
  $ malachi diagnose … --json | jq -r '.steps[] | .what, .commands[]'

Exit codes:
  0 every copy is healthy   1 something is to be done, or no metadata is given
  2 invalid input           3 a copy could not be read
  4 an unknown log root format`;

export function diagnoseCommand(context: Context): Command {
  const command = new Command('diagnose')
    .argument(
      '[dir]',
      "this host's log root, or a directory of log roots named as their nodes are, instead of --node",
    )
    .summary('tell what is wrong with a cluster, and what to do, step by step')
    .description(
      'Reads the copies of all segments and tells which need something, what that is, and the commands that ' +
        'lead to a healthy cluster, in their order. Nothing is changed.',
    )
    .addOption(nodeOption())
    .addOption(inventoryOption())
    .addOption(metadataOption())
    .option('--copies', 'show each copy, also where many are alike')
    .addOption(ignoreFormatOption());
  return addRunnerOptions(addCommonOptions(addDiagnosisOptions(command)))
    .addHelpText('after', EXAMPLES)
    .action(async (directory: string | undefined, options: Options) => {
      const { disk, output } = context;
      const {
        metadata,
        running,
        without,
        wholeCopies,
        copies = false,
        ignoreFormat = false,
      } = options;
      const { nodes, inputs } = await givenCluster(context, directory, options);
      const { diagnose } = await import('../../operations/diagnose/diagnose.js');
      const answer = await diagnose(
        disk,
        {
          nodes,
          inventories: options.inventory,
          metadata,
          ignoreFormat,
          inputs,
          running,
          without,
          wholeCopies,
        },
        context.runner(options),
        context.progress(options),
      );
      if (!answer.summary.isHealthy) context.raise(1);
      noteEmptyRoots(context, nodes);
      const page = await import('../../report/diagnosis/diagnosis-page.js');
      await output.result(
        options.json
          ? page.renderDiagnosisJson(answer)
          : page.renderDiagnosis(answer, { copies }, await context.style(options)),
      );
      tellProblems(context, answer.errors);
    });
}
