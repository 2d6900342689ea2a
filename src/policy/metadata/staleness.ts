import type { RaftFacts } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { FETCH_COMMAND } from '../common/command-call.js';

/** Why the metadata entry of a segment may be stale. */
export type StalenessReason =
  | 'rolled'
  | 'fenced'
  | 'expired'
  | 'reused'
  | 'unowned'
  | 'exceeded'
  | 'uncertain'
  | 'contradicted';

export interface Doubt {
  readonly reason: StalenessReason;
  /** A clause with the conflicting numbers and their sources. */
  readonly detail?: string;
  /** For `expired`: a Raft majority has committed the deletion. */
  readonly isProven?: boolean;
  /** For `reused`: a wrong `sealed_at` would raise the same doubt. */
  readonly restsOnSealedAt?: true;
}

export const TRUST_FLAG = '--trust-metadata';

export const OMIT_METADATA =
  'Run the command again without --metadata and --ra-dir, or their keys in a cluster file';

export const CHECK_SEALED_AT =
  'If the snapshot was written by hand, copy sealed_at from the cluster, in milliseconds since 1970';

/** Each text follows the name of one or more segments. */
export const STALENESS_TEXT: Readonly<Record<StalenessReason, string>> = {
  rolled: 'may have been sealed since the metadata was saved (a newer segment exists on disk)',
  fenced:
    'may have been sealed since the metadata was saved (at least half the replicas are fenced)',
  expired:
    'may have expired since the metadata was saved (oldest in the range, and missing on most or all replicas)',
  reused:
    'may have been deleted and recreated since the metadata was saved (its records look newer than the seal)',
  uncertain: 'may be recorded differently after a restart (the Raft state is uncertain)',
  contradicted:
    "may have another length or other replicas (the nodes' own Raft state differs from the metadata)",
  exceeded: 'may have a wrong sealed length (every replica has more records)',
  unowned:
    'may have a wrong sealed length (the metadata assigns the following offsets to no segment)',
};

/** Follows the name of one or more segments. */
export const UNKNOWN_RULES_TEXT =
  'may be recorded differently by the nodes (the Raft log has commands that this malachi cannot replay exactly)';

/**
 * Whether the replay cannot determine the metadata of these segments, however many Raft directories
 * it reads. An unlisted segment may have been created by an unknown command.
 */
export function dependsOnUnknownRules(
  names: readonly string[],
  snapshot: Snapshot | null,
): boolean {
  if (!snapshot || names.length === 0) return false;
  const listed = names.flatMap((name) => snapshot.byName.get(name) ?? []);
  const isAffected = ({ uncertain }: RaftFacts): boolean => uncertain === 'unknown_rules';
  return listed.length > 0 ? listed.every(isAffected) : snapshot.segments.some(isAffected);
}

/** Whether `--trust-metadata` overrides the doubts about a segment. It never does if the entry is uncertain. */
export function isTrusted(
  segment: string,
  trusted: readonly string[],
  snapshot: Snapshot | null,
): boolean {
  return trusted.includes(segment) && !snapshot?.byName.get(segment)?.uncertain;
}

/** How a Raft majority lists a claimed segment. */
export type RaftStanding = 'same' | 'superseded' | 'unknown';

/** Whether the files question the seal itself. If the nodes' Raft state has that seal, no refresh can help. */
export function doubtsSeal(reason: StalenessReason): boolean {
  return reason === 'exceeded' || reason === 'unowned' || reason === 'reused';
}

/**
 * How to get past a refusal.
 *
 * - `own_state`: use the nodes' Raft state, which is newer than the supplied metadata
 * - `overrule`: the same, or else enforce the supplied metadata against that state
 * - `salvage`: the Raft state itself has the doubted seal
 * - `diagnose`: the Raft state is older than the files, so a start could delete segments
 * - `refresh`: fetch a newer snapshot
 * - `all_raft`, `upgrade`: the replay needs more Raft directories, or newer rules
 */
export type WayOut =
  'own_state' | 'overrule' | 'salvage' | 'diagnose' | 'refresh' | 'all_raft' | 'upgrade';

export interface RefusalAdvice {
  readonly segment: string;
  readonly finding: string;
  readonly wayOut: WayOut;
  /** A mistake to rule out first. */
  readonly hint?: string;
}

