/* Builds every `diagnose` command that `malachi` prints. */
import { basename } from 'node:path';
import { carriedInputs } from './carried-inputs.js';
import {
  HOST_FLAGS,
  hasOption,
  optionsOf,
  type CommandCall,
  type GivenOption,
} from './command-call.js';
import { CLUSTER_FLAGS, inputsOf } from './next-calls.js';
import { DEFAULT_PLAN } from './plan-defaults.js';

export interface DiagnosedCluster {
  /** The options of any call. The diagnosis repeats those that locate and reach the cluster. */
  readonly options: readonly GivenOption[];
  /** The volumes of a call that takes paths. Other calls have their targets among the options. */
  readonly targets?: readonly string[];
  readonly without?: readonly string[];
  readonly backfill?: boolean | undefined;
}

const REPEATED_FLAGS = [...CLUSTER_FLAGS, ...HOST_FLAGS];
const WITHOUT_RA_DIR = ['--rebuild-raft', '--salvage-raft', '--inventory'];

export function diagnoseCall(
  cluster: DiagnosedCluster,
  additions: readonly GivenOption[] = [],
): CommandCall {
  const { targets = [], without = [], backfill } = cluster;

  // A rebuild or a salvage replaces the Raft state on the volumes, and inventories need the metadata as a file.
  const given = inputsOf(cluster, REPEATED_FLAGS);
  const refusesRaDir = [...given, ...additions].some(({ flag }) => WITHOUT_RA_DIR.includes(flag));
  const inputs = given.filter(
    ({ flag, spelling = flag }) => !refusesRaDir || spelling !== '--ra-dir',
  );

  const scope = optionsOf('--without', without);
  if (backfill) scope.push({ flag: '--backfill' });
  return { name: 'diagnose', operands: targets, options: [...inputs, ...scope, ...additions] };
}

/**
 * The diagnosis that follows another command. It covers all segments, and drops a snapshot that is known to be stale.
 *
 * @param isSnapshotStale see `carriedInputs`.
 */
export function diagnosisAfterCall(
  { options = [] }: CommandCall,
  additions: readonly GivenOption[] = [],
  isSnapshotStale = false,
): CommandCall {
  return diagnoseCall({ options: carriedInputs(options, isSnapshotStale) }, additions);
}

/** Like `diagnosisAfterCall`, but it writes a plan. `null` if a plan cannot reach the call's nodes. */
export function planningAfterCall(
  call: CommandCall,
  additions: readonly GivenOption[] = [],
  isSnapshotStale = false,
): CommandCall | null {
  if (!hasOption(call, '--node') || hasOption(call, '--inventory')) return null;
  return diagnosisAfterCall(call, [...additions, planOutFor(call)], isSnapshotStale);
}

/** A plan never replaces another kind of file. Example: `settle --plan plan.json` has read a batch from that name. */
export function planOutFor({ options = [] }: Pick<CommandCall, 'options'>): GivenOption {
  const isTaken = options.some(({ value }) => value && basename(value) === DEFAULT_PLAN);
  return { flag: '--plan-out', value: isTaken ? `repair-${DEFAULT_PLAN}` : DEFAULT_PLAN };
}
