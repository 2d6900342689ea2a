/*
 * The Raft part of a plan. The nodes' Raft directories are merged on the controller, and a new directory
 * is staged for each node that needs one. The rest of the plan then works as if they were installed.
 */
import { basename, join } from 'node:path';
import { sentenceList } from '../../basics/counting.js';
import { faultAt, type RaftNode } from '../../control-plane/raft/node-state.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import { snapshotOf } from '../../engine/cluster/metadata.js';
import { combineMembers, type RaftState } from '../../engine/raft/combine-members.js';
import { START_MARKER, readNode, type NodeReading } from '../../engine/raft/node-directory.js';
import { readSurvivors } from '../../engine/raft/read-survivors.js';
import { replayGroups } from '../../engine/raft/replay-members.js';
import {
  writeLog,
  writeNodeDirectory,
  type WrittenGroup,
} from '../../engine/raft/write-directory.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { blocksOf, lacksMajority } from '../../policy/advice/plan/copy-files.js';
import {
  newNameOf,
  type NodeRename,
  type PlanContents,
  type PlannedGroup,
  type RaftFile,
  type RaftLeftover,
  type RaftPlan,
  type RaftTree,
} from '../../policy/advice/plan/plan.js';
import {
  refuseRebuild,
  salvageIfPossible,
  RebuildRefusal,
  type SurvivingMember,
} from '../../policy/raft/merge/histories.js';
import { RefusedError } from '../../errors.js';
import { contradictionOf, correctingCommands } from '../../policy/raft/merge/assumptions.js';
import { historyChoices } from '../../policy/raft/merge/history-choices.js';
import { readRaftHistory } from './history-evidence.js';
import {
  mergeCluster,
  type MergeRequest,
  type RebuiltGroup,
} from '../../policy/raft/merge/merge-cluster.js';
import {
  hasMergedLog,
  memberNodes,
  type MergedGroup,
} from '../../policy/raft/merge/merge-group.js';
import { admitsNodes } from '../../policy/raft/salvage/members.js';
import { forbidStart, type StartDecision } from '../../policy/nodes/start/decide-start.js';
import type { HashCache } from '../../format/raft/entry-hash.js';
import { readBlock } from '../../engine/reading/read-block.js';
import { readTree } from '../../engine/raft/raft-tree.js';
import type { Controller } from '../../remote/transport/host.js';
import type { Examination } from '../diagnose/examine.js';
import type { BlockWriter } from './block-file.js';
import { fetchRaft, type FetchedRaft } from './fetch-raft.js';
import { planCommands, type PlanInvocation } from './plan-commands.js';
import { commandOnNode } from './advise.js';
import { listCopiesOnHosts, salvageRaft } from './salvage-raft.js';
import { checkRenames, leftoversOf, renamedGroup } from '../../policy/raft/merge/rename-nodes.js';
import { suppliedState, type ClusterState } from '../../engine/cluster/cluster-state.js';
import { BACKUP_LACKS } from '../../policy/common/old-raft-state.js';
import { requireKnownRaft } from '../../engine/raft/raft-sources.js';

export interface RaftRebuild {
  /** The merged metadata, for operations. */
  readonly metadata: readonly string[];
  readonly state: ClusterState;
  readonly groups: readonly PlannedGroup[];
  /** Everything else here uses the old names, so that the segments are planned as usual. */
  readonly renames: readonly NodeRename[];
  readonly nodes: ReadonlyMap<string, RebuiltNode>;
  /** Why the result must not be used if it does not list these segments on disk. */
  readonly ifUnlisted: (
    segments: readonly string[],
    groups: readonly PlannedGroup[],
  ) => Error | null;
}

interface RebuiltNode {
  readonly plan: RaftPlan;
  /** The state once the plan is applied; `null` for a node without a Raft directory. */
  readonly state: RaftNode | null;
  readonly directory: string;
  readonly hasRoot: boolean;
  /** The present directory could boot with the merged logs, or the node needs none. */
  readonly isSound: boolean;
}

