/* Chooses the remedy for metadata that is in doubt. One cause gets one remedy, which remedy-text.ts words. */
import type { ClusterFiles } from './cluster-files.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { MetadataCheck } from './check-metadata.js';
import type { NewerSource } from './compare-age.js';
import { ownEntryOf, raftStanding, type OwnState } from './contradictions.js';
import {
  dependsOnUnknownRules,
  doubtsSeal,
  isMajorityReason,
  MAJORITY_REASONS,
  mayBeRefreshed,
  STALENESS_TEXT,
  UNKNOWN_RULES_TEXT,
  type Doubt,
} from './staleness.js';

const CHECK_SEALED_AT =
  'If the snapshot was written by hand, copy sealed_at from the cluster, in milliseconds since 1970';
const SEALED_BY_OPERATOR =
  'An operator sealed the segment without a quorum. Once you confirm the seal, settle backs up those records and prints the command that exports them';
const INCLUDE_PEERS =
  "A producer's fast clock can also cause this. A peer's copy then confirms the seal, so include the other replicas";

/**
 * How to get past a refusal.
 *
 * - `own_state`: use the nodes' Raft state, which is newer than the supplied metadata
 * - `overrule`: the same, or else enforce the supplied metadata against that state
 * - `salvage`: salvage the Raft state, which itself has the doubted seal
 * - `diagnose`: the Raft state is older than the files, so a start could delete segments
 * - `refresh`: fetch a newer snapshot
 * - `all_raft`, `upgrade`: the replay needs more Raft directories, or newer rules
 * - a `MajorityReason`: rule out its harmless cause, and then confirm the seal
 */
export const WAYS_OUT = [
  'own_state',
  'overrule',
  'salvage',
  'diagnose',
  'refresh',
  'all_raft',
  'upgrade',
  ...MAJORITY_REASONS,
] as const;

export type WayOut = (typeof WAYS_OUT)[number];

export interface RefusalAdvice {
  readonly segment: string;
  readonly finding: string;
  readonly wayOut: WayOut;
  /** The harmless causes to rule out first. */
  readonly hint?: string;
  /** The copy of a replica that was not read may clear the doubt. */
  readonly needsPeer?: true;
  /** The nodes to ask for a snapshot, best first. */
  readonly nodes?: readonly string[];
  /** Only other metadata can help, so the remedies `diagnose` and `refresh` do not offer `--trust-metadata`. */
  readonly isOutdated?: boolean;
  /** The files question the seal itself, so trusting the metadata can truncate acknowledged records. */
  readonly isSealInDoubt?: true;
}

export interface MetadataSources {
  /** The supplied metadata; `null` if there is none. */
  readonly snapshot: Snapshot | null;
  readonly own: OwnState;
  /** Set together with `snapshot`. */
  readonly check: MetadataCheck | null;
  /** Compares `snapshot` with the Raft majority on the volumes; `null` without either. */
  readonly newerSource: () => NewerSource | null;
  readonly files?: ClusterFiles;
}

/** @param peers the nodes of a saved batch. */
export function adviceAbout(
  segment: string,
  doubt: Doubt,
  sources: MetadataSources,
  peers: readonly string[] = [],
): RefusalAdvice {
  const { snapshot, check, files } = sources;
  const givenNodes = files ? nodesRead(segment, files) : [];
  const remedy = wayOutOf(segment, doubt, sources);
  const mayBeMistyped = doubt.restsOnSealedAt && !isRaftState(snapshot) && remedy !== 'own_state';
  // A producer's fast clock looks like a reused name until a peer confirms the seal. An unread peer justifies no alarm.
  const awaitsPeer = doubt.reason === 'reused' && hasUnreadReplica(segment, sources, peers);
  const needsPeer = awaitsPeer && doubt.restsOnTimestamps;

  // A salvage replaces the Raft state of every node, so it waits until the peers have failed to confirm the seal.
  const defersSalvage = remedy === 'salvage' && needsPeer;

  const hints: string[] = [];
  if (needsPeer) hints.push(INCLUDE_PEERS);
  if (mayBeMistyped) hints.push(CHECK_SEALED_AT);
  if (doubt.isOperatorSeal) hints.push(SEALED_BY_OPERATOR);

  return {
    segment,
    finding: `${segment} ${findingOf(segment, doubt, snapshot)}`,
    wayOut: defersSalvage ? 'diagnose' : remedy,
    nodes: stoppedNodeLast([...nodesToAsk(segment, snapshot), ...peers], givenNodes),
    isOutdated: check?.lacksAcknowledgedSegment() === true,
    ...(doubtsSeal(doubt.reason) && (!awaitsPeer || defersSalvage) && { isSealInDoubt: true }),
    ...(needsPeer && { needsPeer }),
    ...(hints.length > 0 && { hint: hints.join('. ') }),
  };
}

/** @param peers the nodes of a saved batch, which stand for the replicas if there is no metadata. */
function hasUnreadReplica(
  segment: string,
  { snapshot, files }: MetadataSources,
  peers: readonly string[],
): boolean {
  if (!files) return false;
  const read = nodesRead(segment, files);
  const replicas = snapshot?.byName.get(segment)?.replicaSet ?? peers;
  return replicas.some((node) => !read.includes(node));
}

/** Orders the nodes to ask for a snapshot. A node that is given alone is the stopped one, so it cannot supply one. */
export function stoppedNodeLast(
  nodes: readonly string[],
  givenNodes: readonly string[],
): readonly string[] {
  const [given, another] = givenNodes;
  if (given === undefined || another !== undefined) return nodes;
  return [...nodes.filter((node) => node !== given), ...nodes.filter((node) => node === given)];
}

