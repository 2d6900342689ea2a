/* The diagnosis of a cluster on which a plan was interrupted. Dry runs show whether it can be resumed or undone. */
import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { sentenceList } from '../../basics/counting.js';
import type { Disk } from '../../disk/disk.js';
import { INTERRUPTED_PLAN } from '../../engine/copies/plan-traces.js';
import { namesIn } from '../../engine/copies/find-volumes.js';
import { stampOf } from '../../engine/quarantine/quarantine-name.js';
import { treeDigest } from '../../engine/raft/raft-tree.js';
import { swapMark } from '../../engine/raft/sibling-directories.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { MultipleErrors, isExpected, isInvalidInput, orNull } from '../../errors.js';
import { optionsOf, type CommandCall } from '../../policy/commands/command-call.js';
import { DEFAULT_PLAN, DEFAULT_QUARANTINE } from '../../policy/commands/plan-defaults.js';
import { adviseAfterInterruption } from '../../policy/advice/next/after-interruption.js';
import { losesData } from '../../policy/advice/plan/copy-files.js';
import {
  abandonPlan,
  absentNodes,
  isHalfApplied,
  isInterrupted,
  type PlanMarker,
  type TracedVolume,
} from '../../policy/advice/plan/interrupted-plan.js';
import type { PlanAtPath } from '../../policy/advice/plan/earlier-salvage.js';
import { newNameOf, type ClusterPlan } from '../../policy/advice/plan/plan.js';
import { NOT_EXAMINED, forbidStart } from '../../policy/nodes/start/decide-start.js';
import { tracesProcedure } from '../../remote/agent/handlers.js';
import type { Controller } from '../../remote/transport/host.js';
import {
  onEachHost,
  openHosts,
  problemsAmong,
  valuesAmong,
  type HostOutcome,
} from '../../remote/transport/hosts.js';
import { inputsOfRequest } from '../diagnose/gather-step-inputs.js';
import type { Diagnosis } from '../diagnose/diagnosis.js';
import { NO_CHOICES, commandOnNode } from '../plan/advise.js';
import { isFinished, readAppliedPlaces } from '../plan/applied-file.js';
import { confirmations, planCommands } from '../plan/plan-commands.js';
import { readPlanFile } from '../plan/plan-file.js';
import type { ClusterRequest } from '../hosts/survey-hosts.js';
import { runPlan } from './run-plan.js';
import { plannedClusterOf } from './check-hosts.js';
import { does } from '../../policy/advice/steps/step.js';
import { unlessLocked } from '../diagnose/locked-cluster.js';
import { isHeldLock } from '../../engine/copies/held-locks.js';
import { guessTargets } from '../cluster/guess-targets.js';
import { renameNodeValue } from '../../policy/commands/node-value.js';

/** A rerun can get past a system error or a running node. It gets past no other refusal, and no invalid input. */
function isTemporary({ code, exitCode }: Problem): boolean {
  return exitCode === 3 || code === 'EINUSE';
}

/** A command is `null` if the volumes no longer allow it. */
interface Ways extends PlanAtPath, Readonly<Record<'apply' | 'undo', CommandCall | null>> {
  /** Neither dry run has passed. */
  readonly isBlocked: boolean;
}

interface Interruption {
  readonly volumes: readonly TracedVolume[];
  /** The nodes on which the plan was interrupted. */
  readonly nodes: readonly string[];
  /** The plan's nodes that were neither given nor declared lost. */
  readonly absent: readonly string[];
  readonly ways: Ways | null;
}

/**
 * @param out the path to suggest for a new plan.
 * @returns `null` if the plan has finished meanwhile.
 * @throws MultipleErrors if a host fails, because the way on depends on every volume.
 */
