import type { Command } from 'commander';
import { listOption } from './options.js';

/** What an operator knows of a cluster and its files do not tell. */
export interface DiagnosisOptions {
  readonly running?: boolean;
  readonly without: readonly string[];
  readonly wholeCopies?: boolean;
}

export function addDiagnosisOptions(command: Command): Command {
  return command
    .option(
      '--running',
      'all nodes run, also if that is not seen from here: copies of active segments may lag',
    )
    .addOption(
      listOption(
        '--without <node>',
        'its disk is lost for good: do without its copies; repeatable',
      ),
    )
    .option(
      '--whole-copies',
      "with inventories: hosts get each other's whole copies, not only the records that they lack",
    );
}