/** The given nodes, with or without a copy of the segment. */
function nodesRead(segment: string, files: ClusterFiles): string[] {
  const holders = files.copiesOf(segment).map(({ node }) => node);
  return [...holders, ...files.missingOn(segment), ...files.emptyNodes];
}

/**
 * The advice for a finding that newer metadata would resolve. Whether nothing else can resolve it depends on the
 * finding, so each caller states `isOutdated`.
 */
export function adviceToUpdate(
  segment: string,
  finding: string,
  sources: MetadataSources,
  known: { readonly isOutdated: boolean; readonly nodes?: readonly string[] },
): RefusalAdvice {
  const { isOutdated, nodes = nodesToAsk(segment, sources.snapshot) } = known;
  return { segment, finding, wayOut: wayToNewerMetadata(segment, sources), nodes, isOutdated };
}

/** The advice for a finding that the nodes' Raft state explains. A minority may lack other seals, so it replaces no snapshot. */
export function adviceFromOwnState(
  segment: string,
  finding: string,
  { snapshot, own }: Pick<MetadataSources, 'snapshot' | 'own'>,
): RefusalAdvice {
  const wayOut = own.kind === 'majority' ? 'own_state' : 'refresh';
  return { segment, finding, wayOut, nodes: nodesToAsk(segment, snapshot), isOutdated: true };
}

function findingOf(
  segment: string,
  { reason, detail, isProven }: Doubt,
  snapshot: Snapshot | null,
): string {
  if (reason === 'uncertain')
    return `${dependsOnUnknownRules([segment], snapshot) ? UNKNOWN_RULES_TEXT : STALENESS_TEXT.uncertain}, so it is not changed`;
  if (isProven) return 'has expired since the metadata was saved';
  const doubt = reason === 'contradicted' ? 'is not changed' : STALENESS_TEXT[reason];
  return detail ? `${doubt}: ${detail}` : doubt;
}

/**
 * A newer Raft majority answers every doubt, even about a segment that it lists unchanged. Example: r3 has split
 * since the snapshot, which questions the active segments of r2 and r4 too. A refresh would need a running node,
 * and trusting the snapshot would hide the overrun in r3.
 */
function wayOutOf(segment: string, { reason, isProven }: Doubt, sources: MetadataSources): WayOut {
  const { snapshot, own } = sources;
  if (mayBeRefreshed(reason) && (isProven || sources.newerSource() === 'raft')) return 'own_state';

  // A correct seal can be exceeded too, so that is no reason to salvage the Raft state.
  if (isMajorityReason(reason)) return reason;

  if (reason === 'uncertain')
    return dependsOnUnknownRules([segment], snapshot) ? 'upgrade' : 'all_raft';
  if (reason === 'contradicted') return 'overrule';

  const standing = raftStanding(segment, snapshot?.byName.get(segment), own);
  if (standing === 'superseded') return 'own_state';
  if (standing === 'same' && doubtsSeal(reason)) return 'salvage';
  return wayToNewerMetadata(segment, sources);
}

/** A refresh needs a running node. If the outdated metadata is the nodes' Raft state, none may start. */
function wayToNewerMetadata(
  segment: string,
  { snapshot, own, newerSource }: MetadataSources,
): WayOut {
  const newer = newerSource();
  if (newer === 'raft' || (newer === 'unknown' && ownEntryOf(segment, own))) return 'own_state';
  return isRaftState(snapshot) ? 'diagnose' : 'refresh';
}

/** A replayed Raft state sets `isCurrent`. So does a file that was saved from an incomplete one. */
function isRaftState(snapshot: Snapshot | null): boolean {
  return snapshot?.isCurrent !== undefined;
}

/** The followers come first, because after a failover the old primary is probably down. */
function nodesToAsk(segment: string, snapshot: Snapshot | null): string[] {
  const followers = snapshot?.byName.get(segment)?.replicaSet.slice(1) ?? [];
  return [...followers, ...(snapshot?.nodes ?? [])];
}

/** Groups the refusals that one remedy resolves. If any needs `refresh`, that replaces `own_state`, `overrule` and `upgrade`. */
export function groupByRemedy(refusals: readonly RefusalAdvice[]): Map<WayOut, RefusalAdvice[]> {
  const needsSnapshot = refusals.some(({ wayOut }) => wayOut === 'refresh');
  return Map.groupBy(refusals, ({ wayOut }) => {
    const remedy = wayOut === 'overrule' ? 'own_state' : wayOut;
    return needsSnapshot && (remedy === 'own_state' || remedy === 'upgrade') ? 'refresh' : remedy;
  });
}

/** Whether a refusal mentions `--trust-metadata` as an alternative to its remedy. */
export function offersTrust({ wayOut, isOutdated }: RefusalAdvice): boolean {
  // These offers are marked as data loss, and ignore `isOutdated`.
  if (wayOut === 'overrule' || wayOut === 'salvage' || isMajorityReason(wayOut)) return true;
  // These remedies assume that the metadata is old. Trust is an alternative only while it may still be current.
  if (wayOut === 'diagnose' || wayOut === 'refresh') return !isOutdated;
  return false;
}

/** The refusals in one group of `groupByRemedy` for which a terminal offers `--trust-metadata`. */
export function refusalsToTrust(remedy: WayOut, group: readonly RefusalAdvice[]): RefusalAdvice[] {
  // Trusting the metadata would not resolve the refusals that `refresh` has replaced.
  if (remedy === 'refresh' && group.some(({ wayOut }) => wayOut !== 'refresh')) return [];
  return group.filter(offersTrust);
}
