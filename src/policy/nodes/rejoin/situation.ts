/*
 * The one decision on which nodes keep running. The steps follow from the situation, and the next command, the
 * headline and the exit code follow from the steps.
 */
import { hasMajority } from '../../../basics/majority.js';

type Activity = 'running' | 'stopped' | 'unknown';

/** By node. */
export type Activities = ReadonlyMap<string, Activity>;

export interface SituationFacts {
  /** The nodes whose volumes were read. */
  readonly activities: Activities;
  /** The nodes that were not seen running, but whose copies grew during the scan. */
  readonly writers: readonly string[];
  /** The nodes whose Raft WAL is on a local file system. Any other node can look stopped while it runs. */
  readonly withLocalWal: readonly string[];
  /** The nodes that were read neither as root nor as the node's user. */
  readonly unprivileged: readonly string[];
  /** The nodes that lack a Raft entry which a peer has applied, even on a reread. */
  readonly behind: readonly string[];
  /** The nodes in any replica set. */
  readonly replicas: readonly string[];
  /** The replica set of each active segment. */
  readonly activeSets: readonly (readonly string[])[];
  /** The voters of each Raft group. */
  readonly groups: readonly (readonly string[])[];
  /** The nodes' own Raft state. `partial`: only some segments were selected, or inventory files were given. */
  readonly evidence: 'majority' | 'minority' | 'absent' | 'unknown_rules' | 'partial';
  readonly hasFailedHost: boolean;
  /** `--running` and `--without`. */
  readonly assumesRunning: boolean;
  readonly without: readonly string[];
}

/** What the scan has found on the running nodes. */
export interface RunningFaults {
  /** The nodes whose faulty copies their peers can replace, and `null` for each segment that needs more than that. */
  readonly segments: readonly (string | null)[];
  /** The nodes with damaged Raft state. */
  readonly raft: readonly string[];
  /** The primaries that have records which no follower has. The failover after their stop would discard those. */
  readonly soleHolders: readonly string[];
  /** The nodes that cannot commit, because their volumes take no writes. */
  readonly unwritable: readonly string[];
  /** If every fault is an overrun, the replicas of those segments. The server trims a copy only while all of them answer. */
  readonly trimmers: readonly string[];
  /** Some copy must change, if only on a stopped node. */
  readonly needsRepair: boolean;
  /** The supplied metadata differs from the Raft state, so it can show false faults and hide real ones. */
  readonly hasStaleMetadata: boolean;
}

export const NO_FAULTS: RunningFaults = {
  segments: [],
  raft: [],
  soleHolders: [],
  unwritable: [],
  trimmers: [],
  needsRepair: false,
  hasStaleMetadata: false,
};

interface NodeStates {
  /** Seen or assumed to run. */
  readonly running: readonly string[];
  readonly stopped: readonly string[];
  readonly unobserved: readonly string[];
  /** The nodes that keep the cluster from being healthy just by being stopped. */
  readonly down: readonly string[];
}

export type ServingPeers = Pick<NodeStates, 'running' | 'stopped'>;

/** Why the cluster is not known to serve. */
export type OfflineReason =
  'partial' | 'no_raft_state' | 'unknown_rules' | 'none_running' | 'no_majority';

/** Why stopping one node of a running cluster is not enough. */
export type StopReason =
  'no_source' | 'several_nodes' | 'last_majority' | 'sole_holder' | 'assumed';

/**
 * - `offline`: the rules for a stopped cluster apply, and no running node's copy must change
 * - `unread`, `unobserved`: a majority may be serving, so the state of `nodes` must be found out first
 * - `unwritable`: the majority would survive the stop of the faulty node if `nodes` could write
 * - `behind`: `nodes` do not keep up with the Raft log, and must return before any other node stops
 * - `serving`: a majority runs, and each stopped node gets a verdict
 * - `all_running`: no node has to stop
 * - `stale_metadata`: the faults must first be confirmed with the nodes' own Raft state
 */
