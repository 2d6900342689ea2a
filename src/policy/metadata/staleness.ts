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
}

export const TRUST_FLAG = '--trust-metadata';

export const OMIT_METADATA =
  'Run the command again without --metadata and --ra-dir, or their keys in a cluster file';

/** Each text follows the name of one or more segments. */
export const STALENESS_TEXT: Readonly<Record<StalenessReason, string>> = {
  rolled: 'may have been sealed since the metadata was saved (a newer segment exists on disk)',
  fenced:
    'may have been sealed since the metadata was saved (at least half the replicas are fenced at one offset)',
  expired:
    'may have expired since the metadata was saved (oldest in the range, and missing on most or all replicas)',
  reused:
    'may have been deleted and recreated since the metadata was saved (the first record is newer than the seal)',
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

export function refusalText(
  segment: string,
  { reason, detail }: Doubt,
  snapshot: Snapshot | null,
  standing: RaftStanding = 'unknown',
): string {
  if (reason === 'uncertain' && dependsOnUnknownRules([segment], snapshot))
    return (
      `${segment} ${UNKNOWN_RULES_TEXT}, so it is not changed. ` +
      `Upgrade malachi, or fetch the metadata from a running node with ${FETCH_COMMAND}`
    );
  if (reason === 'uncertain')
    return `${segment} ${STALENESS_TEXT.uncertain}, so it is not changed. Run "malachi diagnose" with the Raft directories of all nodes`;
  const doubt = reason === 'contradicted' ? 'is not changed' : STALENESS_TEXT[reason];
  const finding = `${segment} ${doubt}${detail ? `: ${detail}` : ''}`;
  const override = `${TRUST_FLAG} ${segment}`;
  if (reason !== 'contradicted' && standing === 'superseded') return `${finding}. ${OMIT_METADATA}`;
  if (standing === 'same' && doubtsSeal(reason))
    return (
      `${finding}. The nodes' Raft state has this seal, and may be an old backup. To keep the records, run ` +
      `"malachi diagnose" on the same volumes with --plan-out plan.json --salvage-raft. DATA LOSS: to enforce the seal, add ${override}`
    );
  if (reason !== 'contradicted')
    return `${finding}. Refresh the metadata with ${FETCH_COMMAND}. If the metadata is current, add ${override}`;
  const options = snapshot ? '--metadata and --ra-dir, and their keys in a cluster file' : '--plan';
  return `${finding}. To use the Raft state, omit ${options}. DATA LOSS: to overrule it, add ${override}`;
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
