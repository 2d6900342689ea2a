/*
 * Decides whether and in which order the nodes may start. Every page and step that mentions a start
 * uses this decision.
 *
 * Before 0.30, a node that has no member of a Raft group recreates that group on every peer that is
 * still booting. The new group lists no segments, so the orphan sweep deletes them all. Such a node
 * must therefore start after an intact majority is ready. Since 0.30, it waits to be admitted.
 */
import { faultAt, type RaftFault, type RaftNode } from '../../../control-plane/raft/node-state.js';
import { isVnodeGroup } from '../../../format/raft/groups.js';
import { bootRefusals, type LogFacts } from './boot-checks.js';
import {
  compareGroups,
  type GroupState,
  type NodeFault,
  type RaftConflict,
} from './raft-groups.js';
import { hasMajority } from '../../../basics/majority.js';
import type { ServerRules } from '../../../format/server-rules.js';

/**
 * - `intact`: `ra` resumes every member with all its entries
 * - `damaged`: `ra` or a member would fail to start, or would discard entries
 * - `missing`: the node has no Raft state, or its disk appears to have been replaced
 * - `unchecked`: the Raft directory was not supplied or cannot be read
 */
export type RaftCondition = 'intact' | 'damaged' | 'missing' | 'unchecked';

interface NodeCondition {
  readonly node: string;
  readonly state: RaftCondition;
  /** `ra/<node>`, prefixed with `NODE:` if an agent read it; `null` if it was not found. */
  readonly directory: string | null;
  readonly faults: readonly RaftFault[];
}

type StartOrder =
  | { readonly kind: 'together' }
  /** All nodes start together. `first` admit `later` to every group. */
  | {
      readonly kind: 'readmit';
      readonly first: readonly string[];
      readonly later: readonly string[];
    }
  /** `later` start one at a time, after `first` are ready. */
  | {
      readonly kind: 'staged';
      readonly first: readonly string[];
      readonly later: readonly string[];
      /** Those of `later` that are members of a vnode group. A node never rejoins one, so they stay stopped. */
      readonly stranded: readonly string[];
    }
  | {
      readonly kind: 'forbidden';
      /** Stopped nodes whose Raft directories exist but cannot be read. */
      readonly unreadable: readonly string[];
      readonly withoutMajority: readonly string[];
      readonly conflicts: readonly RaftConflict[];
      /** Nodes with undamaged Raft files that would exit, or come up without metadata. */
      readonly refusing: readonly string[];
      /** Segments that the supplied metadata lists, but the nodes' own Raft state does not. */
      readonly forgotten: readonly string[];
    };

/** What a node's Raft directory contains besides its state. */
type Leftovers = Pick<RaftNode, 'node' | 'directory' | 'strayFiles' | 'copies' | 'otherNames'>;

export interface StartDecision {
  readonly order: StartOrder;
  readonly nodes: readonly NodeCondition[];
  /** The `unchecked` nodes whose log directories are empty. */
  readonly suspects: readonly string[];
  readonly leftovers: readonly Leftovers[];
  /** Groups that were not checked, because their directories were left out of a copy. */
  readonly omittedGroups: readonly string[];
  /** Empty groups that only some nodes have formed. They need no action. */
  readonly newGroups: readonly string[];
  /** Stopped nodes whose Raft directories were supplied, instead of found on their volumes. */
  readonly offVolume?: readonly string[];
  /** Nodes that could not write to their volumes. A volume may be mounted read-only for the diagnosis, so this forbids nothing. */
  readonly unwritable?: readonly { readonly node: string; readonly cause: 'full' | 'read_only' }[];
  /** The nodes have neither Raft state nor data, and will form a new cluster. */
  readonly isFirstBoot?: true;
  /** Every finding, for the errors of a diagnosis. */
  readonly findings: readonly RaftFault[];
}

/** Forbids a start for a reason that the Raft files alone do not show. */
export function forbidStart(decision: StartDecision): StartDecision {
  if (decision.order.kind === 'forbidden') return decision;
  const causes = {
    unreadable: [],
    withoutMajority: [],
    conflicts: [],
    refusing: [],
    forgotten: [],
  };
  return { ...decision, order: { kind: 'forbidden', ...causes } };
}

/** For a diagnosis that does not look at the Raft state, and so includes no start. */
export const NOT_EXAMINED: StartDecision = {
  order: { kind: 'together' },
  nodes: [],
  suspects: [],
  leftovers: [],
  omittedGroups: [],
  newGroups: [],
  findings: [],
};