export function adviceAbout(
  segment: string,
  { reason, detail, isProven, restsOnSealedAt }: Doubt,
  snapshot: Snapshot | null,
  standing: RaftStanding = 'unknown',
): RefusalAdvice {
  if (reason === 'uncertain') {
    const needsUpgrade = dependsOnUnknownRules([segment], snapshot);
    const finding = `${segment} ${needsUpgrade ? UNKNOWN_RULES_TEXT : STALENESS_TEXT.uncertain}, so it is not changed`;
    return { segment, finding, wayOut: needsUpgrade ? 'upgrade' : 'all_raft' };
  }
  if (isProven)
    return {
      segment,
      finding: `${segment} has expired since the metadata was saved`,
      wayOut: 'own_state',
    };
  const doubt = reason === 'contradicted' ? 'is not changed' : STALENESS_TEXT[reason];
  const mayBeMistyped = restsOnSealedAt && !isRaftState(snapshot);
  const refusal = {
    segment,
    finding: `${segment} ${doubt}${detail ? `: ${detail}` : ''}`,
    ...(mayBeMistyped && { hint: CHECK_SEALED_AT }),
  };
  if (reason === 'contradicted') return { ...refusal, wayOut: 'overrule' };
  if (standing === 'superseded') return { ...refusal, wayOut: 'own_state' };
  if (standing === 'same' && doubtsSeal(reason)) return { ...refusal, wayOut: 'salvage' };
  return { ...refusal, wayOut: wayToNewerMetadata(snapshot) };
}

/** A refresh needs a running node. If the outdated metadata is the nodes' Raft state, none may start. */
export function wayToNewerMetadata(snapshot: Snapshot | null): 'diagnose' | 'refresh' {
  return isRaftState(snapshot) ? 'diagnose' : 'refresh';
}

function isRaftState(snapshot: Snapshot | null): boolean {
  return snapshot?.isCurrent !== undefined;
}

export const NEWER_METADATA_TEXT = {
  diagnose: 'Start no node, and run "malachi diagnose" on all volumes',
  refresh: `Refresh the metadata with ${FETCH_COMMAND}, but start no node for that unless "malachi diagnose" allows it`,
};

/** The refusal in one line, for JSON and for errors of the library. */
export function refusalText(
  { segment, finding, wayOut, hint }: RefusalAdvice,
  snapshot: Snapshot | null,
): string {
  const override = `${TRUST_FLAG} ${segment}`;
  const options = snapshot ? '--metadata and --ra-dir, and their keys in a cluster file' : '--plan';
  const texts: Record<WayOut, string> = {
    own_state: OMIT_METADATA,
    overrule: `To use the Raft state, omit ${options}. DATA LOSS: to overrule it, add ${override}`,
    salvage:
      `The nodes' Raft state has this seal, and may be an old backup. To keep the records, run ` +
      `"malachi diagnose" on the same volumes with --plan-out plan.json --salvage-raft. DATA LOSS: to enforce the seal, add ${override}`,
    diagnose: `${NEWER_METADATA_TEXT.diagnose}. If the metadata is current, add ${override}`,
    refresh: `${NEWER_METADATA_TEXT.refresh}. If the metadata is current, add ${override}`,
    all_raft: 'Run "malachi diagnose" with the Raft directories of all nodes',
    upgrade: `Upgrade malachi, or fetch the metadata from a running node with ${FETCH_COMMAND}`,
  };
  return [finding, ...(hint ? [hint] : []), texts[wayOut]].join('. ');
}

export function legalHoldText(topic: string): string {
  return `topic ${topic} is under legal hold. Check that changing its files is permitted, and keep the quarantine`;
}

/**
 * Whether only newer metadata can resolve a doubt, so that trusting the metadata is not offered.
 * @param hasNewerSegments whether the disks have segments that were opened after the metadata.
 */
export function requiresNewerMetadata(
  doubt: StalenessReason | undefined,
  hasNewerSegments: boolean,
): boolean {
  return (
    doubt === 'uncertain' || doubt === 'contradicted' || (doubt === 'rolled' && hasNewerSegments)
  );
}