/** @throws RefusedError `ERAFT` if the result would be a guess, `ENEWER` for newer data; MultipleErrors if hosts fail. */
export async function rebuildRaft(
  controller: Controller,
  request: PlanInvocation,
  scratch: string,
  blocks: BlockWriter,
): Promise<RaftRebuild> {
  const { disk } = controller;
  const { choices } = request;
  const fetched = await fetchRaft(controller, request, scratch);
  const { renameNodes = [] } = choices;
  const isExclusive = choices.salvageRaft === true || renameNodes.length > 0;
  const leftovers = new Map(
    fetched.map((one) => [
      one.node,
      leftoversOf(one, fetched, newNameOf(renameNodes, one.node), isExclusive),
    ]),
  );
  const members = await readMembers(disk, fetched);
  const merging = mergeRequestOf(disk, request, fetched, members);
  const allowsStrangers = choices.salvageRaft !== true || admitsNodes(merging);
  requireNoContradiction(controller, request, merging, fetched, allowsStrangers);
  const { groups, ifUnlisted } = await mergeOrSalvage(controller, request, merging, fetched);
  const renames = checkRenames(renameNodes, groups);
  const renamed = renames.length > 0 ? groups.map((group) => renamedGroup(group, renames)) : [];
  const readings = soundNodes(disk, fetched, groups);
  // If a single node needs no rebuild, the operator expects the other volumes to become members.
  if (members.some(({ node }) => readings.has(node)))
    requireNoContradiction(controller, request, merging, fetched, false);
  const stage = new RaftStage(disk, scratch, blocks);
  const rebuilt = new Map<string, RebuiltNode>();
  for (const volume of fetched) {
    const { node, directory, digest: before, hasParent, hasRoot, owner, unreadable } = volume;
    const own = groups.filter((group) => memberNodes(group).includes(node));
    const isSound = own.length === 0 || readings.has(node);
    const staged = isSound ? null : stage.write(node, own);
    if (staged) readings.set(node, staged.reading);
    const newName = newNameOf(renames, node);
    const ownRenamed = renamed.filter((group) => memberNodes(group).includes(node));
    const final = ownRenamed.length > 0 ? stage.write(newName, ownRenamed) : staged;
    const moved = leftovers.get(node) ?? [];
    const plan = {
      before,
      after: final && stage.store(final.directory),
      hasParent,
      owner,
      ...(newName !== node && { newName }),
      ...(moved.length > 0 && { leftovers: moved }),
      ...(unreadable.length > 0 && { unreadable }),
    };
    const location = request.hosts.has(node) ? `${node}:${directory}` : directory;
    const state = installedState(readings.get(node), location, moved);
    rebuilt.set(node, { plan, state, directory, hasRoot, isSound });
    await yieldToEventLoop();
  }
  const raft = combineMembers([...readings.values()], (each) => replayGroups(disk, each));
  requireUsable(raft, groups);
  return {
    metadata: [scratch],
    state: suppliedState(snapshotOf(raft), raft),
    groups: groups.map(({ summary }) => summary),
    renames,
    nodes: rebuilt,
    ifUnlisted,
  };
}

/** @throws RefusedError `ENEWER`, `ERAFT` */
function requireUsable(raft: RaftState, groups: readonly RebuiltGroup[]): void {
  requireKnownRaft(raft.faults);
  const [fault] = [...raft.faults, ...raft.conflicts];
  if (fault) throw refuseRebuild(`the merged state is not usable: ${fault.message}`);
  if (raft.groups.length === 0)
    throw refuseRebuild(
      `no surviving group stores topics. Restore the Raft directories from a backup. ${BACKUP_LACKS}`,
      salvageIfPossible(groups.map(({ group }) => group)),
    );
}

/** A refusal that asks for a choice between histories gets the evidence for each. */
async function mergeOrSalvage(
  controller: Controller,
  request: PlanInvocation,
  merging: MergeRequest,
  fetched: readonly FetchedRaft[],
): Promise<Pick<RaftRebuild, 'ifUnlisted'> & { readonly groups: RebuiltGroup[] }> {
  try {
    return request.choices.salvageRaft
      ? await salvageRaft(controller, request, merging, fetched)
      : { groups: mergeCluster(merging), ifUnlisted: minorityRefusal };
  } catch (error) {
    if (!(error instanceof RebuildRefusal) || !error.waysOn.undecided) throw error;
    const hosts = await listCopiesOnHosts(controller, request, fetched);
    const remedies = historyChoices(
      error.waysOn.undecided,
      (history) => readRaftHistory(controller.disk, history),
      new Set(hosts.flatMap(({ copies }) => copies.map(({ segment }) => segment))),
    );
    throw new RebuildRefusal(error.message, { remedies });
  }
}