type Row =
  | { readonly kind: 'offline'; readonly reason: OfflineReason }
  | {
      readonly kind: 'unread' | 'unobserved' | 'unwritable' | 'behind';
      readonly nodes: readonly string[];
    }
  | { readonly kind: 'serving' | 'all_running' | 'stale_metadata' }
  | { readonly kind: 'stop_one'; readonly node: string }
  | { readonly kind: 'stop_all'; readonly reason: OfflineReason | StopReason };

export type Situation = NodeStates &
  Row & {
    /** The running nodes that do not keep up with the Raft log. They hang, are cut off, or have just started. */
    readonly behind: readonly string[];
    /** Those of them that the server needs for a failover or a trim. If there are any, waiting is pointless. */
    readonly awaited: readonly string[];
  };

/** @param faults unknown until the copies are read. They decide only whether to stop a node. */
export function situationOf(facts: SituationFacts, faults = NO_FAULTS): Situation {
  const states = statesOf(facts);
  const behind = facts.behind.filter(
    (node) => states.running.includes(node) && !isSeenClosed(node, facts),
  );
  const row = rowOf(states, facts, faults);
  const { first, awaited } = relianceOf(row, states, { ...facts, behind }, faults);
  const decided: Row = first.length > 0 ? { kind: 'behind', nodes: first } : row;
  return { ...states, behind, awaited, ...decided };
}

/**
 * No stop and no wait may rely on a node that is behind. A hung node keeps its files open, so `rowOf` counts it as
 * running, but it commits, stores and trims nothing. Example: while n3 is frozen, stopping n1 ends all writes.
 *
 * @returns the nodes that must return `first`, instead of the row's stop, and those that a wait would need.
 */
function relianceOf(
  row: Row,
  { running, stopped }: NodeStates,
  facts: SituationFacts,
  { segments, raft, soleHolders, unwritable, trimmers }: RunningFaults,
): Record<'first' | 'awaited', readonly string[]> {
  const faulty = running.filter((node) => segments.includes(node) || raft.includes(node));
  const writable = running.filter((node) => !unwritable.includes(node));
  const awaited = facts.behind.filter((node) => trimmers.includes(node));
  switch (row.kind) {
    case 'serving':
      // The verdicts stand, because a start can restore the majority.
      return { first: [], awaited: neededWithout(stopped, writable, facts) };
    case 'stop_one':
    case 'all_running':
      return { first: neededWithout(faulty, writable, facts), awaited };
    case 'stop_all': {
      // A primary that hangs in a write has an overrun. If that counted, a fault on any peer would stop the cluster.
      const causes = facts.behind.filter((node) => faulty.includes(node) || awaited.includes(node));
      // Only a full stop prevents the failover that would discard a sole holder's records.
      const first = except(causes, soleHolders).filter((node) =>
        canCommit(except(running, [node]), facts),
      );
      return { first: isServingStop(row) ? first : [], awaited };
    }
    case 'offline':
    case 'unread':
    case 'unobserved':
    case 'unwritable':
    case 'behind':
    case 'stale_metadata':
      return { first: [], awaited: [] };
  }
}

/**
 * Lists the nodes that are behind, and that a majority needs while `absent` are stopped. The Raft majority is not
 * enough. Example: of five nodes, n2 stops while n3 hangs. A segment on n1, n2 and n3 can neither grow nor fail over.
 */
function neededWithout(
  absent: readonly string[],
  writable: readonly string[],
  { groups, activeSets, behind }: SituationFacts,
): string[] {
  if (absent.length === 0 || behind.length === 0) return [];
  const remaining = except(writable, absent);
  const working = except(remaining, behind);
  const reduced = activeSets.filter((set) =>
    except(set, behind).some((one) => absent.includes(one)),
  );
  const stalled = [...groups, ...reduced].filter((set) => !hasMajority(working, set)).flat();
  return remaining.filter((node) => behind.includes(node) && stalled.includes(node));
}

