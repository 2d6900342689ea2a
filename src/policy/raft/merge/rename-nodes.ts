/*
 * Decides whether nodes can be renamed, and which directories beside their own a plan moves aside.
 *
 * With `--rename-node`, everything is planned under the old names. Every node then gets a new directory, in which all
 * node names are replaced at once, so names can be swapped. The new directory is installed before the old one is
 * moved aside, so the volume has its metadata at every moment.
 *
 * During these steps, the names in `ra/` do not identify a volume, so `apply` and `restore` recognize it by the IDs
 * of its new members.
 */
import { sentenceList } from '../../../basics/counting.js';
import { DATA_LOSS } from '../../../basics/next-command.js';
import { InvalidInputError, RefusedError } from '../../../errors.js';
import { renameInConfig } from '../../../format/raft/config.js';
import { showsSharding } from '../../../format/raft/groups.js';
import { newNameOf, type NodeRename, type RaftLeftover } from '../../advice/plan/plan.js';
import { refuseRebuild } from './histories.js';
import { memberNodes, type MergedGroup } from './merge-group.js';

/** What Erlang accepts for `-name` and `-sname`. The host can be an IP address. */
const NODE_NAME = /^[\w-]+@[\w:]([\w.:-]*[\w:])?$/;
const MAX_ATOM_BYTES = 255;

/** @throws InvalidInputError unless `text` is `OLD=NEW`, and a node can be named NEW. */
export function parseRename(text: string): NodeRename {
  const [from, to, ...rest] = text.split('=');
  if (from && to && rest.length === 0 && NODE_NAME.test(to) && to.length <= MAX_ATOM_BYTES)
    return { from, to };
  throw new InvalidInputError(
    `--rename-node: expected OLD=NEW with full node names, such as malachi@old=malachi@new, found ${JSON.stringify(text)}`,
  );
}

/**
 * Maps each given node to its old name. A cluster may already use a new name, which counts unless the old
 * name is given too.
 */
export function oldNamesOf(
  renames: readonly NodeRename[],
  nodes: readonly string[],
): Map<string, string> {
  const names = new Map(nodes.map((node) => [node, node]));
  for (;;) {
    const taken = [...names.values()];
    const next = renames.find(({ from, to }) => !taken.includes(from) && names.get(to) === to);
    if (!next) return names;
    names.set(next.to, next.from);
  }
}

/**
 * @returns the renames that change a name, sorted.
 * @throws InvalidInputError for an unknown or duplicate name; RefusedError `ERAFT`.
 */
export function checkRenames(
  renames: readonly NodeRename[],
  groups: readonly Pick<MergedGroup, 'group' | 'voters' | 'admitted' | 'snapshot'>[],
): NodeRename[] {
  const members = [...new Set(groups.flatMap(memberNodes))].sort();
  for (const [from, list] of Map.groupBy(renames, (one) => one.from)) {
    if (!members.includes(from))
      throw new InvalidInputError(
        `--rename-node ${from}: expected the current name of a node, which is one of ${members.join(', ')}`,
      );
    if (new Set(list.map(({ to }) => to)).size > 1)
      throw new InvalidInputError(`--rename-node ${from}: expected one new name, found several`);
  }
  for (const [name, nodes] of Map.groupBy(members, (node) => newNameOf(renames, node)))
    if (nodes.length > 1)
      throw new InvalidInputError(
        `--rename-node: ${sentenceList(nodes)} would share the name ${name}. Give each node its own name`,
      );
  const changes = members
    .map((from) => ({ from, to: newNameOf(renames, from) }))
    .filter(({ from, to }) => from !== to);
  for (const { group, snapshot } of changes.length > 0 ? groups : []) {
    if (showsSharding(group)) throw refuseRename('the cluster is sharded');
    if (snapshot) throw refuseRename(`group ${group} has a snapshot, which cannot be rewritten`);
  }
  return changes;
}

export function refuseRename(
  reason: string,
  advice = 'Start the nodes under their old names, and make those names resolve to the new hosts',
): RefusedError {
  return new RefusedError('ERAFT', `refused to rename the nodes: ${reason}. ${advice}`);
}

/** The group as the renamed nodes store it. Every member gets a new uid, which identifies its volume. */
export function renamedGroup(group: MergedGroup, renames: readonly NodeRename[]): MergedGroup {
  const newNames = new Map(renames.map(({ from, to }) => [from, to]));
  const { uid, config } = group.model;
  const model = { uid, config: { ...config, bytes: renameInConfig(config.bytes, newNames) } };
  return { ...group, members: [], model, newNames };
}

/** A directory in `ra/` that is named after another node. */
export interface RaftSibling {
  readonly name: string;
  /** `null` if the directory cannot be read, or contains links. */
  readonly digest: string | null;
  /** `copy`: a backup of another directory. `metadata` includes members whose group is unknown. */
  readonly kind: 'failed_start' | 'metadata' | 'copy';
}

export interface RaftVolume {
  readonly node: string;
  readonly directory: string;
  readonly digest: string | null;
  /** `null` if `ra_dir` names the node's directory itself. */
  readonly siblings: readonly RaftSibling[] | null;
}

/**
 * The directories that failed starts under other names have left on a volume.
 *
 * @param isExclusive the plan salvages or renames, so no other directory may have metadata.
 * @throws RefusedError `ERAFT`
 */
export function leftoversOf(
  { node, directory, siblings }: RaftVolume,
  volumes: readonly RaftVolume[],
  newName: string,
  isExclusive: boolean,
): RaftLeftover[] {
  if (siblings === null) {
    if (newName === node) return [];
    throw refuseRename(`the ra_dir of ${node} is ${directory}`, 'Set ra_dir to its parent');
  }
  const isOfPeer = ({ name, digest }: RaftSibling): boolean =>
    volumes.some((peer) => peer.node === name && digest !== null && peer.digest === digest);
  // Nodes that share `ra/` own nothing in it but their own directories.
  const own = siblings.some(isOfPeer) ? [] : siblings;
  const rivals = own.filter(({ kind }) => kind === 'metadata').map(({ name }) => name);
  if (isExclusive && rivals.length > 0)
    throw refuseRebuild(
      `the volume of ${node} has metadata under another name, in the Raft directory of ${sentenceList(rivals)}. ` +
        'If a plan has renamed the node, finish it with malachi apply, and omit --rename-node from now on. ' +
        'Otherwise correct the node name. To give that state another name, use --rename-node OLD=NEW. ' +
        `${DATA_LOSS}only if that state is obsolete, move its directory out of ra/`,
    );
  const leftovers = own.flatMap(({ name, digest, kind }) =>
    kind === 'failed_start' && digest !== null ? { name, digest } : [],
  );
  const isNew = ({ name }: { readonly name: string }): boolean => name === newName;
  if (siblings.some(isNew) && !leftovers.some(isNew))
    throw refuseRename(
      `the volume of ${node} already has a Raft directory named ${newName}`,
      'Move that directory out of ra/, or choose another name',
    );
  return leftovers;
}
