import {
  behindCopy,
  damagedCopy,
  goodAfterSettleCopy,
  goodCopy,
  mismatchedCopy,
  missingCopy,
  orphanedFenceCopy,
  shortCopy,
  strayCopy,
  surplus,
  unknownCopy,
  divergedCopy,
} from './copies.js';
import type { FileFacts } from './file-facts.js';
import {
  badIndex,
  badManifest,
  lostEnd,
  outOfSequence,
  rot,
  staleIndex,
  torn,
  unreadableFrame,
} from './files.js';
import type { FileFinding } from './finding.js';
import { changedFile, gaps, unreadableFile, unstableFile } from './logs.js';
import { filledRecords } from './placeholders.js';
import {
  changedRecords,
  expiredTails,
  conflictingRecords,
  fencedFollowers,
  emptySealedFiles,
  unwrittenOffsets,
  lostRecords,
  openQuestions,
  recordsAtRisk,
  reusedName,
  truncatedCorruption,
  unownedRecords,
  unprovenRecords,
  unsureRecords,
  lossAtStart,
} from './segments.js';

/*
 * The registry of findings, grouped by scope. Each finding defines its own detection, description
 * and advice, so all commands report it consistently.
 */

/** Findings in a file and its sidecars, most severe first. The keys appear in JSON summaries. */
export const FILE_FINDINGS = {
  torn,
  rot,
  unreadableFrame,
  lostEnd,
  badIndex,
  staleIndex,
  badManifest,
  outOfSequence,
};

/** Findings from comparing a sealed file with its baseline, expected end or a second read. */
export const LOG_FINDINGS = {
  changed: changedFile,
  short: shortCopy,
  gaps,
  unstable: unstableFile,
  unreadable: unreadableFile,
};

/** Copy states, most severe first. The first match applies. */
export const COPY_FINDINGS = {
  damaged: damagedCopy,
  diverged: divergedCopy,
  mismatch: mismatchedCopy,
  missing: missingCopy,
  short: shortCopy,
  orphaned_fence: orphanedFenceCopy,
  unknown: unknownCopy,
  behind: behindCopy,
  stray: strayCopy,
  bad_index: badIndex,
  good_after_settle: goodAfterSettleCopy,
  good: goodCopy,
};

/** Conditions reported in addition to a copy's state. */
export const COPY_REMARKS = { surplus, filled: filledRecords };

/** Findings from comparing all copies of a segment, most urgent first. */
export const SEGMENT_FINDINGS = {
  reusedName,
  atRisk: recordsAtRisk,
  lossAtStart,
  fencedFollowers,
  emptySealedFiles,
  unwritten: unwrittenOffsets,
  expired: expiredTails,
  unowned: unownedRecords,
  lost: lostRecords,
  unsure: unsureRecords,
  truncatedCorruption,
  unproven: unprovenRecords,
  manifest: changedRecords,
  conflict: conflictingRecords,
  notKnown: openQuestions,
};

export type FileFindingKey = keyof typeof FILE_FINDINGS;
export const FILE_FINDING_KEYS = Object.keys(FILE_FINDINGS) as FileFindingKey[];
const KINDS = Object.values(FILE_FINDINGS);

export function findingsIn(file: FileFacts): FileFinding[] {
  return KINDS.filter((kind) => kind.holds(file));
}
