import { hostname } from 'node:os';
import { basename } from 'node:path';
import { pathExists } from '../../disk/durable.js';
import { currentProcess } from '../../disk/process-identity.js';
import { compareClusters } from '../../engine/cluster/one-cluster.js';
import { takeRecords } from '../../engine/inventory/take-records.js';
import type { NodeRaft } from '../../engine/raft/node-report.js';
import { ownRaftDirectories } from '../../engine/raft/raft-sources.js';
import { raftNodeDirectories } from '../../engine/raft/read-raft.js';
import { InvalidInputError } from '../../errors.js';
import { InventoryPage } from '../../engine/inventory/inventory-page.js';
import { DEFAULT_RANGE_RULE } from '../../policy/segment/model/digested-range.js';
import { BLOCK_BYTES } from '../../policy/advice/plan/plan.js';
import type { Requests, Responses } from '../messages.js';
import { measureCopies } from './stamps.js';
import { requireOwnTarget, volumeOf, type Agent } from './agent.js';
import { RootState, resolveRoot } from './root-state.js';
import { activityOn } from '../../engine/cluster/running-nodes.js';
import { withDirectory } from '../../disk/empty-directories.js';
import { volumeFacts } from '../../engine/cluster/volume-facts.js';
import { ROOT_USER, type VolumeFacts } from '../../policy/nodes/start/assess-volumes.js';
import { requireNoInterruptedPlan } from '../../engine/copies/plan-traces.js';

export function inventory(
  agent: Agent,
  request: Requests['inventory'],
): Promise<Responses['inventory']> {
  const { disk, target } = agent;
  requireNoInterruptedPlan(disk, volumeOf(agent), 'cluster');
  const volume = volumeFacts(disk, target, {
    elsewhere: target.raDir === null ? undefined : raftDirectoriesOf(agent),
  });
  if (volume.log !== 'absent' || !request.mayLackRoot) return describe(agent, volume, request);
  const view = withDirectory(
    disk,
    target.root,
    volume.user ?? { ownerId: ROOT_USER, groupId: ROOT_USER },
  );
  return describe({ ...agent, disk: view }, volume, { ...request, records: false });
}

async function describe(
  agent: Agent,
  volume: VolumeFacts,
  request: Requests['inventory'],
): Promise<Responses['inventory']> {
  const { records, readsRaft, stamps, measures } = request;
  const { disk } = agent;
  const root = resolveRoot(agent);
  requireOwnTarget(agent);
  const state = stamps ? await RootState.of(agent, root) : null;
  const { host, bootId } = currentProcess(disk);
  const activity = activityOn(disk, volumeOf(agent));
  const response = {
    identity: `${host} ${bootId} ${disk.stat(root).identity}`,
    stamp: state && state.fingerprint(),
    changedAt: state && state.changedAt,
    measures: measures ? await measureCopies(agent) : [],
    activity,
    volume,
    hostname: hostname(),
    raft: readsRaft ? readOwnRaft(agent) : [],
  };
  if (records) await sendInventory(agent, root, request);
  return response;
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
export function readOwnRaft(agent: Agent): NodeRaft[] {
  const { disk, replays } = agent;
  const own = raftDirectoriesOf(agent);
  const directories = own.length > 0 ? own : (agent.target.raftDirectories ?? []);
  return directories.map((path) => replays.report(disk, path));
}

async function sendInventory(
  agent: Agent,
  root: string,
  { key, exact = [], segments = [], except = [] }: Requests['inventory'],
): Promise<void> {
  const { disk, target, version, runner } = agent;
  const nodes = [{ node: target.node, root }];
  const page = new InventoryPage();
  const { cluster } = compareClusters(disk, nodes);
  const rule = {
    ...DEFAULT_RANGE_RULE,
    ...(key !== undefined && { key }),
    ...(exact.length > 0 && { exact }),
  };
  let text = page.start({ takenAt: Date.now(), cluster, host: hostname(), version, ...rule });
  for await (const part of takeRecords(
    disk,
    nodes,
    { ...target, rule, segments, except },
    runner,
  )) {
    text += page.part(part);
    if (text.length < BLOCK_BYTES) continue;
    await agent.send(Buffer.from(text));
    text = '';
  }
  await agent.send(Buffer.from(text + page.end()));
}
