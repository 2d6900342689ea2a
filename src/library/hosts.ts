import { nextEventLoopTurn } from '../engine/runtime/event-loop.js';
import { buildVersion } from '../disk/package-files.js';
import { readHosts } from '../documents/cluster-file.js';
import { JsonNode } from '../json/json-node.js';
import { forgetFailedChecks } from '../disk/in-use.js';
import { nodeDisk } from '../disk/node-disk.js';
import { connect } from '../network/connection.js';
import {
  DEFAULT_HOST_TIMEOUT_SECONDS,
  DEFAULT_PARALLEL_HOSTS,
} from '../policy/commands/plan-defaults.js';
import type { ClusterRequest } from '../operations/hosts/survey-hosts.js';
import { AgentPool } from '../remote/transport/agent-pool.js';
import type { Controller } from '../remote/transport/host.js';
import {
  atExit,
  distinctNotes,
  listOf,
  nodeRoots,
  requireInteger,
  textOf,
  type ClusterOptions,
  type HostOptions,
  type TargetOptions,
} from './cluster-options.js';
import {
  clusterInputs,
  isRemote,
  namedCluster,
  type Cluster,
} from '../operations/cluster/cluster.js';
import {
  resolveCluster,
  type ClusterSpec,
  type Resolver,
} from '../operations/cluster/resolve-cluster.js';
import type { MetadataSearch } from '../operations/cluster/metadata-search.js';
import { optionsOf, type GivenOption } from '../policy/commands/command-call.js';
import { remoteTargetOf } from '../operations/cluster/remote-target.js';
import { InvalidInputError, MultipleErrors } from '../errors.js';
import { hasTerminal } from '../disk/terminal.js';
import { withRaftDirectories } from '../engine/raft/raft-sources.js';
import { nodeValue } from '../policy/commands/node-value.js';
import { namesVolume } from '../operations/cluster/given-nodes.js';

type Options = HostOptions & Pick<ClusterOptions, 'nodes' | 'metadata' | 'jobs' | 'progress'>;

export const ON_VOLUMES = { raDirs: [], usesVolumes: true, listsFaults: true };

/**
 * Resolves the nodes, hosts and targets of a call. The commands in its recovery steps repeat the targets. For
 * named remote nodes they refer to a cluster file, because no other option can name a remote log directory.
 *
 * @throws InvalidInputError; MultipleErrors if only failed hosts are left.
 */
export async function resolveOptions(
  controller: Controller,
  options: Options,
  spec: Pick<ClusterSpec, 'search' | 'plan' | 'renames' | 'without' | 'invents'>,
): Promise<Cluster & Pick<ClusterRequest, 'inputs'>> {
  const explicit = explicitCluster(options);
  const targets = listOf('targets', options.targets);
  const hasVolumes = targets.length > 0 || namesVolume(nodeDisk, explicit);
  if (!hasVolumes && !isRemote(explicit)) return explicit;
  const cluster = hasVolumes
    ? await resolveCluster(resolverOf(controller), { ...spec, given: explicit, targets })
    : explicit;
  return { ...cluster, inputs: inputsOf(options, explicit, cluster) };
}

export type ResolvedCluster = Cluster & { readonly inputs: readonly GivenOption[] };

/**
 * Runs one library call on the cluster that a command would resolve. Unlike `resolveOptions`, this also takes the
 * metadata from the Raft state beside the log directories in `nodes`.
 *
 * @throws the errors of `resolveOptions`.
 */
export function withCluster<T>(
  options: Options,
  spec: Pick<ClusterSpec, 'batch'> & { readonly search: MetadataSearch },
  work: (services: Resolver, cluster: ResolvedCluster) => Promise<T>,
): Promise<T> {
  return withController({ ...options, onNote: distinctNotes(options) }, async (controller) => {
    const services = resolverOf(controller);
    const given = explicitCluster(options);
    const targets = listOf('targets', options.targets);
    const cluster = await resolveCluster(services, { ...spec, given, targets });
    const raDirs = [...spec.search.raDirs, ...given.metadata];
    const nodes = withRaftDirectories(nodeDisk, cluster.nodes, raDirs);
    return work(services, { ...cluster, nodes, inputs: inputsOf(options, given, cluster) });
  });
}

