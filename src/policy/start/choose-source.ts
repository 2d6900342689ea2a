import type { NewerSource } from '../metadata/compare-age.js';
import type { StalenessReason } from '../metadata/staleness.js';

export interface SourceFacts {
  /** `null` if the nodes' own state has no majority, or cannot be compared with the supplied metadata. */
  readonly newer: NewerSource | null;
  readonly isOwnComplete: boolean;
  /** The files of some segment do not fit the supplied metadata. */
  readonly isQuestioned: boolean;
  readonly doubts: ReadonlySet<StalenessReason>;
  /** The own state lists records that are neither in the supplied metadata nor on disk. */
  readonly omitsRecords: boolean;
}

/** Whether the own state of stopped nodes should replace the supplied metadata. */
export function prefersOwnState(facts: SourceFacts): boolean {
  const { newer, doubts } = facts;
  if (facts.omitsRecords || doubts.has('contradicted')) return true;
  // These doubts arise only from the age of a file, so a complete state settles them even if it is the same.
  if (newer === 'neither')
    return facts.isOwnComplete && (doubts.has('expired') || doubts.has('reused'));
  return newer !== null && facts.isQuestioned;
}
