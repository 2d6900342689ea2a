import type { RaftFacts } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';

/**
 * Why a seal needs the operator's confirmation, although nothing contradicts it. See protected-overruns.ts.
 *
 * - `majority`: a majority exceeds the seal of a snapshot, which may be wrong
 * - `committed_majority`: a majority exceeds a seal that the Raft state has
 * - `unreadable_majority`: a majority may exceed the seal, but a copy is unreadable
 * - `unmounted_majority`: the same, but a log directory is empty
 * - `unread_majority`: the same, but an inventory or a saved batch has only the size or a sample of a copy
 * - `absent_majority`: the same, but a replica was not given
 */
export const MAJORITY_REASONS = [
  'majority',
  'committed_majority',
  'unreadable_majority',
  'unmounted_majority',
  'unread_majority',
  'absent_majority',
] as const;

export type MajorityReason = (typeof MAJORITY_REASONS)[number];

/** A majority that exceeds the seal of a segment. */
export interface SealMajority {
  readonly reason: MajorityReason;
  readonly nodes: readonly string[];
}

/** Whether the operator only has to confirm the seal. Such a refusal casts no doubt on other segments. */
export function isMajorityReason(reason: string | undefined): reason is MajorityReason {
  return MAJORITY_REASONS.some((one) => one === reason);
}

/** Why the metadata entry of a segment may be stale, or must be confirmed. */
export type StalenessReason =
  | MajorityReason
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
  /** For `reused`: a producer's fast clock would raise the same doubt. */
  readonly restsOnTimestamps?: true;
  /** For a majority: an operator has sealed the segment. */
  readonly isOperatorSeal?: boolean;
}

export const TRUST_FLAG = '--trust-metadata';

const ON_MAJORITY = 'may have acknowledged records beyond the seal';

/** Each text follows the name of one or more segments. */
export const STALENESS_TEXT: Readonly<Record<StalenessReason, string>> = {
  majority: `${ON_MAJORITY} (a majority of the replicas exceeds it)`,
  committed_majority: `${ON_MAJORITY} (a majority of the replicas exceeds it)`,
  unreadable_majority: `${ON_MAJORITY} (an unreadable copy could complete a majority)`,
  unmounted_majority: `${ON_MAJORITY} (a volume that is not mounted could complete a majority)`,
  unread_majority: `${ON_MAJORITY} (a copy on another host could complete a majority)`,
  absent_majority: `${ON_MAJORITY} (a replica that was not given could complete a majority)`,
  rolled: 'may have been sealed since the metadata was saved (a newer segment exists on disk)',
  fenced:
    'may have been sealed since the metadata was saved (at least half the replicas are fenced)',
  expired:
    'may have expired since the metadata was saved (oldest in the range or subject to a TTL, and missing on most or all replicas)',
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

export type RefreshableReason = Exclude<StalenessReason, MajorityReason> | 'majority';

/** Whether newer metadata could remove the doubt. */
export function mayBeRefreshed(reason: StalenessReason): reason is RefreshableReason {
  return reason === 'majority' || !isMajorityReason(reason);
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
