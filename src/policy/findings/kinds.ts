import { behindCopy } from './copies/behind.js';
import { damagedCopy } from './copies/damaged.js';
import { goodAfterSettleCopy } from './copies/good-after-settle.js';
import { goodCopy } from './copies/good.js';
import { missingCopy } from './copies/missing.js';
import { orphanedFenceCopy } from './copies/orphaned-fence.js';
import { shortCopy } from './copies/short.js';
import { strayCopy } from './copies/stray.js';
import { surplus } from './copies/surplus.js';
import { unknownCopy } from './copies/unknown.js';
import { badIndex } from './files/bad-index.js';
import { badManifest } from './files/bad-manifest.js';
import type { FileFacts } from './file-facts.js';
import type { FileFinding } from './finding.js';
import { lostEnd } from './files/lost-end.js';
import { outOfSequence } from './files/out-of-sequence.js';
import { rot } from './files/rot.js';
import { staleIndex } from './files/stale-index.js';
import { torn } from './files/torn.js';
import { unreadableFrame } from './files/unreadable-frame.js';
import { filledRecords } from './placeholders.js';
import { changedFile } from './logs/changed.js';
import { gaps } from './logs/gap.js';
import { unreadableFile } from './logs/unreadable.js';
import { unstableFile } from './logs/unstable.js';
import { recordsAtRisk } from './segments/at-risk.js';
import { conflictingRecords } from './segments/conflict.js';
import { truncatedCorruption } from './segments/truncated-corruption.js';
import { lostRecords } from './segments/lost.js';
import { openQuestions } from './segments/not-known.js';
import { reusedName } from './segments/reused-name.js';
import { unownedRecords } from './segments/unowned.js';
import { unsureRecords } from './segments/unsure.js';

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
  unowned: unownedRecords,
  lost: lostRecords,
  unsure: unsureRecords,
  truncatedCorruption,
  conflict: conflictingRecords,
  notKnown: openQuestions,
};

export type FileFindingKey = keyof typeof FILE_FINDINGS;
export const FILE_FINDING_KEYS = Object.keys(FILE_FINDINGS) as FileFindingKey[];
const KINDS = Object.values(FILE_FINDINGS);

export function findingsIn(file: FileFacts): FileFinding[] {
  return KINDS.filter((kind) => kind.holds(file));
}
