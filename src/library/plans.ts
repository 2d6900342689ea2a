import { sealWarnings } from '../control-plane/lost-safeguards.js';
import { unlessInterrupted } from '../operations/apply/unless-interrupted.js';
import { resolve } from 'node:path';
import type { NextCommand } from '../basics/next-command.js';
import { nodeDisk } from '../disk/node-disk.js';
import { libraryRunRecord } from '../engine/quarantine/run-record.js';
import { RaftReplays } from '../engine/raft/raft-replays.js';
import type { Problem } from '../engine/runtime/problem.js';
import { DEFAULT_STAGING_GIB } from '../policy/commands/plan-defaults.js';
import type { ClusterPlan, NodeRun } from '../policy/advice/plan/plan.js';
import type { PlanRemoval } from '../policy/advice/plan/undo-removals.js';
import {
  parseClusterOptions,
  listOf,
  requireInteger,
  requireKnownOptions,
  textOf,
  warnerOf,
  type ClusterOptions,
  type HostOptions,
  type OneOrMore,
} from './cluster-options.js';
import { withStepTexts, type Diagnosis } from './diagnose.js';
import { requireAllHosts } from '../operations/cluster/cluster.js';
import { renderCommand } from '../policy/commands/command-call.js';
import { parseGroupName } from '../policy/raft/salvage/group-name.js';

/** The options of `malachi diagnose --plan-out`, with the same defaults. */
export interface CreatePlanOptions extends Omit<ClusterOptions, 'segments'>, HostOptions {
  readonly nodes: Readonly<Record<string, string>>;
  /** The path of the plan. Record data is stored beside it, in `<out>.blocks` and `<out>.discarded`. */
  readonly out: string;
  /** Backups on this host that may have lost records: directories, .tar, .tar.gz or .tar.zst. */
  readonly donors?: OneOrMore;
  /** DATA LOSS: by segment, the node whose records are kept if the replicas diverge. */
  readonly prefer?: Readonly<Record<string, string>>;
  /** The default of `healBits` and `splice`. True unless it is `false`. */
  readonly reconstruct?: boolean;
  /** DATA LOSS: segments whose unproven records are dropped. */
  readonly discardUnproven?: OneOrMore;
  /** Reconstruct records and batches that have one flipped bit on every replica. */
  readonly healBits?: boolean;
  /** Reconstruct records and batches from several corrupt copies. */
  readonly splice?: boolean;
  /** DATA LOSS: segments whose unrecoverable records are replaced with placeholders. */
  readonly fillLost?: OneOrMore;
  /** Segments to repair even if their metadata looks stale. */
  readonly trustMetadata?: OneOrMore;
  /** Merge the surviving Raft entries, and write a new Raft directory for each node that needs one. */
  readonly rebuildRaft?: boolean;
  /** DATA LOSS: members, as `NODE` or `NODE/UID`, whose history is kept if a Raft group has several. */
  readonly raftHistory?: OneOrMore;
  /** DATA LOSS: like `rebuildRaft`, but keep what survives of each group, and infer the missing metadata from the segments. */
  readonly salvageRaft?: boolean;
  /** The name of the metadata group, if no file has it. */
  readonly raftGroup?: string;
  /** New node names, by old name. Like `rebuildRaft`, but writes the Raft state for the new names. */
  readonly renameNodes?: Readonly<Record<string, string>>;
  /** Check only the size of complete sealed segments that were last written well before the outage. */
  readonly quick?: boolean;
  /** Permanently lost nodes. */
  readonly without?: OneOrMore;
  /** Let the nodes fetch their missing sealed segments after they start. */
  readonly backfill?: boolean;
  /** Temporary space to use beside the plan. */
  readonly stagingBytes?: number;
}

export interface CreatedPlan {
  /** The state of the cluster before the plan is applied. */
  readonly diagnosis: Diagnosis;
  /** `null` if the diagnosis has steps that must come first, such as stopping a node. */
  readonly plan: ClusterPlan | null;
  /** The new path of an earlier plan at `out`, which was kept so that it can be undone. */
  readonly previousPlan: string | null;
  /** The commands that can be run now, best first. */
  readonly next: readonly NextCommand[];
}