export interface StartFacts extends LogFacts {
  /** The nodes whose log directories were supplied. */
  readonly nodes: readonly string[];
  /** Replica nodes that were not supplied. A later diagnosis checks them. */
  readonly absent: readonly string[];
  /** Nodes that the operator has declared lost. */
  readonly without: readonly string[];
  /** The nodes that are known or assumed to run, and those that are known to. */
  readonly running: readonly string[];
  readonly seenRunning: ReadonlySet<string>;
  /** At most one per node. `node` is the node that would boot from the directory. */
  readonly directories: readonly RaftNode[];
  /** Nodes that appear to have no Raft state on their volumes. */
  readonly replacedDisks: readonly string[];
  /** Nodes that should have copies but have none, and whose Raft directory was not found. */
  readonly emptyLogs: readonly string[];
  /** Groups that were read from less than a majority, or whose majority may not list a segment on disk. */
  readonly outdatedGroups: readonly string[];
  /** Segments on disk that the supplied metadata lists, but the nodes' own Raft state does not. */
  readonly forgottenSegments: readonly string[];
  /** No node has data, so the nodes may form a new cluster. */
  readonly awaitsFirstBoot?: boolean;
  /** Those of the oldest release that the nodes can run. */
  readonly rules: Pick<ServerRules, 'readmitsMembers'>;
}

export function decideStart(facts: StartFacts): StartDecision {
  const { replacedDisks, emptyLogs, directories } = facts;
  if (facts.awaitsFirstBoot) {
    const nodes = facts.nodes.map((node) => conditionOf(node, facts, []));
    return { ...NOT_EXAMINED, nodes, isFirstBoot: true };
  }

  const cautious = decideOrder({ ...facts, replacedDisks: [...replacedDisks, ...emptyLogs] });
  // An empty log directory is reason enough to start a node last, but not to forbid every start.
  if (cautious.order.kind !== 'forbidden' || directories.length > 0) return cautious;
  const decision = decideOrder(facts);
  return {
    ...decision,
    suspects: nodesIn(decision, 'unchecked').filter((node) => emptyLogs.includes(node)),
  };
}

function decideOrder(facts: StartFacts): StartDecision {
  const directories = facts.directories.filter(({ isReadable }) => isReadable);
  const { groups, faults, conflicts, omittedGroups, newGroups } = compareGroups(directories);
  const nodes = facts.nodes.map((node) => conditionOf(node, facts, faults));
  const usable = nodes.filter(({ state }) => state === 'intact' || state === 'unchecked');
  const first = usable.map(({ node }) => node);
  const later = facts.nodes.filter((node) => !first.includes(node));
  // Running nodes apply entries while their peers are being read.
  const regressions = facts.running.length > 0 ? [] : lostEntries(groups, first);
  const withoutMajority = [
    ...new Set([
      ...groups.flatMap(({ name, voters }) =>
        hasMajority([...first, ...facts.absent], voters) ? [] : name,
      ),
      ...regressions.map(({ group }) => group),
      ...facts.outdatedGroups,
    ]),
  ].sort();
  // Without any member to name the voters, every node counts as one.
  const isOutnumbered =
    groups.length === 0 &&
    later.length > 0 &&
    !hasMajority([...first, ...facts.absent], [...facts.nodes, ...facts.absent, ...facts.without]);
  const unreadable = usable.filter(({ faults }) => faults.length > 0).map(({ node }) => node);
  const refusals = bootRefusals(bootingDirectories(nodes, facts), directories, facts);
  const refusing = refusals.map(({ node }) => node);
  const forgotten = facts.forgottenSegments;
  const obstacles = [withoutMajority, conflicts, unreadable, refusing, forgotten];
  const order: StartOrder =
    isOutnumbered || obstacles.some(({ length }) => length > 0)
      ? { kind: 'forbidden', unreadable, withoutMajority, conflicts, refusing, forgotten }
      : permittedOrder(first, later, groups, facts);
  const leftovers = directories.map(({ node, directory, strayFiles, copies, otherNames }) => ({
    node,
    directory,
    strayFiles,
    copies,
    otherNames,
  }));
  const findings = [
    ...conflicts,
    ...refusals,
    ...regressions.map(({ member }) => member),
    ...nodes.flatMap((node) => node.faults),
    ...leftovers.flatMap(leftoverFindings),
  ].map(plain);
  return { order, nodes, suspects: [], leftovers, omittedGroups, newGroups, findings };
}