export async function diagnoseInterrupted(
  controller: Controller,
  cluster: ClusterRequest,
  out: string,
): Promise<Diagnosis | null> {
  const outcomes = await traceVolumes(controller, cluster);
  const errors = [
    ...(cluster.failedHosts ?? []).map(({ problem }) => problem),
    ...problemsAmong(outcomes),
  ];
  if (errors.some(isHeldLock)) return unlessLocked({ ...unexamined(controller, cluster), errors });
  if (errors.length > 0) throw new MultipleErrors(errors);
  const volumes = valuesAmong(outcomes);
  if (!volumes.some(isInterrupted)) return null;
  const marker = markerAmong(volumes);
  const absent = (marker ? absentNodes(marker, volumes) : []).filter(
    (node) => !cluster.without?.includes(node),
  );
  const files = absent.length > 0 ? [] : planFiles(controller, volumes, out);
  const ways = await waysToFinish(controller, cluster, volumes, files);
  const nodes = volumes.filter(isInterrupted).map(({ node }) => node);
  return diagnosisOf(controller, cluster, { volumes, nodes, absent, ways }, out);
}

/**
 * Before 0.4.0, a plan that stopped between two swaps left no trace on the volumes. Only its file shows that.
 * Returns `null` if none of `paths` is such a plan, or if it can no longer be resumed or undone.
 */
export async function diagnoseUnmarked(
  controller: Controller,
  cluster: ClusterRequest,
  paths: readonly string[],
  out: string,
): Promise<Diagnosis | null> {
  const { disk } = controller;
  const unfinished = paths
    .flatMap((path) => planFileAt(disk, path) ?? [])
    .filter(
      ({ path, plan }) => plan.raftGroups && !isFinished(readAppliedPlaces(disk, path, plan.id)),
    );
  if (unfinished.length === 0 || cluster.failedHosts?.length) return null;
  const volumes = valuesAmong(await traceVolumes(controller, cluster));
  if (volumes.some(isInterrupted)) return null;
  const files = unfinished.filter(({ plan }) => {
    const swaps = plan.nodes.flatMap(({ raft }) =>
      raft?.after ? { before: raft.before, after: treeDigest(raft.after) } : [],
    );
    return plan.nodes.length === volumes.length && isHalfApplied(swaps, volumes);
  });
  const ways = await waysToFinish(controller, cluster, volumes, files);
  if (!ways?.apply && !ways?.undo) return null;
  const nodes = volumes.map(({ node }) => node);
  return diagnosisOf(controller, cluster, { volumes, nodes, absent: [], ways }, out);
}

function markerAmong(volumes: readonly TracedVolume[]): PlanMarker | null {
  return volumes.find(({ marker }) => marker)?.marker ?? null;
}

function diagnosisOf(
  controller: Controller,
  cluster: ClusterRequest,
  { volumes, nodes, absent, ways }: Interruption,
  out: string,
): Diagnosis {
  const marker = markerAmong(volumes);
  const running = volumes.flatMap(({ node, isRunning }) => (isRunning ? node : []));
  const abandonment = abandonPlan(volumes, stampOf(new Date()));
  const request = { ...cluster, out, choices: NO_CHOICES, metadata: [] };
  const { steps, next } = adviseAfterInterruption({
    goal: volumes.some((volume) => volume.marker?.goal === 'undo') ? 'undo' : 'apply',
    apply: ways?.apply ?? null,
    undo: ways?.undo ?? null,
    losesData: ways !== null && losesData(ways.plan),
    hasFile: ways !== null,
    isBlocked: ways?.isBlocked ?? true,
    running,
    absent,
    targets: guessTargets(controller.disk, request, absent, []),
    abandonment,
    renames: marker?.renames ?? ways?.plan.renamedNodes ?? [],
    diagnose: planCommands(request).diagnose([]),
    replan: withNodeNames(planCommands(request).diagnose([]), volumes, abandonment.keepsResult),
    isRemote: (node) => cluster.hosts.has(node),
    onHost: (node, command) => commandOnNode(controller, request, node, command),
  });
  const origin = marker
    ? `. The plan ${marker.file} was started on host ${marker.host}${marker.command === null ? '' : `, as "${marker.command}"`}`
    : '';
  const finding = {
    path: marker?.file ?? ways?.path ?? out,
    message: `a plan was interrupted on ${sentenceList(nodes)}${origin}`,
  };
  return {
    ...unexamined(controller, cluster),
    running,
    start: forbidStart({ ...NOT_EXAMINED, findings: [finding] }),
    interruptedPlan: { id: marker?.plan ?? ways?.plan.id ?? null, file: ways?.path ?? null, nodes },
    steps,
    next,
    operatorSteps: steps.filter(does('stop', 'add_nodes')),
    errors: [{ ...finding, code: INTERRUPTED_PLAN, exitCode: 1 }],
  };
}

