import type { NewerSource } from '../../metadata/compare-age.js';
import type { StalenessReason } from '../../metadata/staleness.js';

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

/**
 * Whether the Raft state of stopped nodes should replace the supplied metadata. The nodes boot from that
 * state, so it wins if it contradicts the supplied metadata, or shows a finding that the metadata hides.
 * The state of a majority also wins if it is newer and there is any finding, or if the files put the
 * supplied metadata in doubt and the state differs from it or resolves the doubt.
 */
export function prefersOwnState(facts: SourceFacts): boolean {
  const { newer, doubts } = facts;
  if (facts.hidesFindings || doubts.has('contradicted')) return true;
  // Only a saved file can have these doubts. Complete Raft state resolves them, even with identical entries.
  if (newer === 'neither')
    return facts.isOwnComplete && (doubts.has('expired') || doubts.has('reused'));
  return newer === 'raft' ? facts.hasFindings : newer !== null && facts.isQuestioned;
}
