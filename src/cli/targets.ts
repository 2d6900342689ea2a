/*
 * Turns targets into `--node` options and hosts, so that commands need not know how their nodes were
 * named. A target is a log directory, a volume, a directory of volumes, or one of these on another host.
 */
import type { EventEmitter } from 'node:events';
import { hostname } from 'node:os';
import { join } from 'node:path';
import type { Command } from 'commander';
import { requireNoArchive } from '../engine/archive/archive-kind.js';
import { requireBlankVolume } from '../engine/cluster/blank-volume.js';
import { namedRoot, namedRootsBelow, configuredNodes } from '../engine/cluster/named-roots.js';
import type { NodeRoot } from '../engine/cluster/nodes.js';
import { nodeOfVolume } from '../engine/cluster/volumes.js';
import { InvalidInputError } from '../errors.js';
import { remoteTargetOf } from './places.js';
import { reachesHosts } from './cluster-file.js';
import { statOf, type Context } from './context.js';
import { HOST_OPTIONS } from './options/hosts.js';
import { readOptions } from './options/kinds.js';
import { PROGRESS_OPTIONS } from './options/common.js';
import { snapshotOf } from './options/nodes.js';
import { sentenceList } from '../basics/counting.js';

/**
 * Asks each remote target for its nodes.
 *
 * @returns the local targets.
 */
export async function addRemoteTargets(
  context: Context,
  command: Command,
  targets: readonly string[],
): Promise<string[]> {
  const unique = [...new Set(targets)];
  const remote = unique.flatMap((text) => remoteTargetOf(context, text) ?? []);
  const [first] = remote;
  if (!first) return unique;
  if (!reachesHosts(command))
    throw new InvalidInputError(
      `${command.name()}: expected a local directory, found the remote target ${first.text}. To repair other hosts, use malachi diagnose --plan-out and malachi apply`,
    );
  const { controllerOf } = await import('./remote/controller.js');
  const { locateNodes } = await import('../operations/hosts/locate-nodes.js');
  const controller = controllerOf(
    context,
    readOptions({ ...HOST_OPTIONS, ...PROGRESS_OPTIONS }, command.opts()),
  );
  const { nodes, failures } = await locateNodes(controller, remote);
  context.failedHosts = failures;
  context.hosts = new Map(nodes.map(({ node, access }) => [node, access]));
  for (const { text } of remote)
    addNodes(
      context,
      command,
      text,
      nodes.filter(({ target }) => target === text),
    );
  return unique.filter((text) => remote.every((target) => target.text !== text));
}

/** Names the nodes of local directories, and says so if a name is only inferred. */
export async function addLocalTargets(
  context: Context,
  command: Command,
  directories: readonly string[],
): Promise<void> {
  if (directories.length === 0) return;
  const { disk, output } = context;
  for (const path of directories) requireDirectory(context, path);
  const { metadata = [] } = command.opts<{ metadata?: string[] }>();
  const snapshot = (await snapshotOf(disk, metadata)) ?? configuredNodes(disk, directories);
  const inferred: NodeRoot[] = [];
  for (const directory of directories) {
    const ownRoot = namedRoot(disk, directory, snapshot, hostname());
    const roots = ownRoot
      ? [ownRoot]
      : namedRootsBelow(disk, directory, snapshot, (text) => output.note(text));
    for (const { root } of roots) requireBlankVolume(disk, root);
    inferred.push(
      ...roots.filter(({ node, root }) => nodeOfVolume(disk, join(root, '..')) !== node),
    );
    addNodes(context, command, directory, roots);
  }
  const names = sentenceList(inferred.map(({ node }) => node));
  if (inferred.length > 0)
    output.note(
      `Assuming node ${inferred.length === 1 ? 'name' : 'names'} ${names}. Override with --node NAME=LOG_DIR.`,
    );
}

function requireDirectory({ disk }: Context, path: string): void {
  if (statOf(disk, path)?.kind !== 'file') return;
  requireNoArchive(disk, path);
  const advice = path.endsWith('.json') ? `. For a cluster file, use --cluster ${path}` : '';
  throw new InvalidInputError(`${path}: expected a directory, found a file${advice}`);
}

function addNodes(
  context: Context,
  command: Command,
  text: string,
  nodes: readonly NodeRoot[],
): void {
  const { options = [] } = context.call;
  const target = { text, nodes: nodes.length };
  const added = nodes.map(({ node, root }) => ({
    flag: '--node',
    value: `${node}=${root}`,
    target,
  }));
  // Emit the option event so that the value is parsed and validated like a typed one.
  for (const { value } of added) (command as Command & EventEmitter).emit('option:node', value);
  // Suggested commands also repeat a target whose host failed.
  const repeated = added.length > 0 ? added : [{ flag: '--node', target: { text, nodes: 1 } }];
  context.call = { ...context.call, options: [...options, ...repeated] };
}
