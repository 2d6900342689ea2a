import type { EventEmitter } from 'node:events';
import { dirname, isAbsolute, join } from 'node:path';
import { Option, type Command } from 'commander';
import { itemAt } from '../basics/lists.js';
import type { ClusterFile } from '../control-plane/cluster-file.js';
import { InvalidInputError } from '../errors.js';
import { parseSegmentName } from '../format/layout/names.js';
import type { Context } from './context.js';

/** Options that a cluster file can supply, keyed by commander's attribute name. */
const FILE_OPTIONS = {
  node: { flag: '--node', textsOf: nodesOf },
  inventory: { flag: '--inventory', textsOf: ({ inventories }: ClusterFile) => inventories },
  metadata: { flag: '--metadata', textsOf: ({ metadata }: ClusterFile) => metadata },
  raDir: { flag: '--ra-dir', textsOf: ({ raDirs }: ClusterFile) => raDirs },
  quarantine: {
    flag: '--quarantine',
    textsOf: ({ quarantine }: ClusterFile) => (quarantine === null ? [] : [quarantine]),
  },
  release: {
    flag: '--release',
    textsOf: ({ release }: ClusterFile) => (release === null ? [] : [release]),
  },
} as const;
type FileOption = keyof typeof FILE_OPTIONS;

/** Adds `--cluster` if the command has any option that a cluster file can supply. */
export function addClusterOption(command: Command): void {
  const takesSome = Object.values(FILE_OPTIONS).some(({ flag }) =>
    command.options.some(({ long }) => long === flag),
  );
  if (!takesSome) return;
  command.addOption(
    new Option(
      '--cluster <file>',
      'read log directories, hosts, inventories, metadata, quarantine and release from this file; ' +
        'explicit options take precedence',
    ).env('MALACHI_CLUSTER'),
  );
}

/** Fills in options from the cluster file unless they were given on the command line. */
export async function applyCluster(
  context: Context,
  command: Command,
  hasTargets: boolean,
): Promise<void> {
  const path = command.getOptionValue('cluster') as string | undefined;
  if (path === undefined || path === '' || !needsClusterFile(command)) return;
  const { readClusterFile } = await import('../control-plane/cluster-file.js');
  const { readText } = await import('../engine/cluster/metadata.js');
  const text = readText(context.disk, path);
  const baseDirectory = context.isPipe(path) ? '.' : dirname(path);
  const file = readClusterFile({ name: path, text });
  const cluster = resolvePaths(file, baseDirectory);
  const { options = [] } = context.call;
  const callOptions = options.filter(({ flag }) => flag !== '--cluster');
  const unsetOptions = (Object.keys(FILE_OPTIONS) as FileOption[]).filter((name) => {
    return (
      command.options.some(({ long }) => long === FILE_OPTIONS[name].flag) &&
      !isOverridden(command, name, hasTargets)
    );
  });
  if (unsetOptions.includes('node') && cluster.hosts.size > 0) {
    if (!reachesHosts(command)) throw remoteNodesError(command.name(), path, cluster.hosts);
    context.hosts = cluster.hosts;
    if (unsetOptions.includes('quarantine')) context.remoteQuarantine = file.quarantine;
  }
  for (const { flag, textsOf } of unsetOptions.map((name) => FILE_OPTIONS[name])) {
    for (const value of textsOf(cluster)) {
      // Emit the option event so that the value is parsed and validated like a typed one.
      (command as Command & EventEmitter).emit(`option:${flag.slice(2)}`, value);
      callOptions.push({ flag, value, cluster: path });
    }
  }
  context.call = { ...context.call, options: callOptions };
}

export function reachesHosts(command: Command): boolean {
  return 'reachesHosts' in command && command.reachesHosts === true;
}

/** A remote path must never be opened locally, where it may belong to another node. */
export function remoteNodesError(
  command: string,
  clusterFile: string,
  hosts: ClusterFile['hosts'],
): InvalidInputError {
  const [node] = hosts.keys();
  return new InvalidInputError(
    `${command}: expected local log directories, found ${node} under "hosts" in ${clusterFile}. Use malachi diagnose --plan-out and malachi apply, or run this command on the node's host with --node`,
  );
}

/** Whether to read the cluster file. `MALACHI_CLUSTER` is set for all commands, but some do not need it. */
function needsClusterFile(command: Command): boolean {
  if (command.getOptionValue('url') !== undefined) return false;
  if (command.getOptionValueSource('cluster') !== 'env') return true;
  const { args } = command;
  switch (command.name()) {
    case 'explain':
      return args.length === 1 && parseSegmentName(itemAt(args, 0)) !== null;
    case 'dump':
      return args.length === 0;
    // The environment must not decide where backups are deleted.
    case 'quarantine':
      return false;
    default:
      return true;
  }
}

/**
 * Whether the command line overrides an option. Nodes and inventories together define the set of
 * copies, so giving either overrides both. A saved plan replaces the inventories.
 */
function isOverridden(command: Command, name: FileOption, hasTargets: boolean): boolean {
  const isOnCommandLine = (key: string): boolean => command.getOptionValueSource(key) === 'cli';
  if (name === 'inventory' && isOnCommandLine('plan')) return true;
  if (name === 'metadata' || name === 'raDir')
    return ['metadata', 'raDir', 'url'].some(isOnCommandLine);
  return name === 'node' || name === 'inventory'
    ? isOnCommandLine('node') || isOnCommandLine('inventory') || hasTargets
    : isOnCommandLine(name);
}

function nodesOf({ nodes }: ClusterFile): string[] {
  return [...nodes].map(([node, root]) => `${node}=${root}`);
}

/** Resolves the relative paths on this machine against the cluster file's directory. */
function resolvePaths(cluster: ClusterFile, directory: string): ClusterFile {
  const resolve = (path: string): string => (isAbsolute(path) ? path : join(directory, path));
  const { nodes, hosts, inventories, metadata, quarantine } = cluster;
  return {
    ...cluster,
    nodes: new Map(
      [...nodes].map(([node, root]) => [node, hosts.has(node) ? root : resolve(root)]),
    ),
    inventories: inventories.map(resolve),
    metadata: metadata.map(resolve),
    raDirs: cluster.raDirs.map(resolve),
    quarantine: quarantine === null ? null : resolve(quarantine),
  };
}