function explicitCluster(options: Options): Cluster {
  const { hosts = {}, nodes = {} } = options;
  const metadata = listOf('metadata', options.metadata);
  const roots = nodeRoots(nodes);
  return namedCluster({
    hosts: readHosts(new JsonNode(hosts, 'hosts', null, ''), Object.keys(nodes)),
    nodes: withRaftDirectories(nodeDisk, roots, metadata),
    metadata,
  });
}

function resolverOf(controller: Controller): Resolver {
  return { ...controller, controller: () => Promise.resolve(controller) };
}

/**
 * Resolves the targets of a function that cannot reach other hosts.
 *
 * @returns `null` if there are no targets, and no node is given by its volume.
 * @throws InvalidInputError
 */
export async function resolveLocalTargets(
  options: ClusterOptions & TargetOptions,
  without: readonly string[] = [],
): Promise<Cluster | null> {
  const targets = listOf('targets', options.targets);
  const nodes = nodeRoots(options.nodes ?? {});
  if (targets.length === 0 && !namesVolume(nodeDisk, namedCluster({ nodes }))) return null;
  const remote = targets.find((text) => remoteTargetOf(nodeDisk, text));
  if (remote !== undefined)
    throw new InvalidInputError(
      `targets: expected a local directory, found the remote target ${remote}. For other hosts, use diagnose, createPlan and applyPlan`,
    );
  const spec = { search: { ...ON_VOLUMES, listsFaults: false }, without };
  return withController(options, (controller) =>
    resolveOptions(controller, { ...options, hosts: {} }, spec),
  );
}

function inputsOf(
  { sudo, remoteProgram, timeoutSeconds, parallel }: Options,
  explicit: Cluster,
  cluster: Cluster,
): GivenOption[] {
  const roots = explicit.nodes.map(nodeValue);
  const named = isRemote(explicit)
    ? [{ flag: '--node', cluster: 'cluster.json' }]
    : [...optionsOf('--node', roots), ...optionsOf('--metadata', explicit.metadata)];
  const hostOptions = [
    ...(sudo === true ? [{ flag: '--sudo' }] : []),
    ...optionsOf('--remote-program', remoteProgram === undefined ? [] : [remoteProgram]),
    ...optionsOf('--timeout', timeoutSeconds === undefined ? [] : [`${timeoutSeconds}s`]),
    ...optionsOf('--parallel', parallel === undefined ? [] : [`${parallel}`]),
  ];
  return clusterInputs(named, cluster).map((one) =>
    one.flag === '--node' ? { ...one, hostOptions } : one,
  );
}

/**
 * Runs one library call, and then ends the agents that it has started.
 *
 * @throws InvalidInputError, RefusedError or StorageError, also for the failures of several hosts.
 */
export async function withController<T>(
  options: Options,
  work: (controller: Controller) => Promise<T>,
): Promise<T> {
  const controller = controllerOf(options);
  forgetFailedChecks();
  try {
    return await work(controller);
  } catch (error) {
    throw error instanceof MultipleErrors ? error.toExported() : error;
  } finally {
    await controller.agents.close();
    // `process.emitWarning` prints on a later tick, which a program that exits right after the call never reaches.
    await nextEventLoopTurn();
  }
}

function controllerOf(options: Options): Controller {
  const {
    jobs = 1,
    remoteProgram,
    parallel = DEFAULT_PARALLEL_HOSTS,
    timeoutSeconds = DEFAULT_HOST_TIMEOUT_SECONDS,
  } = options;
  return {
    disk: nodeDisk,
    agents: new AgentPool({ connect, hasTerminal: () => hasTerminal(nodeDisk) }),
    version: buildVersion(nodeDisk),
    jobs: requireInteger('jobs', jobs, 1),
    sudo: options.sudo,
    remoteProgram: remoteProgram === undefined ? null : textOf('remoteProgram', remoteProgram),
    parallel: requireInteger('parallel', parallel, 1),
    timeoutSeconds: requireInteger('timeoutSeconds', timeoutSeconds, 1),
    onInterrupt: atExit,
    progress: options.progress,
    note: options.onNote ?? (() => undefined),
  };
}