/** Whether the row stops nodes of a serving cluster, although their peers can replace each faulty copy. */
export function isServingStop(row: Row): boolean {
  if (row.kind !== 'stop_all') return row.kind === 'stop_one';
  return ['several_nodes', 'last_majority', 'sole_holder'].includes(row.reason);
}

function except(nodes: readonly string[], others: readonly string[]): string[] {
  return nodes.filter((node) => !others.includes(node));
}

/** With `--running`, such a volume is a copy. Copies are taken at different times, so their Raft logs differ. */
function isSeenClosed(
  node: string,
  { activities, withLocalWal, writers }: SituationFacts,
): boolean {
  return (
    activities.get(node) === 'stopped' && withLocalWal.includes(node) && !writers.includes(node)
  );
}

function statesOf(facts: SituationFacts): NodeStates {
  const { activities, writers, withLocalWal, evidence, assumesRunning } = facts;
  const activityOf = (node: string, seen: Activity): Activity => {
    if (writers.includes(node)) return 'running';
    // One node has written unseen, as from another machine. An idle node may run in the same way.
    return seen === 'stopped' && writers.length > 0 && !withLocalWal.includes(node)
      ? 'unknown'
      : seen;
  };
  const current = new Map([...activities].map(([node, seen]) => [node, activityOf(node, seen)]));
  const running = nodesThatAre('running', current);
  const stopped = nodesThatAre('stopped', current);
  const unobserved = nodesThatAre('unknown', current);
  const closed = stopped.filter((node) => withLocalWal.includes(node) && evidence !== 'partial');
  if (assumesRunning) {
    // Without a peer that is seen running, the volumes may be copies of a running cluster.
    const down = running.length > 0 ? closed : [];
    const others = [...activities.keys()].filter((node) => !down.includes(node));
    return { running: others, stopped: down, unobserved: [], down };
  }
  // Example: a login without privileges sees that n3 has no process, but not what n1 and n2 have open. If they
  // serve, starting n3 can cancel a failover.
  const isInDoubt = unobserved.length + writers.length > 0 && mayServe(stopped, facts);
  return { running, stopped, unobserved, down: isInDoubt ? closed : [] };
}

/** The first row that fits decides. */
function rowOf(states: NodeStates, facts: SituationFacts, faults: RunningFaults): Row {
  const { running, stopped, unobserved, down } = states;
  const { evidence } = facts;
  const offline = (reason: OfflineReason): Row =>
    faults.segments.length > 0 ? { kind: 'stop_all', reason } : { kind: 'offline', reason };
  if (evidence === 'partial') return offline('partial');
  // An idle node has only its Raft WAL open, so without the Raft directories it looks stopped.
  if (evidence === 'absent') return offline('no_raft_state');
  if (running.length === 0) {
    // If privileges cannot reveal the peers, withholding the repair would leave no way on.
    const canFindOut = down.length > 0 && hiddenByPrivileges(facts).length > 0;
    return canFindOut ? { kind: 'unobserved', nodes: unobserved } : offline('none_running');
  }
  if (!mayServe(stopped, facts))
    return faults.needsRepair
      ? { kind: 'stop_all', reason: 'no_majority' }
      : offline('no_majority');
  const unread = unreadNodes(states, facts, faults);
  if (unread.length > 0 || facts.hasFailedHost) return { kind: 'unread', nodes: unread };
  // A verdict needs peers that are seen running before and after the scan. `--running` or a write does not show that.
  const unseen = [...unobserved, ...(stopped.length > 0 ? unseenAmong(running, facts) : [])];
  if (unseen.length > 0) return { kind: 'unobserved', nodes: unseen };
  if (evidence === 'minority') return offline('no_raft_state');
  if (evidence === 'unknown_rules') return offline('unknown_rules');
  // A peer's fault waits until the stopped nodes are back, because a further stop could end the majority.
  return stopped.length > 0 ? { kind: 'serving' } : rowOfFaults(running, facts, faults);
}

