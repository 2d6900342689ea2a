import { basename, resolve } from 'node:path';
import { isNewer, type RaftFault, type RaftNode } from '../../control-plane/raft/node-state.js';
import type { Disk } from '../../disk/disk.js';
import type { ClusterState } from '../../engine/cluster/cluster-state.js';
import { storedElsewhere } from '../../policy/nodes/start/stored-elsewhere.js';
import { readNode, readRunningNode } from '../../engine/raft/node-directory.js';
import { ownRaftDirectories } from '../../engine/raft/raft-sources.js';
import { groupsWithoutMajority, realPathOf } from '../../engine/raft/read-raft.js';
import { combineLogFacts } from '../../policy/nodes/start/boot-checks.js';
import { NO_BOOT_FINDINGS, type BootFindings } from '../../policy/nodes/start/booted-state.js';
import { decideStart, type StartDecision } from '../../policy/nodes/start/decide-start.js';
import { awaitsFirstBoot } from '../../policy/nodes/start/first-boot.js';
import type { RaftRemains } from '../../policy/nodes/start/offer-rebuild.js';
import type { DiagnoseRequest, Survey } from './survey.js';
import { nodesWithoutRaftState, type NodeVolume } from '../../policy/nodes/start/assess-volumes.js';
import { assuredRules } from '../../control-plane/assured-rules.js';
import { newerInOwnState } from '../../policy/nodes/start/newer-state.js';

interface StartInputs {
  readonly state: ClusterState;
  readonly boot: BootFindings;
  readonly volumes: readonly NodeVolume[];
}

/**
 * Checks the Raft directory that each node would boot from, and decides how the nodes may start.
 * Reuses the directories that were already read into `state`.
 */
export function examineStart(
  disk: Disk,
  { nodes, hosts, plannedRaft, without = [] }: DiagnoseRequest,
  { state: { raft, separate, snapshot }, boot, volumes }: StartInputs,
  cluster: Survey,
): { readonly start: StartDecision; readonly raftRemains: RaftRemains } {
  const { absent, running, seenRunning, emptyNodes } = cluster;
  const read = [raft, separate].flatMap((state) => state?.nodes ?? []);
  const stateAt = (path: string, node: string): RaftNode => {
    const state = read.find(({ directory }) => resolve(directory) === resolve(path));
    const reading = running.includes(node) ? readRunningNode : readNode;
    const isReusable = state && !(running.includes(node) && state.faults.length > 0);
    return isReusable ? state : reading(disk, path).state;
  };
  const beside = (plannedRaft ? [] : nodes).flatMap((entry) =>
    ownRaftDirectories(disk, entry).map(
      (path) => [entry.node, stateAt(path, basename(path))] as const,
    ),
  );
  const own = new Map([...beside, ...(plannedRaft ?? hosts?.raftNodes ?? [])]);
  const onVolumes = [...own].map(([node, state]) => ({ ...state, node }));
  const elsewhere = storedElsewhere(raft?.nodes ?? [], onVolumes, (path) => realPathOf(disk, path));
  const directories = [...elsewhere, ...onVolumes];
  const lost = nodesWithoutRaftState(volumes);
  const isComplete = absent.length + running.length === 0;
  const usable = directories.filter(({ node }) => !without.includes(node));
  // If some nodes' state was not found, a minority may just be lagging and cannot forbid a start.
  const isDecisive =
    !separate ||
    groupsWithoutMajority(separate).length === 0 ||
    [...cluster.nodes.keys()].every((node) => own.has(node));
  const { groupsBehind, forgotten } = isComplete && isDecisive ? boot : NO_BOOT_FINDINGS;
  const unread = [without, hosts?.failures, cluster.comparison.errors];
  const traces = [snapshot?.segments, snapshot?.emptyRanges, ...unread];
  const mayHaveDataElsewhere =
    !isComplete || volumes.length < cluster.nodes.size || traces.some((list) => list?.length);
  const start = decideStart({
    ...combineLogFacts(volumes),
    nodes: [...cluster.nodes.keys()],
    absent,
    without,
    running,
    seenRunning,
    directories: usable,
    replacedDisks: lost.filter((node) => !own.has(node)),
    emptyLogs: emptyNodes.filter((node) => !own.has(node)),
    outdatedGroups: [...(raft && isComplete ? groupsWithoutMajority(raft) : []), ...groupsBehind],
    forgottenSegments: forgotten,
    awaitsFirstBoot: awaitsFirstBoot({ volumes, directories, mayHaveDataElsewhere }),
    rules: assuredRules(snapshot),
  });
  // A plan creates the Raft directory on a volume that lacks one.
  const planned = volumes.map((one) =>
    plannedRaft?.has(one.node)
      ? { ...one, raft: 'present' as const, awaitsRaft: one.raft !== 'present' }
      : one,
  );
  // Nodes known only from inventories are left out, because their Raft directories are always copies.
  const offVolume = volumes.flatMap(({ node, raft: onVolume }) =>
    onVolume !== 'present' && !running.includes(node) && elsewhere.some((one) => one.node === node)
      ? node
      : [],
  );
  const unwritable = volumes.flatMap(({ node, capacity: cause }) =>
    cause === 'writable' ? [] : { node, cause },
  );
  return {
    start: { ...start, offVolume, unwritable },
    raftRemains: { directories: usable, volumes: planned },
  };
}

interface RaftFindings {
  readonly start: StartDecision | null;
  readonly raftRemains: RaftRemains;
}

/**
 * Withdraws every conclusion about Raft state that is partly newer, because the unread parts look like damage.
 * Example: a WAL of a later version hides all entries, so the other files seem to need a salvage.
 */
export function besideNewerRaft(
  findings: RaftFindings,
  { raft, separate }: ClusterState,
): RaftFindings & { readonly newerRaft: readonly RaftFault[] } {
  const { start, raftRemains } = findings;
  const newerRaft = [
    ...(raft?.faults ?? []).filter(isNewer),
    ...(start ? newerInOwnState(start, raftRemains.directories, separate ?? raft) : []),
  ];
  if (newerRaft.length === 0) return { ...findings, newerRaft };
  return { start: null, raftRemains: { ...raftRemains, directories: [] }, newerRaft };
}
