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

/** Every kind, the gravest first, by the key under which summaries count it. */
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

export type FileFindingKey = keyof typeof FILE_FINDINGS;
export const FILE_FINDING_KEYS = Object.keys(FILE_FINDINGS) as FileFindingKey[];
const KINDS = Object.values(FILE_FINDINGS);

/** What needs attention in a file. */
export function findingsIn(file: FileFacts): FileFinding[] {
  return KINDS.filter((kind) => kind.holds(file));
}