/** A voter without replicas has no record to check, so it is needed only if the majority depends on it. */
function unreadNodes(
  { running, stopped }: NodeStates,
  facts: SituationFacts,
  faults: RunningFaults,
): string[] {
  const { activities, replicas, groups, without } = facts;
  const intact = running.filter((node) => stopped.length > 0 || !faults.segments.includes(node));
  const isDecided = canCommit(intact, facts) || stopped.length + faults.segments.length === 0;
  const needed = new Set([...replicas, ...(isDecided ? [] : groups.flat())]);
  return [...needed].filter((node) => !activities.has(node) && !without.includes(node)).sort();
}

function rowOfFaults(
  running: readonly string[],
  facts: SituationFacts,
  { segments, raft, soleHolders, unwritable, hasStaleMetadata }: RunningFaults,
): Row {
  const stopAll = (reason: StopReason): Row => ({ kind: 'stop_all', reason });
  const faulty = new Set([...segments, ...raft]);
  const [node] = faulty;
  if (node === undefined) return { kind: 'all_running' };
  // Stale metadata can also hide a danger, such as a new segment whose records only the faulty node has.
  if (hasStaleMetadata) return { kind: 'stale_metadata' };
  if (node === null || faulty.has(null)) return stopAll('no_source');
  if (faulty.size > 1 && segments.length > 0) return stopAll('several_nodes');
  const peers = running.filter((one) => !faulty.has(one));
  if (!canCommit(peers, facts)) return stopAll('last_majority');
  const blocked = peers.filter((one) => unwritable.includes(one));
  const writable = peers.filter((one) => !blocked.includes(one));
  if (!canCommit(writable, facts)) return { kind: 'unwritable', nodes: blocked };
  if (soleHolders.some((one) => faulty.has(one))) return stopAll('sole_holder');
  // The steps for damaged Raft state restart each such node, and need no verdict on its copies.
  if (faulty.size > 1) return { kind: 'all_running' };
  // A peer that is only assumed to run may be down, and the stop would then end the majority.
  const hidden = hiddenByPrivileges(facts);
  if (hidden.length > 0) return { kind: 'unobserved', nodes: hidden };
  const hasJustStarted = (one: string): boolean =>
    facts.writers.includes(one) && facts.withLocalWal.includes(one);
  if (unseenAmong(running, facts).every(hasJustStarted)) return { kind: 'stop_one', node };
  return segments.length > 0 ? stopAll('assumed') : { kind: 'all_running' };
}

/** The nodes that root could observe, although this user cannot. */
export function hiddenByPrivileges({ activities, unprivileged }: SituationFacts): string[] {
  return nodesThatAre('unknown', activities).filter((node) => unprivileged.includes(node));
}

function unseenAmong(running: readonly string[], { activities }: SituationFacts): string[] {
  return running.filter((node) => activities.get(node) !== 'running');
}

function canCommit(nodes: readonly string[], { groups }: SituationFacts): boolean {
  return groups.every((voters) => hasMajority(nodes, voters));
}

/** Whether the nodes that are neither stopped nor lost are a majority. */
function mayServe(stopped: readonly string[], facts: SituationFacts): boolean {
  const gone = [...stopped, ...facts.without];
  const others = facts.groups.flat().filter((node) => !gone.includes(node));
  return others.length > 0 && canCommit(others, facts);
}

/** Whether the advice is that for a cluster that keeps serving. */
export function mayBeServing({ kind }: Situation): boolean {
  return kind !== 'offline' && kind !== 'stop_all';
}

export function nodesThatAre(activity: Activity, activities: Activities): string[] {
  return [...activities.keys()].filter((node) => activities.get(node) === activity);
}
