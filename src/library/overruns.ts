import { CurrentRun } from '../engine/quarantine/current-run.js';
import { libraryRunRecord } from '../engine/quarantine/run-record.js';
import { withoutAdvice } from '../engine/runtime/problem.js';
import { isRemote, undoInputs, type Cluster } from '../operations/cluster/cluster.js';
import type { BatchResult } from '../operations/hosts/overruns.js';
import { settleExitCode } from '../operations/settle/settle-exit.js';
import type { SettleResult } from '../operations/settle/settle.js';
import { sessionWarnings, warnOfVolatileQuarantine } from '../output/write-warnings.js';
import type { GivenOption } from '../policy/commands/command-call.js';
import { legalHoldText } from '../policy/metadata/staleness.js';
import { batchWarnings } from '../policy/overruns/operator-seals.js';
import { atExit } from './cluster-options.js';
import type { ResolvedCluster } from './hosts.js';
import {
  parsePlanOverrunOptions,
  parseSettleOptions,
  type PlanOverrunOptions,
  type SettleOptions,
} from './overrun-options.js';
import { undoOverrides } from './undo-overrides.js';
import { exitCodeOf, type ExitCode } from '../basics/weights.js';
import { BATCH_WEIGHTS } from '../operations/hosts/batch-exit.js';

export interface OverrunBatch extends BatchResult {
  /** True if nothing needs attention, so that the command would exit with 0. */
  readonly isDone: boolean;
}

export interface Settlement extends SettleResult {
  /** True if no work remains in this batch or any other, so that the command would exit with 0. */
  readonly isDone: boolean;
}

/**
 * Compares each copy with its sealed size and plans one batch of overruns, like `malachi plan-overrun`.
 * Changes nothing.
 *
 * @throws InvalidInputError for invalid options or input files. Unreadable copies, failed hosts and doubts
 *   about the metadata are reported in the result's `errors`.
 */
export async function planOverrun(options: PlanOverrunOptions): Promise<OverrunBatch> {
  const { inputs, spec, down } = parsePlanOverrunOptions(options);
  const { withCluster } = await import('./hosts.js');
  const { planLocalOrRemote } = await import('../operations/hosts/overruns.js');
  return withCluster(options, spec, async (services, cluster) => {
    const request = { ...inputs, ...cluster, down };
    const { result } = await planLocalOrRemote(services, cluster, request, options.progress);
    for (const warning of batchWarnings(result)) inputs.warn(warning);
    return {
      ...withoutAdvice(result),
      isDone: isDone(cluster, exitCodeOf(result, BATCH_WEIGHTS)),
    };
  });
}

/**
 * Backs up, truncates and fences one batch of overrun copies, with every check of `malachi settle`.
 * Without `apply`, this is a dry run. A copy that is in use, or whose seal the volumes contradict, has the
 * outcome `refused`.
 *
 * @throws InvalidInputError for invalid options or input files.
 * @throws RefusedError if a safety check rejects the entire run.
 */
export async function settle(options: SettleOptions): Promise<Settlement> {
  const { inputs, spec, request, runner } = parseSettleOptions(options);
  const { apply, quarantine, plan } = request;
  const { withCluster } = await import('./hosts.js');
  const { settleLocalOrRemote } = await import('../operations/hosts/overruns.js');
  return withCluster(options, spec, async (services, cluster) => {
    const { nodes, metadata } = cluster;
    const record = libraryRunRecord('settle', {
      nodes,
      paths: inputs.inventories,
      metadata: [...metadata, ...(plan === null ? [] : [plan])],
    });
    const run = new CurrentRun(record, undoOptions(cluster, options));
    const roots = nodes.map(({ root }) => root);
    // Hosts check their own quarantines.
    if (apply && quarantine !== null && !isRemote(cluster))
      warnOfVolatileQuarantine(services, quarantine, roots);
    const result = await settleLocalOrRemote(
      services,
      cluster,
      { ...request, run, inputs: { ...inputs, ...cluster } },
      {
        ...sessionWarnings((text) => services.note(text)),
        legalHold: (topic) => services.note(`Warning: ${legalHoldText(topic)}.`),
        warn: inputs.warn,
        onInterrupt: atExit,
        progress: options.progress,
        runner,
      },
    );
    return { ...withoutAdvice(result), isDone: isDone(cluster, settleExitCode(result)) };
  });
}

function isDone({ hasOnlyUnusedCopies }: Cluster, exitCode: ExitCode): boolean {
  return !hasOnlyUnusedCopies && exitCode === 0;
}

/** `restore` finds the backups of a remote cluster through its nodes. */
function undoOptions(cluster: ResolvedCluster, options: SettleOptions): GivenOption[] {
  const { quarantine } = options;
  const overrides = undoOverrides(options);
  if (!isRemote(cluster)) return overrides;
  return [
    ...undoInputs(cluster.inputs).filter(({ flag }) => flag === '--node'),
    ...(quarantine ? [{ flag: '--quarantine', value: quarantine }] : []),
    ...overrides,
  ];
}
