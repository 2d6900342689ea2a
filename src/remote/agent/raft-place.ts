/* Finds the directory that a node boots from, and sends it to a controller that rebuilds the Raft state. */
import { basename, dirname, join, resolve } from 'node:path';
import { BEFORE_A_STOP } from '../../basics/stop-advice.js';
import { pathExists } from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import { activityOn } from '../../engine/cluster/running-nodes.js';
import { requireNoInterruptedPlan } from '../../engine/copies/plan-traces.js';
import { describeSiblings, swapMark } from '../../engine/raft/sibling-directories.js';
import { InvalidInputError, RefusedError, unlessMissing } from '../../errors.js';
import { BLOCK_BYTES, type RaftPlan } from '../../policy/advice/plan/plan.js';
import { blocksOf } from '../../policy/advice/plan/copy-files.js';
import { readableParts } from '../readable-parts.js';
import type { Requests, Responses } from '../messages.js';
import { readTree, treeDigest } from '../../engine/raft/raft-tree.js';
import { encodeJson } from '../transport/frames.js';
import { volumeOf, type Agent } from './agent.js';
import { raftDirectoriesOf } from './inventory.js';
import { namesIn, raftParentsOf } from '../../engine/copies/find-volumes.js';
import type { DirectoryNames } from '../../policy/volumes/peer-directories.js';
import { pairedRaftName } from '../../format/layout/volume-names.js';
import { realPathOf } from '../../engine/raft/read-raft.js';

export interface RaftPlace {
  /** `ra/<node>`. Neither it nor its parent has to exist. */
  readonly directory: string;
  /** Siblings without "@" in their names, so that neither `ra` nor `malachi` takes them for a node's. */
  readonly staged: string;
  readonly superseded: string;
}

/** Locates the node's Raft directory, even if a plan has already renamed it to `newName`. */
export function raftPlaceOf(
  agent: Agent,
  { newName, raftName }: Pick<RaftPlan, 'newName'> & Pick<Requests['undo'], 'raftName'> = {},
): RaftPlace {
  const { target } = agent;
  const parents = possibleParents(agent);
  const name = raftName ?? pairedNameOf(agent);
  const parent = parents.find((path) => basename(path) === name) ?? String(parents[0]);
  const usual = basename(parent) === target.node ? parent : join(parent, target.node);
  const [renamed] =
    newName === undefined
      ? []
      : raftDirectoriesOf({ ...agent, target: { ...target, node: newName } });
  const former = renamed === undefined ? usual : join(dirname(renamed), target.node);
  return placeAt(resolve(raftDirectoriesOf(agent)[0] ?? former), swapMark(target.node));
}

function pairedNameOf({ target }: Agent): string | undefined {
  return pairedRaftName(basename(resolve(target.root)));
}

/** Refuses two Raft states beside `malachi_log/`. A plan would change `ra/`, but the node may use `malachi_ra/`. */
function requireKnownState(agent: Agent): void {
  const [first, other] = raftDirectoriesOf(agent);
  if (!first || !other || basename(dirname(other)) !== pairedNameOf(agent)) return;
  if (realPathOf(agent.disk, first) === realPathOf(agent.disk, other)) return;
  throw new InvalidInputError(
    `${first}: expected one Raft directory, found another at ${other}. Check the node's MALACHI_RA_DATA_DIR, and move the unused directory off the volume`,
  );
}

/** Prefers the Raft directories that contain the node or its interrupted swap, and then those that exist. */
function possibleParents({ disk, target }: Agent): string[] {
  if (target.raDir !== null) return [target.raDir];
  const all = raftParentsOf(disk, target.root);
  const existing = all.filter((parent) => pathExists(disk, parent));
  const used = existing.filter((parent) => {
    const { directory, staged, superseded } = placeAt(
      join(parent, target.node),
      swapMark(target.node),
    );
    return [directory, staged, superseded].some((path) => namesIn(disk, path) !== null);
  });
  return [used, existing].find((parents) => parents.length > 0) ?? all;
}

export function directoryNamesOf(agent: Agent, plan: RaftPlan): DirectoryNames {
  const parent = dirname(raftPlaceOf(agent, plan).directory);
  const isKnown = possibleParents(agent).length === 1;
  return { log: basename(agent.target.root), raft: basename(parent), isKnown };
}

/** The place of another directory that the plan of `node` changes. */
export function siblingPlace({ directory }: RaftPlace, node: string, name: string): RaftPlace {
  return placeAt(join(dirname(directory), name), `${swapMark(node)}-${swapMark(name)}`);
}

function placeAt(directory: string, mark: string): RaftPlace {
  const sibling = (role: string): string => join(dirname(directory), `.malachi-${role}-${mark}`);
  return { directory, staged: sibling('new'), superseded: sibling('old') };
}

/** With `sendsFiles`, the first block is the tree as JSON, and the readable parts of its files follow in order. */
export async function exportRaft(
  agent: Agent,
  { sendsFiles }: Requests['raft'],
): Promise<Responses['raft']> {
  const { disk, target } = agent;
  const volume = unlessMissing(() => disk.stat(dirname(resolve(target.root))));
  if (!volume)
    throw new InvalidInputError(
      `${target.root}: no such directory. Check that the volume is mounted`,
      'ENOENT',
    );
  requireNoInterruptedPlan(disk, volumeOf(agent), 'cluster');
  requireKnownState(agent);
  const { directory } = raftPlaceOf(agent);
  const root = unlessMissing(() => disk.stat(target.root));
  if (root && activityOn(disk, volumeOf(agent)) === 'running')
    throw new RefusedError(
      'EINUSE',
      `refused, the Raft state cannot be rebuilt while the node is running. ${BEFORE_A_STOP}`,
    );
  const tree = pathExists(disk, directory) ? readTree(disk, directory) : null;
  if (tree && sendsFiles) await agent.send(encodeJson(tree));
  const buffer = Buffer.allocUnsafe(BLOCK_BYTES);
  for (const file of sendsFiles ? (tree?.files ?? []) : [])
    for (const part of blocksOf(file).flatMap((block) => readableParts(block, file.holes))) {
      const bytes = buffer.subarray(0, part.bytes);
      withFile(disk, join(directory, file.path), (source) => source.readInto(bytes, part.position));
      await agent.send(bytes);
    }
  const { ownerId, groupId } = tree ? disk.stat(directory) : (root ?? volume);
  return {
    directory,
    digest: tree && treeDigest(tree),
    hasParent: pathExists(disk, dirname(directory)),
    hasRoot: root !== null,
    owner: { ownerId, groupId },
    siblings:
      target.raDir !== null && resolve(target.raDir) === directory
        ? null
        : describeSiblings(disk, directory),
  };
}