/** The steps name the node's own directory, because the staged one is deleted before they are printed. */
function installedState(
  reading: NodeReading | undefined,
  directory: string,
  moved: readonly RaftLeftover[],
) {
  if (!reading) return null;
  const stays = (path: string): boolean => moved.every(({ name }) => name !== basename(path));
  return { ...reading.state, directory, otherNames: reading.state.otherNames.filter(stays) };
}

async function readMembers(
  disk: Disk,
  fetched: readonly FetchedRaft[],
): Promise<SurvivingMember[]> {
  const members: SurvivingMember[] = [];
  const caches = new Map<string | undefined, HashCache>();
  for (const { node, copy } of fetched) {
    if (copy !== null) members.push(...readSurvivors(disk, node, copy, caches));
    await yieldToEventLoop();
  }
  return members;
}

function mergeRequestOf(
  disk: Disk,
  { without = [], choices }: PlanInvocation,
  fetched: readonly FetchedRaft[],
  members: readonly SurvivingMember[],
): MergeRequest {
  const hasStarted = ({ copy }: FetchedRaft): boolean =>
    copy !== null && pathExists(disk, join(copy, START_MARKER));
  const waiting = fetched
    .filter((volume) => hasStarted(volume) && members.every(({ node }) => node !== volume.node))
    .map(({ node }) => node);
  const nodes = fetched.map(({ node }) => node);
  return { members, nodes, without, waiting, choices: choices.raftHistory ?? [] };
}

function requireNoContradiction(
  controller: Controller,
  request: PlanInvocation,
  merging: MergeRequest,
  volumes: readonly FetchedRaft[],
  allowsStrangers: boolean,
): void {
  const contradiction = contradictionOf(
    merging,
    request.choices.raftGroup ?? null,
    allowsStrangers,
  );
  if (!contradiction) return;
  const next = correctingCommands(contradiction, {
    diagnose: planCommands(request).diagnose([]),
    volumes,
    onHost: (node, command) => commandOnNode(controller, request, node, command),
    stamp: new Date().toISOString().replace(/[-:]/g, ''),
  });
  const { code, message } = refuseRebuild(contradiction.finding);
  throw Object.assign(new RefusedError(code, message), { next });
}

/** Reads the nodes that can stay as they are. The groups of a node share its WAL, so none can be kept alone. */
function soundNodes(
  disk: Disk,
  nodes: readonly FetchedRaft[],
  groups: readonly RebuiltGroup[],
): Map<string, NodeReading> {
  const readings = nodes.flatMap(({ node, copy, unreadable }) => {
    const own = groups.filter((group) => memberNodes(group).includes(node));
    const hasLogs = own.every((group) =>
      group.members.some((member) => member.node === node && hasMergedLog(member, group)),
    );
    if (copy === null || !hasLogs || unreadable.length > 0) return [];
    const reading = readNode(disk, copy);
    const { faults, absentMembers, strayFiles, members } = reading.state;
    const isSound =
      faults.length + absentMembers.length + strayFiles.length === 0 &&
      members.every(({ isRegistered }) => isRegistered) &&
      own.every(({ group, voters }) =>
        members.some(
          (one) => one.group === group && one.voters.toSorted().join() === voters.join(),
        ),
      );
    return isSound ? [[node, reading] as const] : [];
  });
  return new Map(readings);
}

function verified(reading: NodeReading): NodeReading {
  const [fault] = reading.state.faults;
  if (fault) throw refuseRebuild(`the merged state would not boot: ${fault.message}`);
  return reading;
}

/** Writes each group's log once, and stores the blocks of every new directory with the plan. */
class RaftStage {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #blocks: BlockWriter;
  readonly #groups = new Map<MergedGroup, WrittenGroup>();
  #nodes = 0;
  readonly #readings = new Map<string, NodeReading>();
  readonly #digests = new Map<string, Omit<RaftFile, 'path'>>();

