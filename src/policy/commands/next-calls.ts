/* Derives the commands that follow a call. Each repeats the inputs of that call. */
import {
  hasOption,
  metadataCall,
  optionsOf,
  valuesOf,
  withOptions,
  withoutOptions,
  type CommandCall,
  type GivenOption,
} from './command-call.js';

/** The options that say where the nodes and their metadata are. */
export const CLUSTER_FLAGS = ['--node', '--inventory', '--metadata', '--ra-dir', '--ignore-format'];

/** The options that select a batch from those inputs. */
const BATCH_FLAGS = [
  '--segment',
  '--replication-factor',
  '--failed',
  '--partial',
  '--trust-metadata',
  '--batch-size',
  '--no-wrap',
  '--after',
];

/** Returns the call's options with the given flags. */
export function inputsOf(
  { options = [] }: Pick<CommandCall, 'options'>,
  flags: readonly string[] = CLUSTER_FLAGS,
): GivenOption[] {
  return options.filter(({ flag }) => flags.includes(flag));
}

/** Adds `options`, in place of any existing options with the same flags. */
export function replacingOptions(call: CommandCall, options: readonly GivenOption[]): CommandCall {
  const flags = options.map(({ flag }) => flag);
  return withOptions(withoutOptions(call, flags), options);
}

/**
 * The command that applies a dry run.
 *
 * @param additions the options that the command needs to avoid being refused.
 */
export function applyingCall(
  call: CommandCall,
  additions: readonly GivenOption[] = [],
): CommandCall {
  return replacingOptions(withoutOptions(call, ['--dry-run']), [...additions, { flag: '--apply' }]);
}

/** The command for the batch that starts after `cursor`. */
export function nextBatchCall(call: CommandCall, cursor: string): CommandCall {
  return replacingOptions(call, [{ flag: '--no-wrap' }, { flag: '--after', value: cursor }]);
}

/** The `settle` for a call of `plan-overrun`; `null` with inventories, whose copies it cannot reach. */
export function settleCall(call: CommandCall): CommandCall | null {
  if (hasOption(call, '--inventory')) return null;
  const inputs = inputsOf(call, [...CLUSTER_FLAGS, ...BATCH_FLAGS]);

  // A snapshot of some topics has selected the batch, so it stays.
  return {
    name: 'settle',
    options: inputs.filter(({ snapshotFault }) => snapshotFault !== 'stale'),
  };
}

/** Fetches a snapshot from one of `nodes`, and repeats the call with it. */
export function snapshotCalls(call: CommandCall, nodes: readonly string[]): CommandCall[] {
  const fetch = metadataCall(nodes);
  // A named Raft directory also shows whether its node is running.
  const { options = [] } = call;
  const others = options.filter(
    ({ flag, spelling }) => flag !== '--metadata' || spelling === '--ra-dir',
  );
  const snapshot = optionsOf('--metadata', valuesOf(fetch, '--out'));
  return [fetch, { ...call, options: [...others, ...snapshot] }];
}

/** Other inputs show other copies, so a command with them is a dry run from the first batch, without overrides. */
export function freshDryRun(call: CommandCall): CommandCall {
  return withoutOptions(call, ['--apply', '--yes', '--after', '--trust-metadata']);
}
