import { CurrentRun } from '../../engine/quarantine/current-run.js';
import { maskPassword, newRunRecord, type RunInputs } from '../../engine/quarantine/run-record.js';
import { restoreOptions, inputsOf } from '../../output/command-line.js';
import { renderCommand, commandArgv } from '../../policy/common/command-call.js';
import type { Context } from '../context.js';
import { isRemote, undoInputs, type Cluster } from '../../operations/cluster/cluster.js';

/** Starts the record of a writing command. The environment and cluster file are not recorded. */
export function startRun(
  { call, originalCall = call }: Context,
  cluster: Cluster,
  inputs: RunInputs,
): CurrentRun {
  const command = renderCommand(commandArgv(originalCall).map(maskPassword));
  const options = isRemote(cluster)
    ? undoInputs(inputsOf(call, ['--node', '--quarantine', '--ignore-format']))
    : restoreOptions(call);
  return new CurrentRun(newRunRecord(command, inputs), options);
}
