import { spoilsFrames } from '../../policy/findings/in-sealed-file.js';
import type { FileRow } from '../../policy/scrub/file-table.js';
import type { CheckedFile } from './check-sealed-file.js';
import type { SealedFile } from './sealed-files.js';

const NO_DIGEST = Buffer.alloc(32);

/**
 * What is remembered of a file once it was checked. Frames that do not hold, or are not those that were there
 * before, never take the place of what was seen when they did.
 */
export function rowAfter(
  file: SealedFile,
  node: number,
  oldRow: FileRow | null,
  { findings, facts }: CheckedFile,
  { nowMs, turn }: { readonly nowMs: number; readonly turn: number },
): FileRow {
  const baseline =
    facts && !findings.some(spoilsFrames)
      ? { digest: facts.digest, validBytes: facts.file.validBytes }
      : { digest: oldRow?.digest ?? NO_DIGEST, validBytes: oldRow?.validBytes ?? null };
  const goodMs = findings.length === 0 ? nowMs : (oldRow?.goodMs ?? null);
  return { ...baseline, checkedMs: nowMs, goodMs, copy: file.copy, turn, node };
}