  constructor(disk: Disk, scratch: string, blocks: BlockWriter) {
    this.#disk = disk;
    this.#directory = join(scratch, 'rebuilt');
    this.#blocks = blocks;
    disk.makeDirectory(this.#directory);
  }

  write(node: string, groups: readonly MergedGroup[]) {
    const disk = this.#disk;
    // If names are swapped, a name is written twice.
    const parent = join(this.#directory, `node-${this.#nodes++}`);
    const directory = join(parent, node);
    const written = groups.map((group) => this.#written(group));
    disk.makeDirectory(parent);
    writeNodeDirectory(disk, node, written, directory);
    // Nodes with the same groups share their files, so one reading verifies them all.
    const key =
      written.map(({ segments }) => segments[0]).join() + groups.map(({ group }) => group).join();
    const reading = this.#readings.get(key) ?? verified(readNode(disk, directory));
    this.#readings.set(key, reading);
    const own = <T>(member: T): T => ({ ...member, node });
    const state = { ...reading.state, node, members: reading.state.members.map(own) };
    return { directory, reading: { ...reading, state, members: reading.members.map(own) } };
  }

  store(directory: string): RaftTree {
    const disk = this.#disk;
    const tree = readTree(disk, directory, { linked: this.#digests });
    for (const file of tree.files)
      withFile(disk, join(directory, file.path), (source) => {
        for (const { sha256, position } of blocksOf(file))
          this.#blocks.add(sha256, () => readBlock(source, position));
      });
    return tree;
  }

  #written(group: MergedGroup): WrittenGroup {
    const directory = join(this.#directory, `group-${this.#groups.size}`);
    const written = this.#groups.get(group) ?? {
      ...group,
      segments: writeLog(this.#disk, group, directory),
    };
    this.#groups.set(group, written);
    return written;
  }
}

const MAX_NAMES = 3;

/**
 * Without a majority, the newest entries can be missing without a trace. Segments that the metadata does
 * not list are such a trace, and the nodes would delete them.
 */
function minorityRefusal(
  unlisted: readonly string[],
  groups: readonly PlannedGroup[],
): Error | null {
  if (!groups.some(lacksMajority)) return null;
  const names =
    unlisted.length > MAX_NAMES
      ? `${unlisted.length} segments, such as ${unlisted[0]}`
      : sentenceList(unlisted);
  return refuseRebuild(
    `fewer than half of the members survive, and they do not list ${names}, which the nodes would delete. ` +
      'The surviving state is probably out of date. Find a newer Raft directory or, if those segments were deleted on purpose, move them out of the log directories',
    salvageIfPossible(groups.map(({ group }) => group)),
  );
}

/** @throws RefusedError `ERAFT` */
export function requireListedSegments(
  { groups, ifUnlisted }: RaftRebuild,
  { review }: Examination,
): void {
  const unlisted = [...review.unlisted.keys()];
  const refusal = unlisted.length > 0 && ifUnlisted(unlisted, groups);
  if (refusal) throw refusal;
}

/** Until the plan is applied, no node may start. */
export function startBeforeRebuild({ nodes }: RaftRebuild, planned: StartDecision): StartDecision {
  const conditions = [...nodes].map(([node, { plan, directory, isSound }]) => {
    if (isSound) return { node, state: 'intact' as const, directory, faults: [] };
    if (plan.before === null)
      return { node, state: 'missing' as const, directory: null, faults: [] };
    const faults = [faultAt(directory, 'the directory is damaged, or differs from the merged log')];
    return { node, state: 'damaged' as const, directory, faults };
  });
  if (conditions.every(({ state }) => state === 'intact')) return planned;
  return { ...forbidStart(planned), nodes: conditions, findings: [] };
}

/** The plan needs no metadata source, because it records the digest of every Raft directory. */
export function withRebuild(contents: PlanContents, rebuild: RaftRebuild): PlanContents {
  const nodes = contents.nodes.map((node) => {
    const { plan: raft, hasRoot } = rebuild.nodes.get(node.node) ?? {};
    return { ...node, raft, ...(hasRoot === false && { createsRoot: true as const }) };
  });
  const metadata = { ...contents.metadata, paths: [], explicit: false };
  return {
    ...contents,
    metadata,
    raftGroups: rebuild.groups,
    ...(rebuild.renames.length > 0 && { renamedNodes: rebuild.renames }),
    nodes,
  };
}