/** The options of `malachi apply` and `malachi restore PLAN`, with the same defaults. */
export interface PlanRunOptions
  extends Omit<ClusterOptions, 'segments' | 'ignoreFormat'>, HostOptions {
  /** Change the copies. Without it, the call only checks the hosts. */
  readonly apply?: boolean;
  /** The backup directory. On a remote host, a relative path starts beside the log directory. */
  readonly quarantine?: string;
  /** Nodes to write to although their log directories are empty or look swapped. */
  readonly confirmVolumes?: OneOrMore;
  /** Proceed where a running node cannot be detected, as on NFS or macOS. DATA LOSS if one is running. */
  readonly assumeStopped?: boolean;
  /** Has no effect, because the library never prompts. */
  readonly yes?: boolean;
}

export interface RestorePlanOptions extends PlanRunOptions {
  /** DATA LOSS: proceed if the records that the undo removes cannot be backed up. */
  readonly discardRecoverable?: boolean;
}

export interface PlanRun {
  readonly plan: ClusterPlan;
  /** Whether all checks passed and the hosts were told to make their changes. */
  readonly applied: boolean;
  readonly nodes: readonly NodeRun[];
  /** The state of the cluster after the plan was applied on every host; otherwise `null`. */
  readonly diagnosis: Diagnosis | null;
  /** Refusals and host failures. If `applied` is true, call again to resume. */
  readonly errors: readonly Problem[];
  /** The commands that can be run now, best first. */
  readonly next: readonly NextCommand[];
  /** The ID under which `applyPlan` recorded this call in each host's quarantine. */
  readonly runId?: string;
  /** The copies that `restorePlan` deletes, or takes records from. Absent if there are none. */
  readonly removed?: readonly PlanRemoval[];
  /** The shell commands that put back the records that `restorePlan` has backed up. Absent if there are none. */
  readonly putBack?: readonly string[];
}

const COMMON_OPTIONS = [
  'nodes',
  'hosts',
  'targets',
  'metadata',
  'jobs',
  'progress',
  'sudo',
  'remoteProgram',
  'parallel',
  'timeoutSeconds',
  'onNote',
] as const;
const CREATE_OPTIONS = [
  ...COMMON_OPTIONS,
  ...(['out', 'prefer', 'fillLost', 'trustMetadata', 'without', 'backfill'] as const),
  ...(['donors', 'healBits', 'splice', 'stagingBytes', 'ignoreFormat'] as const),
  ...(['reconstruct', 'discardUnproven', 'rebuildRaft', 'raftHistory', 'quick'] as const),
  ...(['salvageRaft', 'raftGroup', 'renameNodes'] as const),
] satisfies (keyof CreatePlanOptions)[];
const RUN_OPTIONS = [
  ...COMMON_OPTIONS,
  ...(['apply', 'quarantine', 'confirmVolumes', 'assumeStopped', 'yes'] as const),
] satisfies (keyof PlanRunOptions)[];
const UNDO_OPTIONS = [...RUN_OPTIONS, 'discardRecoverable'] satisfies (keyof RestorePlanOptions)[];

/**
 * Diagnoses a cluster and writes the plan that repairs it. Changes no log directory.
 *
 * @throws MalachiError for invalid input, or if a host cannot be read.
 */
export async function createPlan(
  options: CreatePlanOptions | (Omit<CreatePlanOptions, 'nodes'> & { readonly targets: OneOrMore }),
): Promise<CreatedPlan> {
  requireKnownOptions(options, CREATE_OPTIONS);
  const { withController, resolveOptions, ON_VOLUMES } = await import('./hosts.js');
  const operation = await import('../operations/plan/create-plan.js');
  const { prefer = {}, stagingBytes = DEFAULT_STAGING_GIB * 2 ** 30 } = options;
  return withController(options, async (controller) => {
    const request = parseClusterOptions(options);
    const without = listOf('without', options.without);
    const salvageRaft = options.salvageRaft === true;
    const raftGroup =
      options.raftGroup === undefined
        ? null
        : parseGroupName(textOf('raftGroup', options.raftGroup));
    const { parseRename } = await import('../policy/raft/merge/rename-nodes.js');
    const renameNodes = Object.entries(options.renameNodes ?? {}).map(([from, to]) =>
      parseRename(`${from}=${textOf('renameNodes', to)}`),
    );
    const rebuildRaft =
      options.rebuildRaft === true || salvageRaft || raftGroup !== null || renameNodes.length > 0;
    const search = rebuildRaft ? null : ON_VOLUMES;
    const cluster = await resolveOptions(controller, options, {
      search,
      without,
      invents: salvageRaft,
      renames: renameNodes,
    });
    const planRequest = {
      ...request,
      ...cluster,
      failedHosts: options.targets === undefined ? undefined : cluster.failedHosts,
      out: textOf('out', options.out),
      choices: {
        prefer: Object.entries(prefer).map(([segment, node]) => ({ segment, node })),
        healBits: options.healBits ?? options.reconstruct !== false,
        splice: options.splice ?? options.reconstruct !== false,
        discardUnproven: listOf('discardUnproven', options.discardUnproven),
        rebuildRaft,
        salvageRaft,
        raftGroup,
        renameNodes,
        raftHistory: listOf('raftHistory', options.raftHistory),
        fillLost: listOf('fillLost', options.fillLost),
        trustMetadata: listOf('trustMetadata', options.trustMetadata),
      },
      donors: listOf('donors', options.donors),
      without,
      backfill: options.backfill,
      quick: options.quick,
      stagingBytes: requireInteger('stagingBytes', stagingBytes, 1),
      hasExplicitMetadata: true,
    };
    const { diagnosis, plan, previousPlan } = await unlessInterrupted(controller.disk, {
      out: planRequest.out,
      diagnose: () => operation.createPlan(controller, planRequest),
      connect: () => Promise.resolve({ controller, cluster: planRequest }),
      report: (diagnosis) => ({ diagnosis, plan: null, previousPlan: null, unproven: [] }),
    });
    sealWarnings(diagnosis).forEach(warnerOf(options));
    const shown = await withStepTexts(diagnosis);
    return { diagnosis: shown, plan, previousPlan, next: shown.next };
  });
}