function unexamined(
  { disk }: Controller,
  { nodes, without = [] }: ClusterRequest,
): Omit<Diagnosis, 'errors'> {
  return {
    nodes: nodes.map(({ node }) => node).filter((node) => !without.includes(node)),
    directory: disk.realPath('.'),
    takenAt: null,
    segments: [],
    running: [],
    without,
    lagging: [],
    filled: [],
    kept: [],
    steps: [],
    summary: { segments: 0, healthy: 0, lostRecords: 0n, isHealthy: false },
  };
}

function traceVolumes(
  controller: Controller,
  cluster: ClusterRequest,
): Promise<HostOutcome<TracedVolume>[]> {
  const nodes = cluster.nodes.filter(({ node }) => !cluster.without?.includes(node));
  const hosts = openHosts(controller, { ...cluster, nodes }).map((host) => ({ host }));
  return onEachHost(controller, { label: 'Checking' }, hosts, async ({ host }) => ({
    ...(await host.call(tracesProcedure, {})),
    node: host.target.node,
  }));
}

/** Searches where the plan was applied from, where the next one would be written, and the working directory. */
function planFiles(
  { disk }: Controller,
  volumes: readonly TracedVolume[],
  out: string,
): PlanAtPath[] {
  const markers = volumes.flatMap(({ marker }) => marker ?? []);
  const named = [...markers.map(({ file }) => file), out, DEFAULT_PLAN].map((path) =>
    resolve(path),
  );
  const beside = [...new Set(named.map((path) => dirname(path)))].flatMap((directory) =>
    (namesIn(disk, directory) ?? []).flatMap((name) => {
      const plan = /^(.+)\.(?:blocks|applied)$/s.exec(name)?.[1];
      return plan === undefined ? [] : join(directory, plan);
    }),
  );
  const paths = volumes.flatMap(({ entries }) => entries.map(({ path }) => path));
  const isInterruptedOne = ({ id, nodes }: ClusterPlan): boolean =>
    markers.length > 0
      ? markers.every(({ plan }) => plan === id)
      : nodes.some(
          ({ node, raft }) => raft && paths.some((path) => path.includes(`-${swapMark(node)}`)),
        );
  return [...new Set([...named, ...beside])]
    .flatMap((path) => planFileAt(disk, path) ?? [])
    .filter(({ plan }) => isInterruptedOne(plan));
}

function planFileAt(disk: Disk, path: string): PlanAtPath | null {
  const read = () => (disk.stat(path).kind === 'file' ? readPlanFile(disk, path) : null);
  const plan = orNull(read, isExpected);
  const local = relative('.', path);
  return plan && { plan, path: local.startsWith('..') ? path : local };
}

/** Prefers a file that can be applied, and then one that can be undone. Returns `null` if there is no file. */
async function waysToFinish(
  controller: Controller,
  cluster: ClusterRequest,
  volumes: readonly TracedVolume[],
  files: readonly PlanAtPath[],
): Promise<Ways | null> {
  const ways = [];
  for (const file of files) {
    const quarantine = quarantineOf(controller, cluster, volumes, file);
    const apply = await dryRun(controller, cluster, { ...file, goal: 'apply', quarantine });
    const undo = await dryRun(controller, cluster, { ...file, goal: 'undo', quarantine });
    ways.push({
      ...file,
      apply: apply === 'impossible' ? null : finishingCall(cluster, file, 'apply', quarantine),
      undo: undo === 'impossible' ? null : finishingCall(cluster, file, 'undo', quarantine),
      isBlocked: apply !== 'passed' && undo !== 'passed',
    });
  }
  return ways.find(({ apply }) => apply) ?? ways.find(({ undo }) => undo) ?? ways[0] ?? null;
}

