import { hostname } from 'node:os';
import { basename, join } from 'node:path';
import { pathExists } from '../../disk/durable.js';
import { currentProcess } from '../../disk/process-identity.js';
import { emptyRoots } from '../../engine/cluster/empty-roots.js';
import { volumeFixes } from '../../engine/cluster/ownership.js';
import { compareClusters } from '../../engine/cluster/one-cluster.js';
import { nodeOfVolume, nodesWithoutRaftState, logFactsOf } from '../../engine/cluster/volumes.js';
import { takeRecords, type RecordsOptions } from '../../engine/inventory/take-records.js';
import { readNode, readRunningNode } from '../../engine/raft/node-directory.js';
import { reportRaftNode, type NodeRaft } from '../../engine/raft/node-report.js';
import { ownRaftDirectories } from '../../engine/raft/raft-sources.js';
import { raftNodeDirectories } from '../../engine/raft/read-raft.js';
import { InvalidInputError } from '../../errors.js';
import { CLUSTER_MARKER, INCARNATION_MARKER } from '../../format/layout/names.js';
import { InventoryPage } from '../../engine/inventory/inventory-page.js';
import { DEFAULT_RANGE_RULE } from '../../policy/model/digested-range.js';
import { BLOCK_BYTES } from '../../policy/plan/plan.js';
import type { Requests, Responses } from '../messages.js';
import { measureCopies } from './stamps.js';
import type { Agent } from './agent.js';
import { RootState, resolveRoot } from './root-state.js';
import { runningNodes } from '../../engine/cluster/running-nodes.js';
import { LOG_DIRECTORY } from '../../engine/copies/find-volumes.js';

const ROOT_USER = 0;

export async function inventory(
  agent: Agent,
  { records, readsRaft, stamps, measures, key, segments = [], except = [] }: Requests['inventory'],
): Promise<Responses['inventory']> {
  const { disk, target } = agent;
  const root = resolveRoot(agent);
  requireOwnVolume(agent);
  const state = stamps ? await RootState.of(agent, root) : null;
  const { identity, ownerId, groupId } = disk.stat(root);
  const { host, bootId } = currentProcess(disk);
  const hasRaftState = raftDirectoriesOf(agent).length > 0;
  const [hasCluster, hasIncarnation = false] = [CLUSTER_MARKER, INCARNATION_MARKER].map((name) =>
    pathExists(disk, join(root, name)),
  );
  const running = runningNodes(disk, [target]).length > 0;
  const response = {
    identity: `${host} ${bootId} ${identity}`,
    stamp: state && state.fingerprint(),
    changedAt: state && state.changedAt,
    measures: measures ? await measureCopies(agent) : [],
    running,
    isBlank:
      !(hasRaftState || hasCluster || hasIncarnation) && emptyRoots(disk, [target]).length > 0,
    hasRaftState,
    lacksRaftState:
      target.raDir === null ? nodesWithoutRaftState(disk, [target]).length > 0 : !hasRaftState,
    hasIncarnation,
    owner: ownerId === ROOT_USER ? null : `${ownerId}:${groupId}`,
    volumeFixes: volumeFixes(disk, [target]),
    ...logFactsOf(disk, target),
    hostname: hostname(),
    raft: readsRaft ? readOwnRaft(agent, running) : [],
  };
  if (records) await sendInventory(agent, root, key, { segments, except });
  return response;
}

/** Catches a cluster file that maps a node to the wrong host. */
function requireOwnVolume({ disk, target: { node, root, raDir } }: Agent): void {
  const isVolume = raDir === null && basename(root) === LOG_DIRECTORY;
  const owner = isVolume ? nodeOfVolume(disk, join(root, '..')) : null;
  if (owner !== null && owner !== node)
    throw new InvalidInputError(
      `${root}: expected the volume of ${node}, found the Raft directory of ${owner} on it. Correct the node name or the host`,
    );
}

export function raftDirectoriesOf({ disk, target }: Agent): string[] {
  const { node, raDir } = target;
  if (raDir === null) return ownRaftDirectories(disk, target);
  if (!pathExists(disk, raDir))
    throw new InvalidInputError(
      `ra_dir ${raDir}: no such directory. Correct the cluster file, or create the directory if the disk was replaced`,
      'ENOENT',
    );
  return raftNodeDirectories(disk, raDir).filter(
    (path) => path === raDir || basename(path) === node,
  );
}

/** Replays the groups that store topics. Entries of other groups never leave the host. */
export function readOwnRaft(agent: Agent, isRunning = false): NodeRaft[] {
  const read = isRunning ? readRunningNode : readNode;
  return raftDirectoriesOf(agent).map((path) => reportRaftNode(agent.disk, read(agent.disk, path)));
}

async function sendInventory(
  agent: Agent,
  root: string,
  key: string | undefined,
  selection: Pick<RecordsOptions, 'segments' | 'except'>,
): Promise<void> {
  const { disk, target, version, runner } = agent;
  const nodes = [{ node: target.node, root }];
  const page = new InventoryPage();
  const { cluster } = compareClusters(disk, nodes);
  const rule = { ...DEFAULT_RANGE_RULE, ...(key !== undefined && { key }) };
  let text = page.start({ takenAt: Date.now(), cluster, host: hostname(), version, ...rule });
  for await (const part of takeRecords(disk, nodes, { ...target, rule, ...selection }, runner)) {
    text += page.part(part);
    if (text.length < BLOCK_BYTES) continue;
    await agent.send(Buffer.from(text));
    text = '';
  }
  await agent.send(Buffer.from(text + page.end()));
}
