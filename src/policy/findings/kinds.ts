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
import { filledRecords } from './given-up.js';
import { changedFile } from './logs/changed.js';
import { gaps } from './logs/gap.js';
import { unreadableFile } from './logs/unreadable.js';
import { unstableFile } from './logs/unstable.js';
import { recordsAtRisk } from './segments/at-risk.js';
import { conflictingRecords } from './segments/conflict.js';
import { damageCutOff } from './segments/damage-cut-off.js';
import { lostRecords } from './segments/lost.js';
import { openQuestions } from './segments/not-known.js';
import { reusedName } from './segments/reused-name.js';
import { unownedRecords } from './segments/unowned.js';
import { unsureRecords } from './segments/unsure.js';

/*
 * Every kind of finding, by what it is found in. Commands take their kinds, words and advice from here.
 */

/** In one file and its sidecars: the gravest first, by the key under which summaries count it. */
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

/** In a sealed file that is held against its past, its end and its neighbour, and is read twice. */
export const LOG_FINDINGS = {
  changed: changedFile,
  short: shortCopy,
  gaps,
  unstable: unstableFile,
  unreadable: unreadableFile,
};

/** Every state of a copy, the worst first: it is in the first that holds. */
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

/** Of a copy beside its state: what its size alone tells, and what a repair gave up in it. */
export const COPY_REMARKS = { surplus, filled: filledRecords };

/** In all copies of a segment together, the most urgent first. */
export const SEGMENT_FINDINGS = {
  reusedName,
  atRisk: recordsAtRisk,
  unowned: unownedRecords,
  lost: lostRecords,
  unsure: unsureRecords,
  damageCutOff,
  conflict: conflictingRecords,
  notKnown: openQuestions,
};

export type FileFindingKey = keyof typeof FILE_FINDINGS;
export const FILE_FINDING_KEYS = Object.keys(FILE_FINDINGS) as FileFindingKey[];
const KINDS = Object.values(FILE_FINDINGS);

/** What needs attention in a file. */
export function findingsIn(file: FileFacts): FileFinding[] {
  return KINDS.filter((kind) => kind.holds(file));
}