/** @throws InvalidInputError if the file is not a plan, or was edited. */
export async function readPlan(path: string): Promise<ClusterPlan> {
  const { readPlanFile } = await import('../operations/plan/plan-file.js');
  return readPlanFile(nodeDisk, textOf('path', path));
}

/**
 * Applies a plan on every host and diagnoses the cluster again. A plan for remote nodes needs
 * `nodes` and `hosts`. Nothing is changed unless every host passes its check.
 *
 * @throws InvalidInputError for invalid options or an invalid plan.
 */
export function applyPlan(path: string, options: PlanRunOptions = {}): Promise<PlanRun> {
  return run('apply', path, options);
}

/**
 * Returns every host to its state before the plan. Only the backups on a restored volume are removed. Records that the plan
 * added are first backed up, unless the replicas that supplied them are still intact. If that fails, nothing is changed.
 *
 * @throws InvalidInputError for invalid options or an invalid plan.
 */
export function restorePlan(path: string, options: RestorePlanOptions = {}): Promise<PlanRun> {
  return run('undo', path, options);
}

async function run(
  goal: 'apply' | 'undo',
  path: string,
  options: RestorePlanOptions,
): Promise<PlanRun> {
  requireKnownOptions(options, goal === 'apply' ? RUN_OPTIONS : UNDO_OPTIONS);
  const { withController, resolveOptions } = await import('./hosts.js');
  const { planRunInputs, runPlan } = await import('../operations/apply/run-plan.js');
  const plan = await readPlan(path);
  const quarantine = textOf('quarantine', options.quarantine ?? 'malachi-quarantine');
  return withController(options, async (controller) => {
    const cluster = await resolveOptions(controller, options, { search: null, plan });
    requireAllHosts(cluster);
    const record = libraryRunRecord(
      goal === 'apply' ? 'applyPlan' : 'restorePlan',
      planRunInputs(path, plan, cluster.nodes),
    );
    const warn = warnerOf(options);
    if (goal === 'apply') sealWarnings(plan).forEach(warn);
    const { putBack, ...result } = await runPlan(controller, {
      run: record,
      goal,
      plan,
      path,
      apply: options.apply === true,
      nodes: cluster.nodes,
      hosts: cluster.hosts,
      metadata: cluster.metadata,
      ...(cluster.inputs && { inputs: cluster.inputs }),
      replays: cluster.replays ?? new RaftReplays(),
      warn,
      hasExplicitMetadata: options.metadata !== undefined,
      quarantine: { local: resolve(quarantine), remote: quarantine },
      confirmedVolumes: listOf('confirmVolumes', options.confirmVolumes),
      assumeStopped: options.assumeStopped === true,
      discardRecoverable: options.discardRecoverable === true,
    });
    if (result.removed) {
      const { warnOfUnkeptRecords } = await import('../output/pages/removed-records.js');
      warnOfUnkeptRecords(warn, result.removed, result.applied);
    }
    const diagnosis = result.diagnosis && (await withStepTexts(result.diagnosis));
    return {
      ...result,
      ...(putBack && { putBack: putBack.commands.map(renderCommand) }),
      diagnosis,
      ...(goal === 'apply' && result.applied && { runId: record.id }),
    };
  });
}
