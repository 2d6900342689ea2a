import type { NewerSource } from '../metadata/compare-age.js';
import type { StalenessReason } from '../metadata/staleness.js';

export interface SourceFacts {
  /** `null` if the nodes' own state has no majority, or cannot be compared with the supplied metadata. */
  readonly newer: NewerSource | null;
  readonly isOwnComplete: boolean;
  /** The files of some segment do not fit the supplied metadata. */
  readonly isQuestioned: boolean;
  readonly doubts: ReadonlySet<StalenessReason>;
  /** Some segment needs attention. */
  readonly hasFindings: boolean;
  /** The nodes' Raft state shows a finding that the supplied metadata does not. */
  readonly hidesFindings: boolean;
}

/** Whether the Raft state of stopped nodes should replace the supplied metadata. */
export function prefersOwnState(facts: SourceFacts): boolean {
  const { newer, doubts } = facts;
  if (facts.hidesFindings || doubts.has('contradicted')) return true;
  // Only a saved file can have these doubts. Complete Raft state resolves them, even with identical entries.
  if (newer === 'neither')
    return facts.isOwnComplete && (doubts.has('expired') || doubts.has('reused'));
  return newer === 'raft' ? facts.hasFindings : newer !== null && facts.isQuestioned;
}
