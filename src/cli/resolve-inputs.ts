/* Resolves a command's targets, options and cluster file into a `Cluster`. */
import type { NodeRoot } from '../engine/cluster/nodes.js';
import { InvalidInputError } from '../errors.js';
import { clusterInputs, namedCluster, type Cluster } from '../operations/cluster/cluster.js';
import { metadataSearch, type MetadataSearch } from '../operations/cluster/metadata-search.js';
import { remoteTargetOf } from '../operations/cluster/remote-target.js';
import { readClusterOptions, type ClusterCommand } from './cluster-file.js';
import type { Context } from './context.js';
import { documentsOf, namePipedInputs } from './documents.js';
import { requireLocalOptions } from './local-options.js';
import { PROGRESS_OPTIONS } from './options/common.js';
import { HOST_OPTIONS } from './options/hosts.js';
import { readOptions } from './options/kinds.js';
import { resolverOf } from './resolver.js';
import { bindHostOptions, type GivenOption } from '../policy/commands/command-call.js';
import type { NodeRename } from '../policy/advice/plan/plan.js';
import { findingIf } from '../basics/weights.js';

/** The options that concern the cluster, by commander's attribute name. A command may lack any of them. */
interface InputValues extends Readonly<Record<string, unknown>> {
  readonly node?: readonly NodeRoot[];
  readonly inventory?: readonly string[];
  readonly metadata?: readonly string[];
  readonly raDir?: readonly string[];
  readonly without?: readonly string[];
  readonly renameNode?: readonly NodeRename[];
  readonly plan?: string;
  readonly json?: boolean;
}

/**
 * Also completes `context.call`, from which suggested commands take their inputs.
 *
 * @returns the cluster, the command's option values with the cluster's nodes and metadata, and the lowest exit code
 *   that these inputs permit.
 */
export async function resolveInputs(context: Context, command: ClusterCommand) {
  const targets = command.targets();
  const operands = command.args.slice(0, command.args.length - targets.length);
  context.call = { ...context.call, name: command.name(), operands };
  requireLocalOptions(context.disk, context.call);
  await context.bufferPipes(documentsOf(context.call));
  const file = await readClusterOptions(context, command);
  const values: InputValues = { ...command.opts(), ...file?.values };
  if (file) context.call = { ...context.call, options: file.options };
  context.originalCall = { ...context.call, operands: command.args };
  nameDocuments(context, values);
  const { node: nodes = [], metadata = [] } = values;
  const named = namedCluster({ nodes, metadata, ...file?.remote });
  const resolved = await resolve(
    context,
    command,
    values,
    named,
    file !== null && 'node' in file.values,
  );
  const cluster = await withNamedRaft(
    context,
    { ...resolved, isFromEnvironment: file?.isFromEnvironment === true },
    [...(values.raDir ?? []), ...metadata],
    file?.local,
  );
  const options = clusterInputs(context.call.options ?? [], cluster);
  context.call = bindHostOptions({ ...context.call, options });
  return {
    cluster,
    values: { ...values, node: cluster.nodes, metadata: cluster.metadata },
    exitCode: findingIf(cluster.hasOnlyUnusedCopies === true && !canRefill(command, options)),
  };
}

/** A command that reads no log file must not report success, unless a plan or a donor can refill the volumes. */
function canRefill({ takesPlan }: ClusterCommand, options: readonly GivenOption[]): boolean {
  return takesPlan || options.some(({ flag }) => flag === '--donor');
}

async function resolve(
  context: Context,
  command: ClusterCommand,
  values: InputValues,
  named: Cluster,
  isFromFile: boolean,
): Promise<Cluster> {
  const [targets, search] = [command.targets(), searchOf(command, values)];
  if (command.readsOnlyRaft)
    return { ...named, targets: targets.map((text) => ({ text, nodes: [], overrides: [] })) };
  const { disk } = context;
  if (targets.length === 0 && !search) {
    // A command that takes paths finds the log directories of a volume itself.
    if (isFromFile || command.takesPaths || named.nodes.length === 0) return named;
    const { namesVolume } = await import('../operations/cluster/given-nodes.js');
    if (!namesVolume(disk, named)) return named;
  }
  const remote = targets.find((text) => remoteTargetOf(disk, text));
  if (remote !== undefined && !command.reachesHosts)
    throw new InvalidInputError(
      `${command.name()}: expected a local directory, found the remote target ${remote}. To repair other hosts, use malachi diagnose --plan-out and malachi apply`,
    );
  const { resolveCluster } = await import('../operations/cluster/resolve-cluster.js');
  const plan = targets.length > 0 ? await command.plan() : undefined;
  return resolveCluster(
    resolverOf(context, readOptions({ ...HOST_OPTIONS, ...PROGRESS_OPTIONS }, values)),
    {
      given: named,
      isFromFile,
      targets,
      search,
      plan,
      batch: values.plan,
      renames: values.renameNode,
      without: values.without,
      invents: values['salvageRaft'] === true,
    },
  );
}

/** The `ra_dirs` of a cluster file belong to its nodes, even if the command takes no metadata from there. */
async function withNamedRaft(
  { disk }: Context,
  cluster: Cluster,
  raDirs: readonly string[],
  file: { readonly nodes: readonly NodeRoot[]; readonly raDirs: readonly string[] } = {
    nodes: [],
    raDirs: [],
  },
): Promise<Cluster> {
  if (raDirs.length + file.raDirs.length === 0) return { ...cluster, knownNodes: file.nodes };
  const { withRaftDirectories } = await import('../engine/raft/raft-sources.js');
  const knownNodes = withRaftDirectories(disk, file.nodes, file.raDirs);
  const described = cluster.nodes.map(
    (one) => knownNodes.find(({ node, root }) => node === one.node && root === one.root) ?? one,
  );
  return { ...cluster, nodes: withRaftDirectories(disk, described, raDirs), knownNodes };
}

function searchOf(command: ClusterCommand, values: InputValues): MetadataSearch | null {
  const { raDir: raDirs, metadata, inventory = [], plan } = values;
  // A rebuild derives the metadata itself.
  if (!raDirs || !metadata || values['rebuildRaft'] === true) return null;
  return {
    ...metadataSearch(raDirs, inventory, plan),
    listsFaults: ['diagnose', 'report'].includes(command.name()),
  };
}

/** Assigns file names to piped inputs so that suggested commands can refer to them. */
function nameDocuments(context: Context, { json = false }: InputValues): void {
  const { call, newNames } = namePipedInputs(context.disk, context.call, (path) =>
    context.isPipe(path),
  );
  context.call = call;
  if (newNames.length === 0 || json) return;
  const names = newNames.join(' and ');
  context.output.note(
    `The commands below refer to piped input as ${names}. Save the input there before running them.`,
  );
}