type Quarantine = Readonly<Record<'local' | 'remote', string>>;

/** Without markers, the record beside the plan has the quarantine. Release 0.2.0 wrote neither. */
function quarantineOf(
  { disk }: Controller,
  { hosts }: ClusterRequest,
  volumes: readonly TracedVolume[],
  { path, plan }: PlanAtPath,
): Quarantine {
  const recorded = readAppliedPlaces(disk, path, plan.id) ?? [];
  const of = (isRemote: boolean): string => {
    const marked = volumes.find(({ node, marker }) => marker && hosts.has(node) === isRemote);
    const [place] = recorded.filter(({ via }) => via.length > 0 === isRemote);
    if (marked?.marker) return marked.marker.quarantine;
    if (!place) return DEFAULT_QUARANTINE;
    return isRemote
      ? relative(dirname(place.root), dirname(place.quarantine))
      : dirname(place.quarantine);
  };
  return { local: resolve(of(false)), remote: of(true) };
}

async function dryRun(
  controller: Controller,
  { nodes, hosts, without = [] }: ClusterRequest,
  run: PlanAtPath & { readonly goal: 'apply' | 'undo'; readonly quarantine: Quarantine },
): Promise<'passed' | 'unknown' | 'impossible'> {
  if (run.plan.nodes.some(({ node }) => without.includes(node))) return 'impossible';
  const options = {
    apply: false,
    assumeStopped: true,
    confirmedVolumes: [],
    hasExplicitMetadata: false,
  };
  const request = { ...run, ...options, nodes, hosts, metadata: [] };
  // The real run names the volumes with the help of the plan.
  if (orNull(() => plannedClusterOf(request), isInvalidInput) === null) return 'unknown';
  try {
    const { errors } = await runPlan({ ...controller, note: () => undefined }, request);
    if (errors.length === 0) return 'passed';
    return errors.every(isTemporary) ? 'unknown' : 'impossible';
  } catch (error) {
    // The plan's blocks are missing or corrupt.
    if (isInvalidInput(error)) return 'impossible';
    throw error;
  }
}

function finishingCall(
  cluster: ClusterRequest,
  { path, plan }: PlanAtPath,
  goal: 'apply' | 'undo',
  { local, remote }: Quarantine,
): CommandCall {
  const nodes = (cluster.inputs ?? inputsOfRequest(cluster)).filter(
    ({ flag }) => flag === '--node',
  );
  const quarantine = cluster.hosts.size > 0 ? remote : local;
  const isDefault = isAbsolute(quarantine)
    ? cluster.hosts.size === 0 && local === resolve(DEFAULT_QUARANTINE)
    : join(quarantine) === join(DEFAULT_QUARANTINE);
  const options = [
    ...nodes,
    ...optionsOf('--quarantine', isDefault ? [] : [quarantine]),
    ...(goal === 'apply' ? confirmations(plan) : []),
    { flag: '--apply' },
  ];
  return { name: goal === 'apply' ? 'apply' : 'restore', operands: [path], options };
}

/** Gives each `--node` option the name that its volume has once the plan is abandoned. */
function withNodeNames(
  call: CommandCall,
  volumes: readonly TracedVolume[],
  keepsResult: boolean,
): CommandCall {
  const nameOf = (name: string): string => {
    const marker = volumes.find(({ node }) => node === name)?.marker;
    return marker ? newNameOf(keepsResult ? marker.renames : [], marker.node) : name;
  };
  const options = (call.options ?? []).map((option) =>
    option.flag === '--node' && option.value !== undefined
      ? { ...option, value: renameNodeValue(option.value, nameOf) }
      : option,
  );
  return { ...call, options };
}
