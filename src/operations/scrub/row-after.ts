import { invalidatesBaseline } from '../../policy/findings/in-sealed-file.js';
import type { FileRow } from '../../policy/scrub/file-table.js';
import type { CheckedFile } from './check-sealed-file.js';
import type { SealedFile } from './sealed-files.js';

const NO_DIGEST = Buffer.alloc(32);

/**
 * Builds a file's state row after a check. Corrupt or changed content never replaces the last known
 * good baseline.
 */
export function rowAfter(
  file: SealedFile,
  node: number,
  oldRow: FileRow | null,
  { findings, facts }: CheckedFile,
  { nowMs, turn }: { readonly nowMs: number; readonly turn: number },
): FileRow {
  const baseline =
    facts && !findings.some(invalidatesBaseline)
      ? { digest: facts.digest, validBytes: facts.file.validBytes }
      : { digest: oldRow?.digest ?? NO_DIGEST, validBytes: oldRow?.validBytes ?? null };
  const goodMs = findings.length === 0 ? nowMs : (oldRow?.goodMs ?? null);
  return { ...baseline, checkedMs: nowMs, goodMs, copy: file.copy, turn, node };
}