/** @param later the nodes without usable Raft state. `first` are a majority of every group. */
function permittedOrder(
  first: readonly string[],
  later: readonly string[],
  groups: readonly GroupState[],
  { rules }: StartFacts,
): StartOrder {
  if (later.length === 0) return { kind: 'together' };
  if (rules.readmitsMembers) return { kind: 'readmit', first, later };

  const stranded = later.filter((node) =>
    groups.some(({ name, voters }) => isVnodeGroup(name) && voters.includes(node)),
  );
  return { kind: 'staged', first, later, stranded };
}

/** A running node of a release without `malachi.cluster` may keep its metadata in memory. */
function bootingDirectories(nodes: readonly NodeCondition[], facts: StartFacts): RaftNode[] {
  const { directories, running, clusterName } = facts;
  return directories.filter(
    ({ node }) =>
      nodes.some((one) => one.node === node && one.state === 'intact') &&
      (clusterName !== null || !running.includes(node)),
  );
}

function conditionOf(
  node: string,
  { directories, replacedDisks, running, seenRunning }: StartFacts,
  groupFaults: readonly NodeFault[],
): NodeCondition {
  const raft = directories.find((one) => one.node === node);
  const isReplaced = replacedDisks.includes(node);
  // A node that is running has Raft state somewhere.
  const withoutState = seenRunning.has(node) ? 'unchecked' : 'missing';
  if (!raft)
    return { node, state: isReplaced ? withoutState : 'unchecked', directory: null, faults: [] };
  const { directory, isReadable, members, absentMembers } = raft;
  // The directory is often private to the node's user. That only matters before a start.
  if (!isReadable)
    return {
      node,
      state: 'unchecked',
      directory,
      faults: running.includes(node) ? [] : raft.faults.map(plain),
    };
  const faults = [...raft.faults, ...groupFaults.filter((fault) => fault.node === node)].map(plain);
  if (faults.length > 0) return { node, state: 'damaged', directory, faults };
  const isEmpty = members.length + absentMembers.length === 0;
  // State that is not on the node's volume may be a backup, which the node would not find.
  const state = isEmpty ? withoutState : isReplaced ? 'unchecked' : 'intact';
  return { node, state, directory, faults };
}

const plain = ({ path, message }: RaftFault): RaftFault => ({ path, message });

/** Finds the applied entries that the `starting` nodes could overwrite by electing a leader without them. */
function lostEntries(groups: readonly GroupState[], starting: readonly string[]) {
  return groups.flatMap(({ name, voters, lacking }) =>
    lacking.flatMap(({ member, nodes }) => {
      const electors = nodes.filter((node) => starting.includes(node));
      return hasMajority(electors, voters) ? { group: name, member } : [];
    }),
  );
}

function leftoverFindings({ node, strayFiles, otherNames }: Leftovers): RaftFault[] {
  return [
    ...strayFiles.map((path) => faultAt(path, 'ra cannot start beside this macOS metadata file')),
    ...otherNames.map((path) =>
      faultAt(
        path,
        `the volume was also started under this name, but only ${node} has the metadata`,
      ),
    ),
  ];
}

/** The faults of some Raft directories, without regard to the nodes that would boot from them. */
export function raftFindingsOf(directories: readonly RaftNode[]): RaftFault[] {
  return [
    ...directories.flatMap(({ faults }) => faults),
    ...compareGroups(directories).faults,
    ...directories.flatMap(leftoverFindings),
  ].map(plain);
}

/** Whether the Raft state needs no action, so that the segments alone decide about a start. */
export function isRaftHealthy({ order, findings }: StartDecision): boolean {
  return order.kind === 'together' && findings.length === 0;
}

export function nodesIn({ nodes }: StartDecision, state: RaftCondition): string[] {
  return nodes.filter((node) => node.state === state).map(({ node }) => node);
}

/** The nodes without usable Raft state, if their peers can supply it. */
export function laterNodes({ order }: StartDecision): readonly string[] {
  return 'later' in order ? order.later : [];
}

export function strandedNodes({ order }: StartDecision): readonly string[] {
  return order.kind === 'staged' ? order.stranded : [];
}
